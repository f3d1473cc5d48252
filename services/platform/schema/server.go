package schema

import (
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Server is the key of what is known of another server. It is in the slot of the deliveries to that server.
func Server(host string) store.Key {
	return store.Key{Slot: slot(hashID(host)), Family: FamilyServer, Sort: host}
}

// Health is the Document in FieldHealth: how deliveries to a server have fared.
type Health struct {
	LastSuccess  time.Time `json:"last_success,omitzero"`
	LastFailure  time.Time `json:"last_failure,omitzero"`
	LastError    string    `json:"last_error,omitempty"`
	FailingSince time.Time `json:"failing_since,omitzero"`
	ClockAhead   *int      `json:"clock_ahead,omitempty"` // in seconds
}

// State returns the state of a server with this health.
func (h Health) State() social.ServerState {
	switch {
	case h.FailingSince.IsZero():
		return social.ServerUp
	case h.LastFailure.Sub(h.FailingSince) < social.ServerDownAfter:
		return social.ServerFailing
	}
	return social.ServerDown
}

// HealthOf reads a server row. A malformed field counts as absent, so the next delivery replaces it.
func HealthOf(row crdt.Row) (h Health) {
	if decodeOptional(row, FieldHealth, &h) != nil {
		return Health{}
	}
	return h
}

// DecodeServer reads a server row. The result lacks the rule and the counts.
func DecodeServer(e store.Entry) social.Server {
	h := HealthOf(e.Row)
	return social.Server{
		Host: e.Key.Sort, Domain: TextOf(e.Row, FieldAddressDomain), State: h.State(), LastReceived: TimeOf(e.Row, FieldLastReceived),
		LastSuccess: h.LastSuccess, LastFailure: h.LastFailure, LastError: h.LastError, FailingSince: h.FailingSince, ClockAhead: h.ClockAhead,
	}
}

// followsOf returns the id under which a server's follows are listed. f is the family of their rows in the
// slots of its accounts: FamilyFollowing if those follow members, and otherwise FamilyFollower.
func followsOf(host string, f store.Family) string {
	return hashID(fmt.Sprint("follows ", f, " ", host))
}

// CrossFollow is the key that counts a following or follower row of a remote account for its host.
func CrossFollow(follow store.Key, host string) store.Key {
	return store.Key{Slot: follow.Slot, Family: FamilyCrossFollow, Sort: follow.Sort + separator + followsOf(host, follow.Family)}
}

// Limits of the counts of a server.
const (
	maxServerFollows = 1_000_000
	maxServerBacklog = 100_000
)

// ServerCounts selects a server's followers, the accounts that members follow there, and its backlog.
func ServerCounts(host string) []store.Range {
	return []store.Range{
		Of(FamilyServerFollow, followsOf(host, FamilyFollowing), "", false, maxServerFollows),
		Of(FamilyServerFollow, followsOf(host, FamilyFollower), "", false, maxServerFollows),
		Of(FamilyActivityDelivery, hashID(host), "", false, maxServerBacklog),
	}
}
