package live

// A node of the previous release follows the lists that it does not own by long polls to an owner, and its home
// timelines are stored lists. This file serves such nodes, and can go when no upgrade starts from that release
// any longer.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	pollTime    = 20 * time.Second // how long a poll waits for new entries
	sessionTime = time.Minute      // how long a session lasts without requests
	maxLists    = 1 << 17          // per session
	// maxAnswer is the maximum size of an answer, and maxEntry that of an entry, which is a deletion with all
	// its hashtags.
	maxAnswer, maxEntry = 768 << 10, 20 << 10
)

// request begins a session (First), joins and leaves lists, or waits for new entries (Poll).
type request struct {
	Session uint64        `cbor:"1,keyasint"`
	First   bool          `cbor:"2,keyasint,omitempty"`
	Poll    bool          `cbor:"3,keyasint,omitempty"`
	Add     []joinRequest `cbor:"4,keyasint,omitempty"`
	Drop    []uint64      `cbor:"5,keyasint,omitempty"`
}

// joinRequest is a list to join, with the id by which answers refer to it and the vector of what was already
// seen. A list of FamilyPost is the new and changed posts of the partition in its Slot.
type joinRequest struct {
	ID   uint64 `cbor:"1,keyasint"`
	List list   `cbor:"2,keyasint"`
	Seen []byte `cbor:"3,keyasint,omitempty"`
}

// answer holds new entries of lists. Unknown means that the session does not exist.
type answer struct {
	Unknown bool         `cbor:"1,keyasint,omitempty"`
	Updates []listUpdate `cbor:"2,keyasint,omitempty"`
}

// listUpdate holds the new entries of a list, and the vector of what has been seen with them.
type listUpdate struct {
	ID      uint64   `cbor:"1,keyasint"`
	Entries []entry  `cbor:"2,keyasint,omitempty"`
	Now     []byte   `cbor:"3,keyasint,omitempty"`
	Gap     bool     `cbor:"4,keyasint,omitempty"`
	Changes []change `cbor:"5,keyasint,omitempty"`
}

// session holds the lists that another node follows here. The hub's mutex guards it.
type session struct {
	id     uint64
	w      *waiter
	tails  map[uint64]*tail // nil once the session has ended
	spans  [2]*tail         // of public and changed
	posts  map[store.Partition]uint64
	polled time.Time
}

// noteStoredHome wakes the sessions that follow a list of a stored home timeline, which the change stream omits.
func (h *hub) noteStoredHome(k store.Key) {
	if (k.Family == schema.FamilyHome || k.Family == schema.FamilyMerged) && h.inbox.open.Load() && h.cfg.Upgrading() {
		h.inbox.add(notice{list: listOf(k)})
	}
}

// previousMark returns a position from which the previous release can resume home, if one of its nodes is in
// the cluster. That repeats what the stream has sent, but misses nothing.
func (st *Stream) previousMark(ctx context.Context, from mark) (m mark, err error) {
	if !st.s.cfg.Upgrading() {
		return m, nil
	}
	if from.seen != nil {
		return from, nil
	}
	m.at = st.s.cfg.Now()
	_, m.seen, err = st.s.cfg.Store.ScanUnseen(ctx, listOf(schema.Home(st.who.User, "")).newest(1), causal.NewVector())
	return m, err
}

// Answer handles an encoded request of a node of the previous release.
func (s *Service) Answer(ctx context.Context, node string, encoded []byte) ([]byte, error) {
	var r request
	if err := cbor.Unmarshal(encoded, &r); err != nil {
		return nil, fmt.Errorf("live: malformed request: %w", err)
	}
	of, err := s.hub.session(node, r)
	a := answer{Unknown: of == nil}
	switch {
	case of == nil:
	case r.Poll:
		a.Updates, err = s.hub.awaitUpdates(ctx, of)
	default:
		err = s.hub.changeLists(ctx, of, r)
	}
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(a)
}

// session returns the session that a node refers to, or nil if there is none.
func (h *hub) session(node string, r request) (*session, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.draining {
		return nil, ErrDraining
	}
	if r.First {
		h.endSession(node)
		s := &session{id: r.Session, w: newWaiter(), tails: map[uint64]*tail{}, posts: map[store.Partition]uint64{}}
		s.spans[0], _ = h.joinLocked(public, s.w, 0, nil)
		s.spans[1], _ = h.joinLocked(changed, s.w, 0, nil)
		h.sessions[node] = s
	}
	s := h.sessions[node]
	if s == nil || s.id != r.Session {
		return nil, nil
	}
	s.polled = h.cfg.Now()
	return s, nil
}

