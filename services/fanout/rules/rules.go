// Package rules says what follows from each kind of row: the reverse index row of a follow, the
// notification of a like, the removal of a deleted account's data. A rule is a function of the current
// rows, so repeating it is harmless. Package fanout decides when and on which node the rules run.
// DESIGN.md explains why their results converge.
package rules

import (
	"context"
	"errors"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// Version grows when an action gets a new consequence.
const Version = 6

// Config holds the dependencies of the rules. Rows and PartitionOf are required.
type Config struct {
	Rows        store.Rows
	PartitionOf func(store.Slot) store.Partition
	// Cache holds what kinds of followers authors have. If nil, nothing is cached.
	Cache *memo.Cache
	// HasFederated reports whether other servers may know the community's accounts. It fails if that is
	// not known yet. Nil means that they do not.
	HasFederated func(context.Context) (bool, error)
	// HasRelays reports whether deletions and changed profiles may be sent to a relay. Nil means never.
	HasRelays func(context.Context) bool
	// WantedCard returns the link for which a new or edited post needs a card, or "". Nil means that
	// there are no cards.
	WantedCard func(social.Post) string
	// Steady reports whether all members have been reachable for a while. Nil means always.
	Steady func() bool
	// OwnersHaveAll reports whether all members have answered, and none but its owners has writes of a slot's
	// partition that those lack. Nil means always.
	OwnersHaveAll func(context.Context, store.Slot) bool
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Set is all rules. It is safe for concurrent use.
type Set struct {
	cfg         Config
	hooks       operators
	readerships *memo.Memo[readership]
}

// New returns the rules.
func New(cfg Config) *Set {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Steady == nil {
		cfg.Steady = func() bool { return true }
	}
	if cfg.OwnersHaveAll == nil {
		cfg.OwnersHaveAll = func(context.Context, store.Slot) bool { return true }
	}
	if cfg.HasFederated == nil {
		cfg.HasFederated = func(context.Context) (bool, error) { return false, nil }
	}
	if cfg.HasRelays == nil {
		cfg.HasRelays = func(context.Context) bool { return false }
	}
	return &Set{
		cfg: cfg, hooks: operators{rows: cfg.Rows, err: store.ErrUnavailable},
		readerships: newReaderships(cfg.Rows, cfg.Cache),
	}
}

// Observe must be called with every change in this node's log. It is cheap.
func (s *Set) Observe(c store.Change) { s.hooks.note(c) }

// Batch is changed rows of one partition, and what is known about how they arrived.
type Batch struct {
	Keys []store.Key
	// Overdue are rows that have been postponed for MaxPostponement, and are not postponed again.
	Overdue []store.Key
	// Tombstones are from an earlier Deferred, and are now removed.
	Tombstones []store.Key
	// Again means that the consequences may have been written before.
	Again bool
	// Copied means that some rows came with a snapshot, and may be of any age.
	Copied bool
	// Confirm means that this node may lack rows, so a majority has to confirm that one is absent.
	Confirm bool
	// DeletedAccounts says, for some results of Actor, whether they are deleted. It saves reads.
	DeletedAccounts map[string]bool
	// Send writes mutations, and returns when they are durable. full means that more are waiting.
	Send func(ctx context.Context, ms []store.Mutation, full bool) error
}

// Deferred is the rows of a Batch that need more work after a few seconds.
type Deferred struct {
	Tombstones map[store.Key]bool // record a deletion, which other owners must have had time to see
	Postponed  map[store.Key]bool // depend on rows that may still arrive
}

// Derive writes the consequences of a batch. After an error, some may have been written.
func (s *Set) Derive(ctx context.Context, b Batch) (Deferred, error) {
	d := s.derivation(ctx)
	d.send, d.again, d.copied, d.deletedAccounts = b.Send, b.Again, b.Copied, b.DeletedAccounts
	for _, k := range b.Tombstones {
		row, err := d.get(k)
		if schema.IsGone(row) { // otherwise another node has removed it, and the post may have been restored since
			err = d.removeTombstone(ctx, store.Entry{Key: k, Row: row})
		}
		if err != nil {
			return Deferred{}, err
		}
	}
	if b.Confirm {
		d.reads = consistency.Majority(ctx)
	}
	err := d.derive(ctx, b.Keys)
	if d.overdue = len(b.Overdue) > 0; d.overdue && err == nil {
		err = d.derive(ctx, b.Overdue)
	}
	return Deferred{d.tombstones, d.postponed}, err
}

// derivation returns a derivation that uses the given context for reads.
func (s *Set) derivation(reads context.Context) *derivation {
	return &derivation{
		rows: s.cfg.Rows, now: s.cfg.Now, partitionOf: s.cfg.PartitionOf, reads: reads,
		ownersHaveAll: s.cfg.OwnersHaveAll, allOnOwners: map[store.Partition]bool{},
		since: map[store.Key]hlc.Timestamp{}, inboxes: map[string]bool{}, tombstones: map[store.Key]bool{}, postponed: map[store.Key]bool{},
		readerships: s.readerships, operators: s.hooks.known, wantedCard: s.cfg.WantedCard, hasFederated: s.cfg.HasFederated, hasRelays: s.cfg.HasRelays,
	}
}

// Permanent reports whether a retry after an error cannot succeed.
func Permanent(err error) bool {
	return errors.Is(err, schema.ErrMalformed) || errors.Is(err, store.ErrTooLarge)
}

// TakesLong reports whether a row may stand for the deletion of an account, behind which others should not wait.
func TakesLong(k store.Key) bool {
	return k.Family == schema.FamilyCredential || k.Family == schema.FamilyDeparted
}

// Actor returns the account whose action a reverse index row records, and "" for other rows. The row's
// rule asks whether that account is deleted.
func Actor(k store.Key) string {
	if !schema.KindOf(k.Family).IsReverse() {
		return ""
	}
	actor, _ := actorOf(k, crdt.Row{}) // it is in the key
	return actor
}
