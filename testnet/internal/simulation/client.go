package simulation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/store"
)

const (
	// family is a family of rows that no service uses.
	family  store.Family = 199
	fieldID uint8        = 1

	// callTime is the timeout of a client's call; a node that has not answered after a further
	// hangTime has hung.
	callTime = 10 * time.Second
	hangTime = time.Minute

	queueLen  = 1024 // maximum actions queued for a client
	bulkBytes = 100 << 10
)

// key is the key of a row of a schedule. The rows are in three of the eight partitions.
func key(row int) store.Key {
	return store.Key{Slot: store.Slot(row%3<<14 | row), Family: family, Sort: fmt.Sprint("row-", row)}
}

// session is a client that makes one call at a time and sends back the session token it
// received last.
type session struct {
	w         *world
	name      string
	queue     chan func()
	token     string
	ownWrites []ownWrite
	uploads   []*upload
	tasks     []task
}

// ownWrite is a write of the session, with the key of its row.
type ownWrite struct {
	key  store.Key
	seen store.Seen
}

func newSession(w *world, number int) *session {
	s := &session{w: w, name: fmt.Sprint("session ", number), queue: make(chan func(), queueLen)}
	w.clients.Go(func() {
		for act := range s.queue {
			act()
		}
	})
	return s
}

func (w *world) session(a Action) *session { return w.sessions[(max(a.Session, 1)-1)%len(w.sessions)] }

func (w *world) put(a Action) {
	m := store.Mutation{Key: key(a.Row), Op: store.Put, Value: w.value()}
	w.write(a, m, false)
}

// bulk writes a row so large that a few fill a message.
func (w *world) bulk(a Action) {
	value := append(w.value(), bytes.Repeat([]byte{'.'}, bulkBytes)...)
	w.write(a, store.Mutation{Key: key(a.Row), Op: store.Put, Value: value}, false)
}

// putAndRemove puts a row on one node and removes it on another immediately after, so that the
// removal may reach any replica before the birth.
func (w *world) putAndRemove(a Action) {
	k, value := key(a.Row), w.value()
	s := w.session(a)
	s.queue <- func() {
		a.N = 1
		_ = s.write(a, store.Mutation{Key: k, Op: store.Put, Value: value}, false)
		a.Node = a.Peer
		_ = s.write(a, store.Mutation{Key: k, Op: store.Remove}, false)
	}
}

func (w *world) claim(a Action) {
	m := store.Mutation{Key: key(a.Row), Op: store.Put, If: store.IfAbsent, Value: w.value()}
	w.write(a, m, true)
}

func (w *world) edit(a Action) {
	m := store.Mutation{Key: key(a.Row), Op: store.Update, Fields: []store.FieldValue{{ID: fieldID, Value: w.value()}}}
	w.write(a, m, false)
}

func (w *world) remove(a Action) {
	w.write(a, store.Mutation{Key: key(a.Row), Op: store.Remove}, false)
}

// value returns a unique value.
func (w *world) value() []byte {
	w.values++
	return fmt.Append(nil, "value-", w.values)
}

func (w *world) write(a Action, m store.Mutation, serial bool) {
	s := w.session(a)
	s.queue <- func() { _ = s.write(a, m, serial) }
}

func (w *world) read(a Action)   { s := w.session(a); s.queue <- func() { s.read(a, store.One) } }
func (w *world) quorum(a Action) { s := w.session(a); s.queue <- func() { s.read(a, store.Quorum) } }

// call makes a call of a session on a node. It returns false if the node was down or went
// down meanwhile, since the client then has no reply.
func (s *session) call(a Action, request *store.Request, what string, do func(context.Context, *node.Node) error) (bool, error) {
	return s.callWithin(callTime, a, request, what, do)
}

func (s *session) callWithin(
	timeout time.Duration, a Action, request *store.Request, what string, do func(context.Context, *node.Node) error,
) (bool, error) {
	n, life := s.w.peer(a.Node).running()
	if n == nil {
		return false, nil
	}
	if err := request.Resume(s.token); s.token != "" && err != nil {
		s.w.trace.fail(SessionMonotonic, "%s: its token is refused: %v", s.name, err)
	}
	ctx, cancel := context.WithTimeout(store.WithRequest(context.Background(), request), timeout)
	defer cancel()
	hung := time.AfterFunc(timeout+hangTime, func() {
		s.w.trace.fail(Terminates, "%s: %s on %s has hung", s.name, what, n.ID())
	})
	defer hung.Stop()
	judgeCopies := s.w.expectCopies(request.Durability == store.Default)
	err := do(ctx, n)
	if life.Err() != nil {
		return false, nil
	}
	if copies, _ := request.Copies(); err == nil {
		judgeCopies(copies, fmt.Sprintf("%s: %s on %s", s.name, what, n.ID()))
	}
	s.token = request.Token()
	return true, err
}

