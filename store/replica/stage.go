package replica

import (
	"context"
	"errors"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/replica/internal/backup"
	"grapevine/store/replica/internal/wire"
)

// Stage adds rows of a backup of this cluster to this node's copies of lost partitions, for StartFrom. It can be
// repeated. The kept rows are as the backup has them, and keep their dots. The changed ones become new writes.
func (wp *writePath) Stage(ctx context.Context, kept, changed []store.Entry) error {
	for len(kept) > 0 {
		w := &stageWork{done: make(chan error, 1)}
		for ; len(kept) > 0 && w.bytes < maxPage; kept = kept[1:] {
			w.rows = append(w.rows, kept[0])
			w.bytes += int64(len(kept[0].Key.Sort) + len(kept[0].Row.Append(nil)) + wire.RowOverhead)
		}
		if err := wp.applier.do(ctx, w); err != nil {
			return err
		}
	}
	_, _, err := backup.Restore(ctx, stageHost{backupHost{wp}}, changed)
	if errors.Is(err, wire.ErrNotServing) { // this node has just started
		return store.ErrUnavailable
	}
	return err
}

// stageWork merges rows without adding their dots: rows may be ahead of the vector.
type stageWork struct {
	rows    []store.Entry
	bytes   int64
	refused error
	done    chan error
}

func (w *stageWork) size() int64      { return w.bytes }
func (w *stageWork) finish(err error) { w.done <- errors.Join(err, w.refused) }
func (w *stageWork) wait() error      { return <-w.done }

func (w *stageWork) add(eb *engineBatch) error {
	changed, none := map[store.Partition][]store.Key{}, causal.NewVector()
	for _, e := range w.rows {
		p := eb.ap.partitionOf(e.Key.Slot)
		if rec := eb.peek(p); rec.complete || rec.dropping {
			w.refused = store.ErrConflict
			continue
		}
		isNew, err := eb.mergeState(e.Key, eb.context(p), e.Row, none)
		if err != nil {
			return err
		}
		if isNew {
			changed[p] = append(changed[p], e.Key)
		}
	}
	for p, keys := range changed {
		eb.changes = append(eb.changes, store.Change{Partition: p, Keys: keys})
	}
	return nil
}

// stageHost restores rows into this node's own copies, as hints.
type stageHost struct{ backupHost }

func (h stageHost) Forward(ctx context.Context, request backup.Request) (backup.Reply, error) {
	return backup.Coordinate(ctx, h, request)
}

func (h stageHost) Prepare(ctx context.Context, p store.Partition) error {
	if h.partitions[p].record().complete {
		return store.ErrConflict
	}
	return h.awaitProof(ctx, p)
}

func (h stageHost) Commit(ctx context.Context, p store.Partition, step backup.Step, size, _ int) (int, int, error) {
	local := newLocalWrite(p, store.Write{}, size)
	local.restore, local.asHint = &step, true
	if err := h.applier.submit(ctx, local); err != nil {
		return 0, 0, err
	}
	<-local.done
	return len(local.delta.rows), 1, local.err
}
