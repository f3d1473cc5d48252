package backup

import (
	"context"
	"errors"
	"strconv"
	"sync"
	"testing"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// fakeStore is a single node with its rows in a map. It implements Source, Cluster and Owner.
type fakeStore struct {
	ring       *ring.Ring
	catchingUp bool
	quorum     error // of FetchQuorum
	commit     error // of Commit, after it has written

	mu       sync.Mutex
	rows     map[store.Key]crdt.Row
	seq      uint64
	requests int
}

func newFake() *fakeStore {
	return &fakeStore{ring: ring.New(ring.NewView(ring.Cluster{ID: "test", PartitionBits: 1})), rows: map[store.Key]crdt.Row{}}
}

func (f *fakeStore) Ring() *ring.Ring                                   { return f.ring }
func (f *fakeStore) Serves(store.Partition) bool                        { return !f.catchingUp }
func (f *fakeStore) FetchQuorum(context.Context, store.Partition) error { return f.quorum }
func (f *fakeStore) Vector(store.Partition) *causal.Vector              { return causal.NewVector() }
func (f *fakeStore) Prepare(context.Context, store.Partition) error     { return nil }

func (f *fakeStore) Rows(_ store.Partition, visit func(store.Entry) error) error {
	return visit(entry(0, "k", 1))
}

func (f *fakeStore) Forward(ctx context.Context, request Request) (Reply, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requests++
	return Coordinate(ctx, f, request)
}

func (f *fakeStore) Commit(_ context.Context, _ store.Partition, step Step, _, _ int) (rows, copies int, err error) {
	f.seq++
	changes, _, err := step.Changes(causal.Dot{Replica: 7, Seq: f.seq}, func(k store.Key) (crdt.Row, error) { return f.rows[k], nil })
	for _, e := range changes {
		f.rows[e.Key] = crdt.Merge(f.rows[e.Key], causal.Nothing{}, e.Row, causal.Nothing{})
	}
	return len(changes), 2, errors.Join(err, f.commit)
}

// entry returns a row of a backup with some births of 1 KiB each.
func entry(slot store.Slot, sort string, births int) store.Entry {
	e := store.Entry{Key: store.Key{Slot: slot, Sort: sort}}
	for i := range births {
		e.Row.Births = append(e.Row.Births, crdt.Birth{Dot: causal.Dot{Replica: 1, Seq: uint64(i + 1)}, Time: hlc.Timestamp(i + 1), Value: make([]byte, 1<<10)})
	}
	return e
}

func TestRestoreSplitsRowsAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	f, rows := newFake(), []store.Entry{entry(store.Slots-1, "two births", 2)}
	for i := range 100 { // more than one request holds
		rows = append(rows, entry(0, strconv.Itoa(i), 1))
	}
	if restored, copies, err := Restore(t.Context(), f, rows); restored != len(rows) || copies != 2 || err != nil {
		t.Errorf("%d rows restored on %d copies, %v", restored, copies, err)
	}
	if f.requests != 3 {
		t.Errorf("%d requests, want two for one partition and one for the other", f.requests)
	}
	if restored, copies, err := Restore(t.Context(), f, rows); restored != 0 || copies != 0 || err != nil {
		t.Errorf("again: %d rows restored on %d copies, %v", restored, copies, err)
	}
	if births := f.rows[rows[0].Key].Births; len(births) != 2 {
		t.Errorf("%d births, want 2", len(births))
	}
}

func TestRestoreWithTooFewCopiesWritesEverythingAndReportsIt(t *testing.T) {
	t.Parallel()
	f, e := newFake(), entry(0, "k", 2)
	f.commit = store.ErrDurability
	restored, _, err := Restore(t.Context(), f, []store.Entry{e})
	if births := len(f.rows[e.Key].Births); restored != 1 || births != 2 || !errors.Is(err, store.ErrDurability) {
		t.Errorf("%d rows restored with %d births, %v", restored, births, err)
	}
}

func TestCoordinateRejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	e := entry(0, "k", 1)
	row := e.Row.Append(wire.AppendKey(nil, e.Key))
	for name, request := range map[string]Request{
		"an unknown partition":       {Partition: 2},
		"a row of another partition": {Partition: 1, Rows: [][]byte{row}},
		"a repeated key":             {Rows: [][]byte{row, row}},
		"a truncated row":            {Rows: [][]byte{row[:len(row)/2]}},
	} {
		if _, err := Coordinate(t.Context(), newFake(), request); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestExportNeedsACurrentCopyButNoQuorum(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		catchingUp, asIs bool
		quorum, want     error
	}{
		"no quorum":          {quorum: store.ErrUnavailable},
		"closing":            {quorum: store.ErrEngineClosed, want: store.ErrEngineClosed},
		"catching up":        {catchingUp: true, want: store.ErrUnavailable},
		"catching up, as is": {catchingUp: true, asIs: true},
	} {
		f, exported := newFake(), false
		f.catchingUp, f.quorum = c.catchingUp, c.quorum
		err := Export(t.Context(), f, 0, c.asIs, func(*causal.Vector) error { return nil }, func(store.Entry) error {
			exported = true
			return nil
		})
		if !errors.Is(err, c.want) || exported != (c.want == nil) {
			t.Errorf("%s: exported %v, %v", name, exported, err)
		}
	}
}
