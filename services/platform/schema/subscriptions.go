package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// What the community subscribes to: relays and block lists. The rows are in the slot of the rules for domains.

// Relay is the Document of a relay's row.
type Relay struct {
	social.Relay
	Inbox  string `json:"inbox"`
	Actor  string `json:"actor,omitempty"` // its URI; with Mastodon's handshake, it is known once the relay answers
	Follow string `json:"follow"`          // the URI of the community's Follow
	// FollowBack is the URI of the relay's Follow. Unfollowed is set once it has undone that, and wants no posts.
	FollowBack string `json:"follow_back,omitempty"`
	Unfollowed bool   `json:"unfollowed,omitempty"`
}

// Key returns the key of the relay's row.
func (r Relay) Key() store.Key { return pair(FamilyRelay, social.Operators, r.ID) }

// Put returns the mutation that stores the relay.
func (r Relay) Put() store.Mutation {
	return store.Mutation{Key: r.Key(), Op: store.Put, Value: Document(r)}
}

// Relays selects all relays. Both sides of a split may have added some.
func Relays() store.Range { return Of(FamilyRelay, social.Operators, "", false, 2*social.MaxRelays) }

// Blocklist is the Document of a subscription to a block list.
type Blocklist struct {
	social.BlocklistSubscription
	Ending bool `json:"ending,omitempty"` // its entries are being removed, which can take several writes
}

// Key returns the key of the subscription's row.
func (b Blocklist) Key() store.Key { return pair(FamilyBlocklist, social.Operators, b.ID) }

// Put returns the mutation that stores the subscription.
func (b Blocklist) Put() store.Mutation {
	return store.Mutation{Key: b.Key(), Op: store.Put, Value: Document(b)}
}

// Blocklists selects all subscriptions, like Relays.
func Blocklists() store.Range {
	return Of(FamilyBlocklist, social.Operators, "", false, 2*social.MaxBlocklistSubscriptions)
}

// BlocklistEntry is the Document of what a list said about a domain when it was last applied.
type BlocklistEntry struct {
	List   string `json:"list"` // the id of the subscription
	Domain string `json:"domain"`
	social.NewDomainRule
	Overruled bool `json:"overruled,omitempty"` // a moderator has removed the rule
}

// Key returns the key of the entry's row.
func (e BlocklistEntry) Key() store.Key {
	return pair(FamilyBlocklistEntry, social.Operators, e.List+separator+e.Domain)
}

// Put returns the mutation that stores the entry.
func (e BlocklistEntry) Put() store.Mutation {
	return store.Mutation{Key: e.Key(), Op: store.Put, Value: Document(e)}
}

// BlocklistEntries selects the first entries of all lists.
func BlocklistEntries(limit int) store.Range {
	return Of(FamilyBlocklistEntry, social.Operators, "", false, limit)
}
