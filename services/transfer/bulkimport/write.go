package bulkimport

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
	// maxWriting is the maximum number of rows that all imports through a node write at once. Concurrent writes
	// share a commit on each owner, so a low limit would make them wait for one commit after another, and a high
	// one would make the commits long, which also delays other clients.
	maxWriting = 800
	writeRows  = 400
	writeBytes = store.MaxWrite / 4 // estimated
	rowBytes   = 128                // overhead of a row beyond its key and value
	readRows   = 1000
	// retryTimeout is how long an import waits for unreachable owners, and busyTimeout for busy ones.
	retryTimeout, busyTimeout = 30 * time.Second, 10 * time.Minute

	// A write waits while fan-out has more than maxBacklog writes to process, since those of members would queue
	// behind them. That includes what other nodes have processed in the last second, and not announced yet.
	// It waits at most for maxPause, so that members alone cannot stop an import.
	maxBacklog, maxPause = 800, 5 * time.Second
)

// action is the mutations of one line, all in one slot.
type action struct {
	line      *line
	mutations []store.Mutation
	exists    bool // a row that must be absent already existed
}

// Write writes groups of mutations without conditions, each in one slot. It is paced, and waits for busy owners.
func (s *Service) Write(ctx context.Context, groups [][]store.Mutation) error {
	actions := make([]*action, len(groups))
	for i, ms := range groups {
		actions[i] = &action{mutations: ms}
	}
	return s.writeAll(ctx, actions)
}

// write is writeAll, except that a second action on the same row is marked as existing.
func (t *importer) write(ctx context.Context, actions []*action) error {
	seen := map[store.Key]bool{}
	return t.writeAll(ctx, slices.DeleteFunc(slices.Clone(actions), func(a *action) bool {
		k := a.mutations[0].Key
		a.exists, seen[k] = seen[k], true
		return a.exists
	}))
}

// writeAll writes actions, grouped by partition. One owner checks all writes of a partition, so only
// one of two imports of a file creates a given row.
func (s *Service) writeAll(ctx context.Context, actions []*action) error {
	group, ctx := errgroup.WithContext(ctx)
	for together := range s.paced(ctx, s.pack(actions)) {
		var rows int64
		for _, a := range together {
			rows = min(rows+int64(len(a.mutations)), maxWriting)
		}
		if err := s.writing.Acquire(ctx, rows); err != nil {
			return cmp.Or(group.Wait(), err)
		}
		group.Go(func() error {
			defer s.writing.Release(rows)
			began := time.Now()
			err := s.writeTogether(ctx, together)
			s.lastWrite.Store(int64(time.Since(began)))
			return err
		})
	}
	return group.Wait()
}

// awaitFanOut waits for fan-out to catch up.
func (s *Service) awaitFanOut(ctx context.Context) {
	const interval = 5 * time.Millisecond
	for waited := time.Duration(0); s.Backlog != nil && s.Backlog() > maxBacklog && waited < maxPause && ctx.Err() == nil; waited += interval {
		time.Sleep(interval)
	}
}

// pack groups actions into writes, none of which names a row twice.
func (s *Service) pack(actions []*action) (writes [][]*action) {
	type openWrite struct{ at, rows, bytes int }
	open := map[store.Partition]*openWrite{}
	named := map[store.Key]*openWrite{}
	for _, a := range actions {
		partition := s.PartitionOf(a.mutations[0].Key.Slot)
		p, size := open[partition], 0
		for _, m := range a.mutations {
			if size += Size(m) + rowBytes; named[m.Key] == p {
				p = nil
			}
		}
		if p == nil || p.rows+len(a.mutations) > writeRows || p.bytes+size > writeBytes {
			p = &openWrite{at: len(writes)}
			open[partition], writes = p, append(writes, nil)
		}
		for _, m := range a.mutations {
			named[m.Key] = p
		}
		writes[p.at] = append(writes[p.at], a)
		p.rows, p.bytes = p.rows+len(a.mutations), p.bytes+size
	}
	return writes
}

// Size returns the number of bytes in the key and the values of a mutation.
func Size(m store.Mutation) int {
	size := len(m.Key.Sort) + len(m.Value)
	for _, f := range m.Fields {
		size += len(f.Value)
	}
	return size
}

