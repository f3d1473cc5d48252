package replica

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/store"
)

// waitsForAll reports whether a write must reach all reachable owners and caches before it returns.
func (wp *writePath) waitsForAll(w store.Write) bool {
	if w.Wait != 0 {
		return w.Wait == store.WaitAll
	}
	return slices.ContainsFunc(w.Mutations, func(m store.Mutation) bool {
		return wp.cfg.Defaults(m.Key.Family).Sync.Selects(m)
	})
}

func withQuorum(ctx context.Context) context.Context {
	return store.WithSession(ctx, &store.Request{Consistency: store.Quorum})
}

// prefersMajority reports whether a batch should ask a majority although its request does not.
func (m batchRead[Q, A]) prefersMajority(ctx context.Context, qs []Q) bool {
	r := store.RequestOf(ctx)
	return r.AllowsStale() && slices.ContainsFunc(qs, func(q Q) bool {
		read := m.asRead(q)
		return m.rp.cfg.Defaults(read.Family).Reads == store.PreferMajority || r.Lags(read.Slot)
	})
}

// confirmMiss returns the result of a Get that has not found its row. Without a majority it cannot tell.
func (rp *readPath) confirmMiss(ctx context.Context, k store.Key) (crdt.Row, error) {
	r := store.RequestOf(ctx)
	if rp.cfg.Defaults(k.Family).Reads != store.ConfirmMiss || !r.AllowsStale() {
		return crdt.Row{}, store.ErrNotFound
	}
	row, err := rp.Get(store.WithSession(ctx, &store.Request{Consistency: store.Quorum, OneOfTwo: true}), k)
	if err == nil {
		r.NoteLag(k.Slot) // the rows that belong to this one are likely to be missing too
	}
	return row, noteGap(ctx, err)
}
