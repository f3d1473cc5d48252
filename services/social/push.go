package social

// PushSubscription asks for an account's notifications to be sent to a device by Web Push.
type PushSubscription struct {
	ID        string `json:"id"`
	Endpoint  string `json:"endpoint"`
	PublicKey string `json:"p256dh"`   // of the device, in base64
	Auth      string `json:"auth"`     // its authentication secret, in base64
	Standard  bool   `json:"standard"` // encrypt as RFC 8291 says, and not as its drafts did
	Origin    string `json:"origin"`   // the address at which the device knows the cluster
	PushSettings
}

// PushSettings says what a PushSubscription is sent.
type PushSettings struct {
	Kinds  []NotificationKind `json:"kinds"`
	Alerts map[string]bool    `json:"alerts"` // the same in the app's terms
	Policy string             `json:"policy"`
}

// The policies of a PushSubscription: whose notifications it is sent.
const (
	PushAll      = "all"
	PushFollowed = "followed" // of accounts that the user follows
	PushFollower = "follower" // of accounts that follow the user
	PushNone     = "none"
)

// MaxPushSubscriptions bounds the subscriptions of an account. Beyond it the oldest end.
const MaxPushSubscriptions = 20
