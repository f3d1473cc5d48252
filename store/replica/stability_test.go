package replica

import (
	"testing"
	"testing/synctest"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/store/ring"
)

// unclosable is an engine that outlives its store.
type unclosable struct{ store.Engine }

func (unclosable) Close() error { return nil }

// The second of three writes ends a birth that has not arrived. The first has filled the list of overdue births.
func TestADotStaysInTheLogUntilTheBirthThatItEndedIsStable(t *testing.T) {
	var lost []causal.Dot
	for seq := range uint64(maxOverdue) {
		lost = append(lost, causal.Dot{Replica: 3, Seq: seq + 1})
	}
	for _, restarted := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			engine := unclosable{memdb.New()}
			s, stop := founder(t, engine)
			defer func() { stop() }()
			dot := func(seq uint64) causal.Dot { return causal.Dot{Replica: 1, Seq: seq} }
			late := causal.Dot{Replica: 2, Seq: 1}
			push := func(d causal.Dot, change crdt.Row) {
				b := batch{coordinator: "node-b", ring: s.Ring().Digest(), deltas: []delta{{dot: d, time: 1, rows: []store.Entry{{Row: change}}}}}
				if _, err := s.handlePush(t.Context(), "node-b", b.append(nil)); err != nil {
					t.Fatal(err)
				}
			}
			logged := func() string {
				if err := s.prune(0); err != nil {
					t.Fatal(err)
				}
				left := causal.NewVector()
				err := engine.View(func(snapshot store.Snapshot) error {
					return scanAll(snapshot, spaceDots, func(key, _ []byte) error {
						_, d, err := parseDotKey(key)
						left.Add(d)
						return err
					})
				})
				if err != nil || int(left.Len()) != s.Status()[0].Log {
					t.Fatalf("%d are logged and %d counted: %v", left.Len(), s.Status()[0].Log, err)
				}
				return string(left.Append(nil))
			}
			push(dot(1), crdt.Row{Removed: lost})
			push(dot(2), crdt.Row{Removed: []causal.Dot{late}})
			if restarted {
				stop()
				s, stop = founder(t, engine)
			}
			push(dot(3), crdt.Row{}.Put(dot(3), 1, nil))
			want := causal.NewVector()
			if want.Add(dot(2)); logged() != string(want.Append(nil)) {
				t.Errorf("restarted %v: the log has %q, and should have only the removal", restarted, logged())
			}
			if push(late, crdt.Row{}.Put(late, 1, nil)); logged() != string(causal.NewVector().Append(nil)) {
				t.Errorf("restarted %v: the log has %q, and should be empty", restarted, logged())
			}
		})
	}
}

func TestALostBirthKeepsNoLaterWriteInTheLogAndStaysEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys := []store.Key{{Sort: "the log packs 1"}, {Sort: "the log packs 2"}}
		push := func(s *Store, d causal.Dot, change crdt.Row) {
			b := batch{coordinator: "node-b", ring: s.Ring().Digest()}
			rows := []store.Entry{{Key: keys[0], Row: change}, {Key: keys[1], Row: change}}
			b.deltas = []delta{{dot: d, time: 1, rows: rows}}
			if _, err := s.handlePush(t.Context(), "node-b", b.append(nil)); err != nil {
				t.Fatal(err)
			}
		}
		engine := unclosable{memdb.New()}
		sender, stop := founder(t, engine)
		lost := causal.Dot{Replica: 2, Seq: 1}
		first := crdt.Row{}.Put(lost, 1, nil)
		row := first
		for seq := range uint64(10) {
			d := causal.Dot{Replica: 1, Seq: seq + 1}
			row = row.Put(d, 1, nil)
			push(sender, d, row)
		}
		if err := sender.prune(0); err != nil || sender.Status()[0].Log != 0 {
			t.Errorf("%d writes stay in the log: %v", sender.Status()[0].Log, err)
		}
		stop()
		sender, stop = founder(t, engine)
		defer stop()
		push(sender, lost, first) // which removes its mark

		receiver, stopReceiver := founder(t, memdb.New())
		defer stopReceiver()
		reply, err := sender.handleSnapshot(t.Context(), "node-b", snapshotRequest{})
		if err != nil {
			t.Fatal(err)
		}
		page, err := receiver.readSnapshotPage(snapshotRequest{}, reply)
		if err == nil {
			err = receiver.do(t.Context(), page)
		}
		if err != nil {
			t.Fatal(err)
		}
		push(receiver, lost, first)
		rows, err := receiver.GetMany(t.Context(), keys)
		if err != nil || len(rows[0].Births) != 1 || len(rows[1].Births) != 1 {
			t.Errorf("after a snapshot, each row should have only its last birth: %+v, %v", rows, err)
		}
		if err := sender.prune(0); err != nil || len(sender.partitions[0].record().overdue) != 0 {
			t.Errorf("a stable birth is still overdue: %v", err)
		}
	})
}

// founder opens a store that is the only member of its ring.
func founder(t *testing.T, engine store.Engine, changes ...func(*Config)) (s *Store, stop func()) {
	t.Helper()
	net := simnet.New(simnet.Options{})
	node := net.Join("node-a", p2p.Addrs{})
	cfg := Config{
		Self: "node-a", Engine: engine, Found: &ring.Cluster{ID: "test"}, Weight: 100,
		Transport: node.Transport(), Broadcaster: node.Broadcaster(), Members: node.Members(), Router: anyOrder{},
		Indexed: func(store.Family) bool { return false }, Invalidate: func([]store.Key) {},
	}
	for _, change := range changes {
		change(&cfg)
	}
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return s, func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
		net.Close()
	}
}
