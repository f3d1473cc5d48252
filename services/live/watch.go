package live

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
)

const (
	pollTime = 20 * time.Second // how long a host waits for new entries
	askTime  = 10 * time.Second // additional time for a host to answer
	// joinChunk is the maximum number of lists joined, and of lists left, in one request.
	joinChunk = 1000
	// retryTime is the pause between a failed session and the next.
	retryTime = 500 * time.Millisecond
)

// request is sent to a node that hosts lists for this one. It begins a session (First),
// joins and leaves lists, or waits for new entries (Poll).
type request struct {
	Session uint64        `cbor:"1,keyasint"`
	First   bool          `cbor:"2,keyasint,omitempty"`
	Poll    bool          `cbor:"3,keyasint,omitempty"`
	Add     []joinRequest `cbor:"4,keyasint,omitempty"`
	Drop    []uint64      `cbor:"5,keyasint,omitempty"`
}

// joinRequest is a list to join, with the id by which answers refer to it and the vector of what
// was already seen.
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
// Gap means that there were more.
type listUpdate struct {
	ID      uint64  `cbor:"1,keyasint"`
	Entries []entry `cbor:"2,keyasint,omitempty"`
	Now     []byte  `cbor:"3,keyasint,omitempty"`
	Gap     bool    `cbor:"4,keyasint,omitempty"`
	// Changes are those of posts of a partition.
	Changes []change `cbor:"5,keyasint,omitempty"`
}

// size returns an upper bound on the encoded size of the update, in bytes.
func (n listUpdate) size() int {
	const perText, perEntry, perChange = 3, 40, 160 // bytes besides the lengths that are added below
	size := perEntry + len(n.Now)
	for _, e := range n.Entries {
		size += perEntry + len(e.ID)
	}
	for _, c := range n.Changes {
		size += perChange
		for _, s := range slices.Concat(c.Mentions, c.Tags) {
			size += perText + len(s)
		}
	}
	return size
}

var bounded = func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxArrayElements: 131072, MaxNestedLevels: 8, UTF8: cbor.UTF8DecodeInvalid}.DecMode()
	if err != nil {
		panic(err) // the options are constants
	}
	return mode
}()

var errUnknown = errors.New("live: the host has no such session")

// runPeer follows lists hosted by another node, one session after another.
func (h *hub) runPeer(ctx context.Context, p *peer) {
	for ctx.Err() == nil {
		h.begin(p)
		err := h.followPeer(ctx, p)
		if ctx.Err() != nil {
			return
		}
		h.cfg.Logger.Debug("a node stopped sending list updates; will resubscribe", "node", p.node, "error", err)
		if !errors.Is(err, errUnknown) {
			h.mu.Lock()
			h.avoid[p.node] = h.cfg.Now()
			h.mu.Unlock()
		}
		if pause(ctx, retryTime) != nil {
			return
		}
	}
}

// followPeer runs one session.
func (h *hub) followPeer(ctx context.Context, p *peer) error {
	if err := h.joinPending(ctx, p, true); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	polls := make(chan struct{})
	go func() {
		defer close(polls)
		cancel(h.poll(ctx, p))
	}()
	defer func() {
		cancel(nil)
		<-polls
	}()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-p.changed:
		}
		if err := h.joinPending(ctx, p, false); err != nil {
			return err
		}
	}
}

// joinPending sends the pending joins and leaves.
func (h *hub) joinPending(ctx context.Context, p *peer, first bool) error {
	for {
		h.mu.Lock()
		r := request{Session: p.session, First: first}
		n := min(len(p.pending), joinChunk)
		for _, f := range p.pending[:n] {
			if p.feeds[f.id] == f {
				r.Add = append(r.Add, joinRequest{ID: f.id, List: f.list, Seen: encodeVector(f.now)})
			}
		}
		p.pending = p.pending[n:]
		n = min(len(p.dropped), joinChunk)
		r.Drop, p.dropped = p.dropped[:n:n], p.dropped[n:]
		h.mu.Unlock()
		if !first && len(r.Add)+len(r.Drop) == 0 {
			return nil
		}
		if _, err := h.ask(ctx, p.node, r); err != nil {
			return err
		}
		if first = false; slices.ContainsFunc(r.Add, func(w joinRequest) bool { return w.List.isPosts() }) {
			h.mu.Lock()
			h.rescan = true // finds posts from before the join
			h.mu.Unlock()
			signal(h.work)
		}
	}
}

func encodeVector(v *causal.Vector) []byte {
	if v == nil {
		return nil
	}
	return v.Append(nil)
}

// poll receives new entries from the host until it fails.
func (h *hub) poll(ctx context.Context, p *peer) error {
	for {
		a, err := h.ask(ctx, p.node, request{Session: p.session, Poll: true})
		if err != nil {
			return err
		}
		h.mu.Lock()
		for _, n := range a.Updates {
			if f := p.feeds[n.ID]; f != nil && err == nil {
				err = h.take(f, n)
			}
		}
		h.mu.Unlock()
		if err != nil {
			return err
		}
	}
}

// take adds new entries from a host to a feed. The caller holds h.mu.
func (h *hub) take(f *feed, n listUpdate) error {
	if f.list.Family == schema.FamilyPost {
		h.takePosts(f, n.Entries, n.Gap)
		h.broadcast(f, n.Changes...)
		return nil
	}
	var fresh []entry
	for _, e := range n.Entries {
		if f.now == nil || !f.now.Contains(e.Dot) {
			fresh = append(fresh, e)
		}
	}
	if len(fresh) > 0 || n.Gap {
		f.append(fresh, n.Gap)
	}
	if n.Now == nil {
		return nil
	}
	now, _, err := causal.ConsumeVector(n.Now)
	if err == nil {
		f.setVector(union(f.now, now))
	}
	return err
}

func (h *hub) ask(ctx context.Context, node string, r request) (a answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, pollTime+askTime)
	defer cancel()
	encoded, err := cbor.Marshal(r)
	if err != nil {
		return a, err
	}
	reply, err := h.cfg.Nodes.Ask(ctx, node, encoded)
	if err == nil {
		err = bounded.Unmarshal(reply, &a)
	}
	if err == nil && a.Unknown {
		err = errUnknown
	}
	return a, err
}
