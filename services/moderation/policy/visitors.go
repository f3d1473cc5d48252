package policy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// membersOnlySetting names the row of social.Settings.MembersOnly.
const membersOnlySetting = "members_only"

var errAccessUnknown = social.Errorf(social.Unavailable, "this node cannot tell yet whether the community is open to visitors; try again, or log in")

// Access is a version of the members-only setting. A node applies the latest version that it has
// seen, so that a replica that lags cannot reopen the community, unless the owners show that they lack it.
type Access struct {
	MembersOnly bool `json:"members_only"`
	// Version is the time of the change or, if that is not later, one more than the version that it
	// replaced. It is 0 if the setting was never changed.
	Version hlc.Timestamp `json:"version"`
}

// replaces reports whether a is later than b. Of two changes with the same version, the one that closes
// the community wins.
func (a Access) replaces(b Access) bool {
	return a.Version > b.Version || a.Version == b.Version && a.MembersOnly && !b.MembersOnly
}

// accessMutation changes the setting. It stores the lowest version that the change may have, since the
// clock that timed the previous change may be ahead of the one that will time this one.
func (s *Service) accessMutation(ctx context.Context, membersOnly bool) store.Mutation {
	ctx, cancel := context.WithTimeout(ctx, maxAge)
	defer cancel()
	_ = s.ReadAccess(ctx) // without an owner, the known version has to do
	last, _ := s.KnownAccess()
	return store.Mutation{Key: schema.Setting(membersOnlySetting), Op: store.Put, Value: schema.Document(Access{membersOnly, last.Version + 1})}
}

// accessOf returns the latest of the changes in the setting's row.
func accessOf(row crdt.Row) (latest Access, _ error) {
	for _, birth := range row.Births {
		a, err := schema.DecodeDocument[Access](crdt.Row{Births: []crdt.Birth{birth}})
		if err != nil {
			return latest, err
		}
		if a.Version = max(a.Version, birth.Time); a.replaces(latest) {
			latest = a
		}
	}
	return latest, nil
}

// AccessSharing keeps the members-only setting known while its row cannot be read.
type AccessSharing interface {
	// Changed is called with each version that the node adopts, in order.
	Changed(Access)
	// Announce passes a version to LearnAccess on the other nodes. It may be lost.
	Announce(ctx context.Context, a Access)
	// Ask returns the KnownAccess of some other nodes.
	Ask(ctx context.Context) []Access
	// AskOwners returns the KnownAccess of a slot's owners, and whether all have answered. On an owner it only
	// reports the latter, since a read there has seen what the others store.
	AskOwners(ctx context.Context, slot store.Slot) (_ []Access, complete bool)
}

// accessCache is what a node knows of the members-only setting.
type accessCache struct {
	known    atomic.Pointer[Access]
	learning sync.Mutex // held while known changes

	reads     singleflight.Group
	readAt    atomic.Pointer[time.Time] // when the last successful read began
	changes   atomic.Uint64             // of the row on this node
	readAfter atomic.Uint64             // changes before that read
	confirmed atomic.Bool               // by an owner or another node, since this one started
	cutOff    atomic.Bool               // watchAccess cannot read the row, and keeps trying

	makeWoken sync.Once
	woken     chan struct{}
}

// wakeUps returns the channel on which watchAccess waits.
func (c *accessCache) wakeUps() chan struct{} {
	c.makeWoken.Do(func() { c.woken = make(chan struct{}, 1) })
	return c.woken
}

func (c *accessCache) wake() {
	select {
	case c.wakeUps() <- struct{}{}:
	default:
	}
}

func (c *accessCache) invalidate() {
	c.changes.Add(1)
	c.wake()
}

func (c *accessCache) stale() bool {
	at := c.readAt.Load()
	return at == nil || time.Since(*at) > maxAge || c.readAfter.Load() != c.changes.Load()
}

// AdmitVisitor returns social.ErrMembersOnly if people without an account may not read the
// community, and Unavailable if this node has no way to know. While an owner is reachable, the answer
// is at most a second old, and all callers together cause one read per second.
func (s *Service) AdmitVisitor(ctx context.Context) error {
	if c := &s.access; c.stale() && (!c.cutOff.Load() || c.known.Load() == nil) {
		// Others wait for the same read, so one client's session or disconnection must not affect it.
		if s.refreshAccess(store.WithRequest(context.WithoutCancel(ctx), nil)) != nil {
			c.wake() // from now on watchAccess waits for the owners, not the visitors
		}
	}
	switch a, known := s.KnownAccess(); {
	case !known:
		return errAccessUnknown
	case a.MembersOnly:
		return social.ErrMembersOnly
	}
	return nil
}

