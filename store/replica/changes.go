package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// changeLog implements store.ChangeLog. The applier writes its entries in the commits of their rows.
type changeLog struct {
	*base

	last     atomic.Uint64 // the newest change
	trimmed  atomic.Uint64 // the newest change deleted since startup
	tail     tail
	ages     ages
	appended readers
}

// committed makes the changes of a commit visible, and wakes their readers.
func (l *changeLog) committed(changes []store.Change) {
	l.tail.add(changes)
	l.last.Store(changes[len(changes)-1].Seq)
}

// appendChanges encodes the changes of one commit: the sequence number of the first, then
// all changes without their numbers, then the progress of each if any has some. Earlier releases
// ignore that part.
func appendChanges(b []byte, changes []store.Change) []byte {
	b = binary.BigEndian.AppendUint64(b, changes[0].Seq)
	b = binary.AppendUvarint(b, uint64(len(changes)))
	for _, c := range changes {
		b = binary.BigEndian.AppendUint16(b, uint16(c.Partition))
		b = causal.AppendDot(b, c.Dot)
		b = wire.Packed().AppendAll(b, c.Keys)
	}
	if slices.ContainsFunc(changes, func(c store.Change) bool { return c.Done > 0 || !c.Inherited.IsZero() }) {
		for _, c := range changes {
			b = causal.AppendDot(append(b, byte(c.Done)), c.Inherited)
		}
	}
	return b
}