// write returns the error of the reply, if there is one.
func (s *session) write(a Action, m store.Mutation, serial bool) error {
	l := s.w.ledger
	request := &store.Request{Durability: a.N}
	losses := l.now()
	var receipt store.Receipt
	replied, err := s.call(a, request, "a write", func(ctx context.Context, n *node.Node) (err error) {
		receipt, err = n.Store().Write(ctx, store.Write{Mutations: []store.Mutation{m}, Serial: serial, Independent: true})
		return err
	})
	seen := store.Seen{Partition: receipt.Partition, Dot: receipt.Dot}
	s.w.trace.event("  %s wrote %s: %v on %d copies, replied %v, error %v", s.name, m.Key.Sort, receipt.Dot, receipt.Copies, replied, err)
	stands := err == nil || errors.Is(err, store.ErrDurability) || errors.Is(err, store.ErrExists)
	if replied && stands && !receipt.Dot.IsZero() {
		s.acknowledged(m, seen, promise{receipt.Copies, losses})
	}
	return err
}

// acknowledged records what a reply has promised.
func (s *session) acknowledged(m store.Mutation, seen store.Seen, p promise) {
	l := s.w.ledger
	if !l.promised(seen, p) {
		s.w.trace.fail(RowsEqualModel, "%s was told of a write %v that nobody made", s.name, seen.Dot)
	}
	s.ownWrites = append(s.ownWrites, ownWrite{m.Key, seen})
}

// read reads a row as a request does, which leaves it in the node's cache.
func (s *session) read(a Action, consistency store.Consistency) {
	k := key(a.Row)
	request := &store.Request{Consistency: consistency, Brief: true}
	var row crdt.Row
	_, life := s.w.peer(a.Node).running()
	if life == nil {
		return
	}
	replied, err := s.call(a, request, "a read", func(ctx context.Context, _ *node.Node) error {
		found, err := life.rows.GetMany(ctx, idsOf(k))
		if err == nil {
			row = found[0]
		}
		return err
	})
	s.w.trace.event("  %s read %s: %s, replied %v, error %v", s.name, k.Sort, describe(row), replied, err)
	if !replied || err != nil {
		return
	}
	// Only a disk that was rolled back may serve less than all owners once had.
	if b := s.w.ledger.secured(k, row); b != nil && !s.w.ledger.hasLostDiskSinceCheck() {
		s.w.trace.fail(ReadsCaughtUp, "%s reads %s without birth %v, which all owners had", s.name, k.Sort, b.Dot)
	}
	for _, o := range s.ownWrites {
		if o.key == k && named(request.Needs(o.seen.Partition), o.seen.Dot) {
			s.compare(o, row)
		}
	}
}

// named reports whether the needs of a session include a write.
func named(needs []store.Need, d causal.Dot) bool {
	return slices.ContainsFunc(needs, func(n store.Need) bool {
		return n.Replica == d.Replica && n.First <= d.Seq && d.Seq <= n.Last
	})
}

// compare checks that a row read by a session reflects one of the session's own writes.
func (s *session) compare(o ownWrite, row crdt.Row) {
	wrote, sure := s.w.ledger.changed(o.seen, o.key)
	if !sure {
		return
	}
	wrong := func(what string, d causal.Dot) {
		s.w.trace.fail(SessionMonotonic, "%s reads %s as %s: its own write %v, %s %v", s.name, o.key.Sort, describe(row), o.seen.Dot, what, d)
	}
	for _, b := range wrote.Births {
		if ended, _ := s.w.ledger.ended(o.key, b.Dot); !ended && birth(row, b.Dot) == nil {
			wrong("is missing the birth", b.Dot)
		}
	}
	for _, d := range wrote.Removed {
		if birth(row, d) != nil {
			wrong("had ended the birth", d)
		}
	}
	for _, f := range wrote.Fields {
		if found := field(row, f.ID, f.Birth); birth(row, f.Birth) != nil && (found == nil || older(*found, f)) {
			wrong("is later than the field under birth", f.Birth)
		}
	}
}

// describe formats a row for the trace.
func describe(r crdt.Row) string {
	var parts []string
	for _, b := range r.Births {
		parts = append(parts, fmt.Sprintf("%v=%.12s", b.Dot, b.Value))
	}
	for _, f := range r.Fields {
		parts = append(parts, fmt.Sprintf("field %v=%s", f.Dot, f.Value))
	}
	if len(parts) == 0 {
		return "absent"
	}
	return fmt.Sprint(parts)
}