// changeLists joins and leaves lists for another node. It ignores the updates of a list that it has left.
func (h *hub) changeLists(ctx context.Context, s *session, r request) error {
	h.mu.Lock()
	for _, id := range r.Drop {
		if t := s.tails[id]; t != nil {
			delete(s.tails, id)
			h.leaveLocked(t)
		}
	}
	h.mu.Unlock()
	err := h.awaitFlow(ctx)
	for i := 0; i < len(r.Add) && err == nil; i++ {
		var resumed *tail
		if resumed, err = h.joinFor(s, r.Add[i]); resumed != nil {
			err = h.resume(ctx, resumed)
		}
	}
	return err
}

// joinFor joins a list, and returns its tail if that has to be resumed.
func (h *hub) joinFor(s *session, j joinRequest) (resumed *tail, err error) {
	var seen *causal.Vector
	if len(j.Seen) > 0 {
		if seen, _, err = causal.ConsumeVector(j.Seen); err != nil {
			return nil, err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	l := j.List
	isList := followed(l.Family) || l.Family == schema.FamilyHome || l.Family == schema.FamilyMerged
	switch {
	case s.tails == nil || s.tails[j.ID] != nil || len(s.tails) == maxLists:
		return nil, errors.New("live: the session has ended, or cannot take the list")
	case l.Family == schema.FamilyPost:
		s.posts[store.Partition(l.Slot)] = j.ID
		return nil, nil
	case !isList || l.Owner == "" || len(l.Owner) > store.MaxSort || l.newest(1).Slot != l.Slot:
		return nil, errors.New("live: there is no such list")
	}
	t, resume := h.joinLocked(l, s.w, j.ID, seen)
	if s.tails[j.ID] = t; resume {
		return t, nil
	}
	return nil, nil
}

// awaitUpdates waits for new entries in a session's lists and returns them.
func (h *hub) awaitUpdates(ctx context.Context, s *session) ([]listUpdate, error) {
	timer := time.NewTimer(pollTime)
	defer timer.Stop()
	for {
		if all := h.collect(s); len(all) > 0 {
			return all, nil
		}
		select {
		case <-s.w.woken:
		case <-timer.C:
			return nil, nil
		case <-h.drained:
			return nil, ErrDraining
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// collect takes as many new entries of a session's tails as fit in an answer.
func (h *hub) collect(s *session) (all []listUpdate) {
	for room := maxAnswer; room >= maxEntry; {
		t, c := h.next(s.w, room/maxEntry)
		if t == nil {
			return all
		}
		updates := []listUpdate{{ID: t.tag, Entries: c.entries, Gap: c.gap}}
		if t.feed.list.spans() {
			updates = h.byPartition(s, c)
		} else if !c.more && c.next.seen != nil {
			updates[0].Now = c.next.seen.Append(nil)
		}
		encoded, _ := cbor.Marshal(updates) // they have no types that it rejects
		all, room = append(all, updates...), room-len(encoded)
		h.advance(t, c)
	}
	signal(s.w.woken)
	return all
}

// byPartition divides new or changed posts among the partitions that a session follows.
func (h *hub) byPartition(s *session, c delivery) (all []listUpdate) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, id := range s.posts {
		if c.gap { // makes the node look for all public posts
			all = append(all, listUpdate{ID: id, Gap: true})
		}
	}
	for _, e := range c.entries {
		slot, _ := social.SlotOf(e.ID)
		switch id, ok := s.posts[h.cfg.Ring.PartitionOf(store.Slot(slot))]; {
		case ok && e.change != nil:
			all = append(all, listUpdate{ID: id, Changes: []change{*e.change}})
		case ok:
			all = append(all, listUpdate{ID: id, Entries: []entry{e}})
		}
	}
	return all
}

// expireSessions ends sessions without recent requests. The caller holds h.mu.
func (h *hub) expireSessions() {
	for node, s := range h.sessions {
		if h.cfg.Now().Sub(s.polled) > sessionTime {
			h.endSession(node)
		}
	}
}

// endSession leaves the lists of a node's session, if it has one. The caller holds h.mu.
func (h *hub) endSession(node string) {
	s := h.sessions[node]
	if s == nil {
		return
	}
	for _, t := range s.tails {
		h.leaveLocked(t)
	}
	for _, t := range s.spans {
		h.leaveLocked(t)
	}
	s.tails = nil
	delete(h.sessions, node)
}
