package replica

import (
	"grapevine/crdt"
	"grapevine/store"
)

// Some writes from two sides of a split must not be seen together even for a moment, such as two attempts of one post.
// So the commit that brings the second also has the write that settles them. See "Reconciling" in DESIGN.md.

// maxReconciling is the maximum number of writes that one changed row causes in a commit.
const maxReconciling = 16

// reconcile coordinates the writes that Config.Reconcile returns for the changed rows, and returns them.
func (eb *engineBatch) reconcile() (writes []work, err error) {
	if eb.ap.cfg.Reconcile == nil {
		return nil, nil
	}
	get := func(k store.Key) crdt.Row {
		r, unread := eb.read(k)
		if unread != nil {
			err = unread
		}
		return r.row
	}
	for _, r := range eb.dirty { // without the rows that this loop adds
		p := eb.ap.partitionOf(r.key.Slot)
		for i := 0; i < maxReconciling && r.row.Exists() && eb.stores(p); i++ {
			ms := eb.ap.cfg.Reconcile(store.Entry{Key: r.key, Row: r.row}, get)
			if err != nil {
				return nil, err
			}
			if len(ms) == 0 {
				break
			}
			l := reconciling(p, ms)
			if l.delta, err = eb.coordinate(l); err != nil {
				return nil, err
			}
			writes = append(writes, l)
		}
	}
	return writes, nil
}

// reconciling returns a write that cannot be refused.
func reconciling(p store.Partition, ms []store.Mutation) *localWrite {
	size := 0
	for i, m := range ms {
		ms[i].If, size = store.Always, size+len(m.Key.Sort)+len(m.Value)+64
		for _, f := range m.Fields {
			size += len(f.Value) + 64
		}
	}
	return newLocalWrite(p, store.Write{Mutations: ms}, size)
}