// writeTogether writes actions of one partition. If a row already exists, it finds the responsible
// action by bisection. An action that is too large for one write is written in parts, in order.
func (s *Service) writeTogether(ctx context.Context, actions []*action) error {
	w := store.Write{Serial: true, Wait: store.WaitCopies}
	for _, a := range actions {
		w.Mutations = append(w.Mutations, a.mutations...)
	}
	err := withRetry(ctx, func() error {
		_, err := s.Rows.Write(ctx, w)
		return err
	})
	switch half := len(w.Mutations) / 2; {
	case errors.Is(err, store.ErrTooLarge) && len(actions) == 1 && half > 0 && actions[0].line == nil:
		actions = []*action{{mutations: w.Mutations[:half]}, {mutations: w.Mutations[half:]}}
	case !errors.Is(err, store.ErrExists):
		return err
	case len(actions) == 1:
		actions[0].exists = true
		return nil
	}
	half := len(actions) / 2
	if err := s.writeTogether(ctx, actions[:half]); err != nil {
		return err
	}
	return s.writeTogether(ctx, actions[half:])
}

// Read returns the rows of keys, in their order. Like Write, it is paced, and waits for busy owners. An import skips
// the rows that it finds, so those are confirmed. That takes more requests, and most rows are absent.
func (s *Service) Read(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	rows, err := s.read(ctx, keys, s.get)
	if err != nil {
		return nil, err
	}
	if err := s.reread(store.ConfirmReads(ctx), keys, rows, true, s.get); err != nil {
		return nil, err
	}
	return rows, nil
}

// getter reads the rows of keys.
type getter func(context.Context, []store.Key) ([]crdt.Row, error)

func (s *Service) get(ctx context.Context, keys []store.Key) (found []crdt.Row, err error) {
	err = withRetry(ctx, func() (err error) {
		found, err = s.Rows.GetMany(ctx, keys)
		return err
	})
	return found, err
}

// read calls get for some of the keys at a time.
func (s *Service) read(ctx context.Context, keys []store.Key, get getter) ([]crdt.Row, error) {
	rows := make([]crdt.Row, 0, len(keys))
	for len(keys) > 0 {
		n, began := min(len(keys), readRows), time.Now()
		if s.Pacer.InUse() {
			n = min(n, stepKeys)
		}
		found, err := get(ctx, keys[:n])
		if err != nil {
			return nil, err
		}
		rows, keys = append(rows, found...), keys[n:]
		s.Pace(ctx, time.Since(began))
	}
	return rows, nil
}

// reread replaces those of the rows of keys that exist, or else those that do not.
func (s *Service) reread(ctx context.Context, keys []store.Key, rows []crdt.Row, existing bool, get getter) error {
	var again []store.Key
	var at []int
	for i, row := range rows {
		if row.Exists() == existing {
			again, at = append(again, keys[i]), append(at, i)
		}
	}
	found, err := s.read(ctx, again, get)
	for i, row := range found {
		rows[at[i]] = row
	}
	return err
}

// readReferred returns rows that lines refer to. It rereads missing ones from a quorum, because they may have just
// been written through another node.
func (t *importer) readReferred(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	rows, err := t.read(ctx, keys, t.get)
	if err != nil {
		return nil, err
	}
	err = t.reread(consistency.Majority(ctx), keys, rows, false, t.Rows.GetMany)
	if errors.Is(err, store.ErrUnavailable) {
		return rows, nil // fall back to the first result
	}
	return rows, err
}

// withRetry retries do while it fails because owners are unreachable or busy.
func withRetry(ctx context.Context, do func() error) error {
	began := time.Now()
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := do()
		var timeout time.Duration
		switch {
		case errors.Is(err, store.ErrOverloaded), errors.Is(err, context.DeadlineExceeded):
			timeout = busyTimeout
		case errors.Is(err, store.ErrAlone): // the client should try another node
		case errors.Is(err, store.ErrUnavailable), errors.Is(err, store.ErrBehind), errors.Is(err, store.ErrUncertain),
			errors.Is(err, store.ErrOneCopy):
			timeout = retryTimeout
		}
		if time.Since(began) >= timeout || ctx.Err() != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return err
		}
	}
}
