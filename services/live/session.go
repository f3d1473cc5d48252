package live

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
)

const (
	// sessionTime is how long a session lasts without requests.
	sessionTime = time.Minute
	// maxLists is the maximum number of lists per session.
	maxLists = 1 << 17
	// maxAnswerEntries is the maximum number of entries in one answer.
	maxAnswerEntries = 4000
	// maxAnswer is the maximum size of an answer in bytes, so that it fits into a message between
	// nodes.
	maxAnswer = 768 << 10
	// maxEntry is an upper bound on the size of an entry in bytes. The largest is a deletion with
	// all its hashtags.
	maxEntry = 20 << 10
	// resumers is the maximum number of lists read concurrently for one request.
	resumers = 8
)

// session holds the lists that another node follows here. The hub's mutex guards it.
type session struct {
	id     uint64
	w      *waiter
	tails  map[uint64]*tail
	polled time.Time
}

// answer handles a request of another node.
func (h *hub) answer(ctx context.Context, node string, encoded []byte) ([]byte, error) {
	var r request
	if err := bounded.Unmarshal(encoded, &r); err != nil {
		return nil, fmt.Errorf("live: malformed request: %w", err)
	}
	s, err := h.session(node, r)
	if err != nil {
		return nil, err
	}
	a := answer{Unknown: s == nil}
	switch {
	case s == nil:
	case r.Poll:
		a.Updates, err = h.awaitUpdates(ctx, s)
	default:
		err = h.follow(ctx, s, r)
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
	s := h.sessions[node]
	if r.First {
		if s != nil {
			h.end(s)
		}
		s = &session{id: r.Session, w: newWaiter(), tails: map[uint64]*tail{}}
		h.sessions[node] = s
	}
	if s == nil || s.id != r.Session {
		return nil, nil
	}
	s.polled = h.cfg.Now()
	return s, nil
}

// follow joins and leaves lists for another node.
func (h *hub) follow(ctx context.Context, s *session, r request) error {
	h.mu.Lock()
	for _, id := range r.Drop {
		if t := s.tails[id]; t != nil {
			delete(s.tails, id)
			h.leaveLocked(t)
		}
	}
	full := len(s.tails)+len(r.Add) > maxLists
	h.mu.Unlock()
	if full {
		return fmt.Errorf("live: more than %d lists", maxLists)
	}
	slots := make(chan struct{}, resumers)
	var all sync.WaitGroup
	var mu sync.Mutex
	var failed error
	defer all.Wait()
	for _, w := range r.Add {
		t, resume, err := h.joinFor(s, w)
		if err != nil {
			return err
		}
		if !resume {
			continue
		}
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			if err := h.resume(ctx, t); err != nil {
				mu.Lock()
				defer mu.Unlock()
				failed = errors.Join(failed, err)
			}
		})
	}
	all.Wait()
	return failed
}

func (h *hub) joinFor(s *session, w joinRequest) (*tail, bool, error) {
	if err := w.List.verify(h.cfg.Nodes.Partitions()); err != nil {
		return nil, false, err
	}
	var seen *causal.Vector
	if len(w.Seen) > 0 && !w.List.isPosts() {
		v, _, err := causal.ConsumeVector(w.Seen)
		if err != nil {
			return nil, false, err
		}
		seen = v
	}
	t, resume := h.joinFrom(w.List, s.w, w.ID, seen)
	h.mu.Lock()
	defer h.mu.Unlock()
	if s.tails == nil { // ended meanwhile
		h.leaveLocked(t)
		return nil, false, errUnknown
	}
	if old := s.tails[w.ID]; old != nil {
		h.leaveLocked(old)
	}
	s.tails[w.ID] = t
	return t, resume, nil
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

// collect takes the new entries of a session's tails, up to maxAnswerEntries and maxAnswer.
func (h *hub) collect(s *session) []listUpdate {
	var all []listUpdate
	for count, room := 0, maxAnswer; count < maxAnswerEntries && room >= maxEntry; {
		t, c := h.next(s.w, min(maxEntries, room/maxEntry))
		if t == nil {
			return all
		}
		n := listUpdate{ID: t.tag, Gap: c.gap}
		n.Entries, n.Changes = splitEntries(c.entries)
		if !c.more {
			n.Now = encodeVector(c.next.seen)
		}
		all = append(all, n)
		count, room = count+1+len(c.entries), room-n.size()
		h.advance(t, c)
	}
	signal(s.w.woken)
	return all
}

// expire ends sessions without recent requests.
func (h *hub) expire() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for node, s := range h.sessions {
		if h.cfg.Now().Sub(s.polled) > sessionTime {
			h.end(s)
			delete(h.sessions, node)
		}
	}
}

// end leaves the lists of a session. The caller holds h.mu.
func (h *hub) end(s *session) {
	for _, t := range s.tails {
		h.leaveLocked(t)
	}
	s.tails = nil
}
