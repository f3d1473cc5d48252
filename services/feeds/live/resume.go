package live

import (
	"context"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/social"
)

// resume fills the tail's backlog with the rows added to its list between t.seen and the
// join.
func (h *hub) resume(ctx context.Context, t *tail) error {
	from, err := h.known(ctx, t.feed)
	if err != nil {
		return err
	}
	for {
		rows, now, err := h.cfg.Store.ScanUnseen(ctx, t.feed.list.newest(social.MaxNotifications), t.seen)
		if err != nil {
			return err
		}
		if now.Covers(from) { // otherwise the answering owner lacks writes that the feed has seen
			h.mu.Lock()
			defer h.mu.Unlock()
			t.backlog, t.backlogSeen, t.missed, t.held = entriesOf(rows[:min(len(rows), maxEntries)]), now, len(rows) >= maxEntries, false
			t.wake()
			return nil
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}

// known waits until the feed has a vector and returns it.
func (h *hub) known(ctx context.Context, f *feed) (*causal.Vector, error) {
	h.mu.Lock()
	now := f.now
	if now == nil && f.known == nil {
		f.known = make(chan struct{})
	}
	known := f.known
	h.mu.Unlock()
	if now != nil {
		return now, nil
	}
	select {
	case <-known:
		return h.known(ctx, f)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func pause(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
