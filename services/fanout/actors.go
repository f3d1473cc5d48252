package fanout

import (
	"context"
	"sync"

	"golang.org/x/time/rate"

	"grapevine/crdt"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// deletionLookups checks whether accounts on other nodes are deleted, which the derivation of every
// like and follow needs to know. Lanes share lookups, and each lookup sends one request per peer.
type deletionLookups struct {
	rows    store.Rows
	current func(context.Context, store.Slot) bool
	pace    *rate.Limiter

	mu   sync.Mutex
	next *lookup // not started yet; nil if no caller is waiting
}

type lookup struct {
	keys []store.Key
	done chan struct{} // closed when rows and err are set
	rows []crdt.Row
	err  error
}

func newDeletionLookups(cfg Config) *deletionLookups {
	return &deletionLookups{rows: cfg.Rows, current: cfg.Current, pace: newGatherPace(cfg)}
}

// ofActors returns whether the actors of the reverse index rows among keys are deleted. It omits
// accounts stored on this node, and all accounts if the lookup fails; the derivation then reads
// them itself.
func (ds *deletionLookups) ofActors(ctx context.Context, keys []store.Key, urgent bool) map[string]bool {
	var actors []string
	var wanted []store.Key
	for _, k := range keys {
		if actor := rules.Actor(k); actor != "" && !ds.current(ctx, schema.Departed(actor).Slot) {
			actors, wanted = append(actors, actor), append(wanted, schema.Departed(actor))
		}
	}
	if len(actors) == 0 {
		return nil
	}
	get := ds.shared
	if urgent {
		get = ds.rows.GetMany
	}
	rows, err := get(ctx, wanted)
	if err != nil {
		return nil
	}
	departed := make(map[string]bool, len(actors))
	for i, actor := range actors {
		departed[actor] = rows[i].Exists()
	}
	return departed
}

// shared reads rows as part of the next lookup. The first caller to join a lookup runs it.
func (ds *deletionLookups) shared(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	ds.mu.Lock()
	if ds.next == nil {
		ds.next = &lookup{done: make(chan struct{})}
	}
	l, at := ds.next, len(ds.next.keys)
	l.keys = append(l.keys, keys...)
	ds.mu.Unlock()
	if at == 0 {
		_ = ds.pace.Wait(ctx) // if ctx has ended, the read fails too
		ds.mu.Lock()
		ds.next = nil
		ds.mu.Unlock()
		l.rows, l.err = ds.rows.GetMany(ctx, l.keys)
		close(l.done)
	}
	if <-l.done; l.err != nil {
		return nil, l.err
	}
	return l.rows[at : at+len(keys)], nil
}
