package bulk

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/store"
)

const (
	// writers is the maximum number of concurrent writes per file. Concurrent writes share a commit
	// on each owner, so a low limit would make them wait for one commit after another. Together
	// with writeRows, it limits the duration of a commit, which also delays other clients.
	writers    = 64
	writeRows  = 400
	writeBytes = store.MaxWrite / 4 // estimated
	rowBytes   = 128                // overhead of a row beyond its key and value
	readRows   = 1000
	// retryTimeout is how long an import waits for unreachable or busy owners.
	retryTimeout = 30 * time.Second
)

// action is the mutations of one line, all in one slot.
type action struct {
	line      *line
	mutations []store.Mutation
	exists    bool // a row that must be absent already existed
}

// write writes actions, grouped by partition. One owner checks all writes of a partition, so only
// one of two imports of a file creates a given row.
func (t *importer) write(ctx context.Context, actions []*action) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for _, together := range t.pack(actions) {
		group.Go(func() error { return t.writeTogether(ctx, together) })
	}
	return group.Wait()
}

// pack groups actions into writes. A second action on the same row is marked as existing.
func (t *importer) pack(actions []*action) (writes [][]*action) {
	type openWrite struct{ at, rows, bytes int }
	open := map[store.Partition]*openWrite{}
	seen := map[store.Key]bool{}
	for _, a := range actions {
		k := a.mutations[0].Key
		if a.exists = seen[k]; a.exists {
			continue
		}
		seen[k] = true
		size := 0
		for _, m := range a.mutations {
			size += len(m.Key.Sort) + len(m.Value) + rowBytes
			for _, f := range m.Fields {
				size += len(f.Value)
			}
		}
		p := open[t.PartitionOf(k.Slot)]
		if p == nil || p.rows+len(a.mutations) > writeRows || p.bytes+size > writeBytes {
			p = &openWrite{at: len(writes)}
			open[t.PartitionOf(k.Slot)] = p
			writes = append(writes, nil)
		}
		writes[p.at] = append(writes[p.at], a)
		p.rows, p.bytes = p.rows+len(a.mutations), p.bytes+size
	}
	return writes
}

// writeTogether writes actions of one partition. If a row already exists, it finds the responsible
// action by bisection.
func (t *importer) writeTogether(ctx context.Context, actions []*action) error {
	w := store.Write{Serial: true}
	for _, a := range actions {
		w.Mutations = append(w.Mutations, a.mutations...)
	}
	err := withRetry(ctx, func() error {
		_, err := t.Rows.Write(ctx, w)
		return err
	})
	if !errors.Is(err, store.ErrExists) {
		return err
	}
	if len(actions) == 1 {
		actions[0].exists = true
		return nil
	}
	half := len(actions) / 2
	return cmp.Or(t.writeTogether(ctx, actions[:half]), t.writeTogether(ctx, actions[half:]))
}

// read returns the rows of keys, in their order.
func (t *importer) read(ctx context.Context, keys []store.Key) (rows []crdt.Row, err error) {
	err = withRetry(ctx, func() (err error) {
		rows, err = t.readNow(ctx, keys)
		return err
	})
	return rows, err
}

func (t *importer) readNow(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	rows := make([]crdt.Row, 0, len(keys))
	for some := range slices.Chunk(keys, readRows) {
		found, err := t.Rows.GetMany(ctx, some)
		if err != nil {
			return nil, err
		}
		rows = append(rows, found...)
	}
	return rows, nil
}

// readConfirmed is like read, but rereads missing rows from a quorum, because they may have just
// been written through another node.
func (t *importer) readConfirmed(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	rows, err := t.read(ctx, keys)
	if err != nil {
		return nil, err
	}
	var missing []store.Key
	var at []int
	for i, row := range rows {
		if !row.Exists() {
			missing, at = append(missing, keys[i]), append(at, i)
		}
	}
	found, err := t.readNow(consistency.Majority(ctx), missing)
	if errors.Is(err, store.ErrUnavailable) {
		return rows, nil // fall back to the first result
	}
	for i, row := range found {
		rows[at[i]] = row
	}
	return rows, err
}

// withRetry retries do while it fails because owners are unreachable or busy.
func withRetry(ctx context.Context, do func() error) error {
	deadline := time.Now().Add(retryTimeout)
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := do()
		transient := errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrOverloaded) || errors.Is(err, store.ErrBehind) ||
			errors.Is(err, store.ErrUncertain) || errors.Is(err, context.DeadlineExceeded)
		if !transient || ctx.Err() != nil || time.Now().After(deadline) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
	}
}
