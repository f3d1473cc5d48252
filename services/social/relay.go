package social

import "time"

// Relay is a subscription to a server that passes public posts on among its subscribers.
type Relay struct {
	ID        string         `json:"id"`
	URL       string         `json:"url" doc:"As it was added."`
	Handshake RelayHandshake `json:"handshake" enum:"mastodon,litepub"`
	State     RelayState     `json:"state" enum:"pending,accepted,rejected" doc:"Posts are exchanged once the relay has accepted."`
	LastError string         `json:"last_error,omitempty" doc:"Why nothing reaches the relay at present."`
	CreatedAt time.Time      `json:"created_at"`
}

// NewRelay is the input for a Relay.
type NewRelay struct {
	URL       string         `json:"url" minLength:"1" maxLength:"1000" doc:"The https URL of the relay's inbox or of its actor, such as https://relay.example/actor."`
	Handshake RelayHandshake `json:"handshake,omitempty" enum:"mastodon,litepub" doc:"By default mastodon for an inbox, and litepub for an actor."`
}

// RelayHandshake is a way to subscribe to a relay.
type RelayHandshake string

// The handshakes.
const (
	RelayMastodon RelayHandshake = "mastodon" // follows the public, and sends posts as to any inbox
	RelayLitePub  RelayHandshake = "litepub"  // follows the relay's actor, and announces posts
)

// RelayState is a relay's answer to the subscription.
type RelayState string

// The states.
const (
	RelayPending  RelayState = "pending"
	RelayAccepted RelayState = "accepted"
	RelayRejected RelayState = "rejected"
)

// MaxRelays is the maximum number of a community's relays.
const MaxRelays = 50

// The entries of the audit log for relays. Their reason is the URL.
const (
	ActAddRelay    Act = "add_relay"
	ActRemoveRelay Act = "remove_relay"
)
