package social

import "slices"

// PushSubscription subscribes a device to an account's notifications through Web Push.
type PushSubscription struct {
	ID        string `json:"id"`
	Endpoint  string `json:"endpoint"`
	PublicKey string `json:"p256dh"`   // of the device, in base64
	Auth      string `json:"auth"`     // its authentication secret, in base64
	Standard  bool   `json:"standard"` // encrypt according to RFC 8291, not its drafts
	Origin    string `json:"origin"`   // the address that the device uses for the cluster
	PushSettings
}

// PushSettings selects what is sent to a PushSubscription.
type PushSettings struct {
	Kinds  []NotificationKind `json:"kinds"`
	Alerts map[string]bool    `json:"alerts"` // the same in the app's terms
	Policy string             `json:"policy"`
}

// Wants reports whether a kind is selected. Kinds lacks those that were added after the subscription was made.
func (s PushSettings) Wants(kind NotificationKind) bool {
	return slices.Contains(s.Kinds, kind) || s.Alerts[NotificationInfo(kind).MastodonType]
}

// The policies of a PushSubscription, which select notifications by their actor.
const (
	PushAll      = "all"
	PushFollowed = "followed" // from accounts that the user follows
	PushFollower = "follower" // from accounts that follow the user
	PushNone     = "none"
)

// MaxPushSubscriptions is the maximum number of subscriptions per account. Beyond it, the oldest
// are removed.
const MaxPushSubscriptions = 20