func consumeChanges(b []byte) ([]store.Change, error) {
	if len(b) < 8 {
		return nil, wire.ErrMalformed
	}
	seq := binary.BigEndian.Uint64(b)
	count, b, err := wire.ConsumeCount(b[8:])
	if err != nil {
		return nil, err
	}
	var changes []store.Change
	for i := range count {
		var c store.Change
		if len(b) < 2 {
			return nil, wire.ErrMalformed
		}
		c.Seq = seq + uint64(i)
		c.Partition = store.Partition(binary.BigEndian.Uint16(b))
		if c.Dot, b, err = causal.ConsumeDot(b[2:]); err != nil {
			return nil, err
		}
		if c.Keys, b, err = wire.Packed().ConsumeAll(b); err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
	for i := 0; i < len(changes) && len(b) > 0; i++ {
		changes[i].Done = int(b[0])
		if changes[i].Inherited, b, err = causal.ConsumeDot(b[1:]); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// Changes implements store.ChangeLog.
func (l *changeLog) Changes(_ context.Context, after uint64, limit int) ([]store.Change, error) {
	if out, ok := l.tail.after(after, limit); ok && after >= l.trimmed.Load() {
		return out, nil
	}
	var out []store.Change
	last := l.Last() // the engine may have later changes that the caches have not seen yet
	err := l.engine.View(func(snapshot store.Snapshot) error {
		var bad error
		err := snapshot.Scan([]byte{spaceChanges}, changeKey(after+1), false, func(_, value []byte) bool {
			changes, err := consumeChanges(value)
			if err != nil {
				bad = fmt.Errorf("change log after %d: %w", after, err)
				return false
			}
			for _, c := range changes {
				if c.Seq > after && c.Seq <= last && len(out) < limit {
					out = append(out, c)
				}
			}
			return len(out) < limit
		})
		if err == nil {
			err = bad
		}
		return err
	})
	return out, err
}

// Last implements store.ChangeLog.
func (l *changeLog) Last() uint64 { return l.last.Load() }

// Appended implements store.ChangeLog.
func (l *changeLog) Appended(families ...store.Family) (<-chan struct{}, func()) {
	return l.appended.subscribe(families)
}

// Cursor implements store.ChangeLog.
func (l *changeLog) Cursor(_ context.Context, consumer string) (seq uint64, err error) {
	err = l.engine.View(func(snapshot store.Snapshot) (err error) {
		seq, err = readCursor(snapshot, consumer)
		return err
	})
	return seq, err
}

func readCursor(snapshot store.Snapshot, consumer string) (uint64, error) {
	value, _, err := snapshot.Get(metaKey(metaCursor + consumer))
	if len(value) != 8 {
		return 0, err
	}
	return binary.BigEndian.Uint64(value), err
}

const (
	// keepFor is the maximum time that changes are kept once all consumers have passed them.
	keepFor = 24 * time.Hour
	// ageStep is the interval at which the position of the log is sampled.
	ageStep = keepFor / 24
)

// ages tracks the age of the changes in the log, with a resolution of ageStep. It is not persisted,
// so changes are kept for longer after a restart.
type ages struct {
	mu    sync.Mutex
	noted []age // ascending
}

type age struct {
	at   time.Time
	last uint64 // the newest change at that time
}

// droppable returns the newest change that need not be kept: there are more than keep after it,
// or it is older than keepFor.
func (a *ages) droppable(last, keep uint64, now time.Time) uint64 {
	if keep == 0 {
		return last
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.noted); n == 0 || now.Sub(a.noted[n-1].at) >= ageStep {
		a.noted = append(a.noted, age{now, last})
	}
	for len(a.noted) > 1 && now.Sub(a.noted[1].at) >= keepFor {
		a.noted = a.noted[1:]
	}
	old := last - min(last, keep)
	if first := a.noted[0]; now.Sub(first.at) >= keepFor {
		old = max(old, first.last)
	}
	return old
}

// trimChunk is the maximum number of change log entries that one commit deletes.
const trimChunk = 1024

// SaveCursor implements store.ChangeLog. It also deletes the entries that all consumers with a
// cursor have passed, unless they are retained for readers of store.Copies.
func (l *changeLog) SaveCursor(ctx context.Context, consumer string, seq uint64) error {
	b := store.Batch{Essential: true}
	b.Put(metaKey(metaCursor+consumer), binary.BigEndian.AppendUint64(nil, seq))
	for {
		if err := l.trim(&b, consumer, seq); err != nil {
			return fmt.Errorf("change log: %w", err)
		}
		last := b.Ops[len(b.Ops)-1]
		if err := l.engine.Commit(ctx, &b); err != nil {
			return err
		}
		if !last.Delete {
			return nil
		}
		l.trimmed.Store(binary.BigEndian.Uint64(last.Key[1:]))
		if len(b.Ops) < trimChunk {
			return nil
		}
		b = store.Batch{Essential: true}
		b.Put(metaKey(metaCursor+consumer), binary.BigEndian.AppendUint64(nil, seq))
	}
}

// trim adds the deletion of the oldest entries to a batch: those that a consumer at seq
// and all others have passed.
func (l *changeLog) trim(b *store.Batch, consumer string, seq uint64) error {
	return l.engine.View(func(snapshot store.Snapshot) error {
		passed := seq
		own := string(metaKey(metaCursor + consumer))
		err := snapshot.Scan(metaKey(metaCursor), nil, false, func(key, value []byte) bool {
			if string(key) != own && len(value) == 8 {
				passed = min(passed, binary.BigEndian.Uint64(value))
			}
			return true
		})
		if err != nil {
			return err
		}
		// The newest entry is kept, since numbering continues from it after a restart. The scan
		// begins where the last one ended, to skip the engine's tombstones of deleted entries.
		passed = min(passed, l.last.Load()-1, l.ages.droppable(l.last.Load(), l.cfg.KeepChanges, time.Now()))
		return snapshot.Scan([]byte{spaceChanges}, changeKey(l.trimmed.Load()+1), false, func(key, _ []byte) bool {
			if len(key) != 9 || binary.BigEndian.Uint64(key[1:]) > passed {
				return false
			}
			b.Delete(bytes.Clone(key))
			return len(b.Ops) < trimChunk
		})
	})
}

// load finds the newest change in the engine.
func (l *changeLog) load() error {
	return l.engine.View(func(snapshot store.Snapshot) error {
		return snapshot.Scan([]byte{spaceChanges}, nil, true, func(key, _ []byte) bool {
			if len(key) == 9 {
				l.last.Store(binary.BigEndian.Uint64(key[1:]))
			}
			return false
		})
	})
}