// MembersOnly reports whether the community is members-only, or may be. It never reads, so it costs
// members' requests nothing, but it misses a change whose announcement was lost for up to a minute.
// Only AdmitVisitor decides about visitors.
func (s *Service) MembersOnly() bool {
	a, known := s.KnownAccess()
	return a.MembersOnly || !known && s.access.cutOff.Load()
}

// KnownAccess returns the version of the setting that this node applies, if it has any.
func (s *Service) KnownAccess() (_ Access, known bool) {
	if a := s.access.known.Load(); a != nil {
		return *a, true
	}
	return Access{}, false
}

// LearnAccess adopts a version of the setting from a file or another node, if it is later than the known one.
// It is checked against the setting's row before the next visitor is admitted.
func (s *Service) LearnAccess(a Access) {
	if s.adopt(a, nil) {
		s.access.invalidate()
	}
}

// adopt applies a version of the setting if it is later than the known one, or if that is still refuted. It
// reports whether it did.
func (s *Service) adopt(a Access, refuted *Access) bool {
	s.access.learning.Lock()
	defer s.access.learning.Unlock()
	if last := s.access.known.Load(); last != nil && last != refuted && !a.replaces(*last) {
		return false
	}
	s.access.known.Store(&a)
	if s.Sharing != nil {
		s.Sharing.Changed(a)
	}
	return true
}

// watchAccess keeps the setting current on a node without visitors.
func (s *Service) watchAccess(ctx context.Context) error {
	err := s.refreshAccess(ctx)
	s.access.cutOff.Store(err != nil)
	return err
}

// refreshAccess reads the setting, or waits for the read that is in progress. If that fails on a node that
// has just started, it asks other nodes, since the setting may have changed while this one was down.
func (s *Service) refreshAccess(ctx context.Context) error {
	c := &s.access
	_, err, _ := c.reads.Do("", func() (any, error) {
		reading, cancel := context.WithTimeout(ctx, maxAge)
		defer cancel()
		began, changes := time.Now(), c.changes.Load()
		err := s.ReadAccess(reading)
		switch {
		case err == nil:
			c.readAfter.Store(changes)
			c.readAt.Store(&began)
			c.confirmed.Store(true)
		case !c.confirmed.Load() && s.Sharing != nil:
			asking, cancel := context.WithTimeout(ctx, maxAge)
			defer cancel()
			for _, a := range s.Sharing.Ask(asking) {
				s.adopt(a, nil)
				c.confirmed.Store(true)
			}
		}
		return nil, err
	})
	return err
}

// ReadAccess reads the setting from its row, as ctx's session must see it, and announces a change.
//
// If this node knows a later version, either the replica lags, or that version is wrong: its write was lost, or it
// is from a file of another cluster. So all owners are asked. While one does not answer, the stricter version applies.
func (s *Service) ReadAccess(ctx context.Context) error {
	known := s.access.known.Load()
	a, err := s.storedAccess(ctx)
	if err != nil {
		return err
	}
	var refuted *Access
	if known != nil && known.replaces(a) {
		everyone := consistency.Everyone(ctx)
		latest, err := s.storedAccess(everyone)
		if err == nil {
			a = latest
		}
		isStricter, isComplete := a.MembersOnly && !known.MembersOnly, err == nil && !store.RequestOf(everyone).Missed()
		if known.replaces(a) && (isStricter || isComplete && s.ownersAgree(ctx, a)) {
			refuted = known
		}
	}
	if s.adopt(a, refuted) && a.Version != 0 && s.Sharing != nil {
		s.Sharing.Announce(ctx, a)
	}
	return nil
}

// ownersAgree reports whether all owners of the setting answer, and none applies a later version than a.
func (s *Service) ownersAgree(ctx context.Context, a Access) bool {
	if s.Sharing == nil {
		return false
	}
	theirs, complete := s.Sharing.AskOwners(ctx, schema.Setting(membersOnlySetting).Slot)
	return complete && !slices.ContainsFunc(theirs, func(b Access) bool { return b.replaces(a) })
}

func (s *Service) storedAccess(ctx context.Context) (a Access, _ error) {
	row, err := s.Rows.Get(store.WithFallback(ctx), schema.Setting(membersOnlySetting))
	if err == nil {
		a, err = accessOf(row)
	}
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return a, fmt.Errorf("read the members-only setting: %w", err)
	}
	return a, nil
}

// inForce returns the value of the setting that this node applies, given one that was read from its row.
func (s *Service) inForce(ctx context.Context, stored bool) bool {
	a, known := s.KnownAccess()
	if known && a.MembersOnly != stored && s.refreshAccess(context.WithoutCancel(ctx)) == nil {
		a, _ = s.KnownAccess()
	}
	return known && a.MembersOnly || !known && stored
}
