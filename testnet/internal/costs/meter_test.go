package costs_test

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/replica"
)

// work is what all nodes together have done.
type work struct {
	messages               map[string]int // by protocol, without gossip
	listeners              int            // pairs of a node that has gossiped and one that has heard it
	commits, read, written int
	changed                int // rows, without their copies and index entries
}

// meter counts the work of a cluster, at its network and its engines. It also keeps background work from
// overlapping with a request.
type meter struct {
	t             *testing.T
	net           *simnet.Network
	commits, read atomic.Int64
	written       sync.Map // of writtenRow
	changed       sync.Map // of store.Key
	counting      atomic.Bool
	held          atomic.Pointer[chan struct{}] // while derived work must wait for it to be closed
}

type writtenRow struct {
	node p2p.NodeID
	key  string
}

// attach connects the meter to a node that is about to start.
func (m *meter) attach(deps *node.Deps) {
	self := deps.Transport.Self()
	deps.Engine = meteredEngine{deps.Engine, m, self}
	deps.Transport = meteredTransport{deps.Transport, m}
	deps.Router = meteredRouter{deps.Router, m, self}
	deps.Coordinated = func(_ store.Partition, _ causal.Dot, rows []store.Entry) {
		for _, row := range rows {
			m.changed.Store(row.Key, nil)
		}
	}
}

// take returns the work since the last call.
func (m *meter) take() work {
	w := work{messages: map[string]int{}, commits: int(m.commits.Swap(0)), read: int(m.read.Swap(0))}
	w.written, w.changed = drain(&m.written), drain(&m.changed)
	for flow, volume := range m.net.Traffic() {
		if p2p.IsFloodTopic(flow.Protocol) {
			w.listeners++
		} else {
			w.messages[shortName(flow.Protocol)] += int(volume.Messages)
		}
	}
	m.net.ResetTraffic()
	return w
}

// drain empties a set, and returns the size that it had.
func drain(set *sync.Map) (size int) {
	for range set.Range {
		size++
	}
	set.Clear()
	return size
}

// shortName returns the name of a protocol without its package and its version.
func shortName(protocol string) string {
	name := strings.TrimRight(p2p.PlainName(protocol), "/0123456789")
	return name[strings.LastIndex(name, "/")+1:]
}

// holdDerivedWork stops the readers of the change log at their next read, until release is called.
func (m *meter) holdDerivedWork() (release func()) {
	held := make(chan struct{})
	m.held.Store(&held)
	return func() {
		m.held.Store(nil)
		close(held)
	}
}

// awaitRelease comes before every read. Engines and routers get no context, so only the stack tells who is reading.
func (m *meter) awaitRelease() {
	readsTheLog := func(function string) bool {
		return strings.HasPrefix(function, "grapevine/services/fanout.") ||
			strings.HasPrefix(function, "grapevine/services/platform/logtail.")
	}
	held := m.held.Load()
	if held == nil || !slices.ContainsFunc(callers(), readsTheLog) {
		return
	}
	select {
	case <-*held:
	case <-time.After(time.Minute):
		m.t.Error("the request waits for derived work, so the two cannot be counted apart")
	}
}

// callers returns the functions on the stack, innermost first.
func callers() (functions []string) {
	var stack [128]uintptr
	frames := runtime.CallersFrames(stack[:runtime.Callers(2, stack[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		functions = append(functions, frame.Function)
	}
	return functions
}

// explain logs an event for -explain, with the nearest callers above the store.
func (m *meter) explain(at p2p.NodeID, event ...any) {
	if !*explain || !m.counting.Load() {
		return
	}
	var above []string
	for _, f := range callers() {
		isAbove := strings.HasPrefix(f, "grapevine/services/") || strings.HasPrefix(f, "grapevine/node/front/")
		if isAbove && len(above) < 6 {
			above = append(above, f[strings.LastIndex(f, "/")+1:])
		}
	}
	line := fmt.Sprintln(append([]any{time.Now().Format("05.000000"), at}, event...)...)
	fmt.Fprintln(m.t.Output(), strings.TrimSpace(line), strings.Join(above, " < "))
}

// isRow reports whether a key of the engine is that of a row or an index entry, as opposed to the logs
// and the state of replication. See store/replica/keyspace.go.
func isRow(key []byte) bool { return len(key) > 0 && strings.IndexByte("dxij", key[0]) >= 0 }

// familyOf returns the family in a row's key or prefix, or an empty one if it is too short.
func familyOf(key []byte) *schema.Kind {
	at := 3
	if key[0] == 'i' || key[0] == 'j' {
		at = 1
	}
	if len(key) <= at {
		return new(schema.Kind)
	}
	return schema.KindOf(store.Family(key[at]))
}

type meteredEngine struct {
	store.Engine
	meter *meter
	node  p2p.NodeID
}

func (e meteredEngine) Commit(ctx context.Context, b *store.Batch) error {
	var families []string
	for _, op := range b.Ops {
		if isRow(op.Key) {
			families = append(families, familyOf(op.Key).Name)
			e.meter.written.Store(writtenRow{e.node, string(op.Key)}, nil)
		}
	}
	if len(families) > 0 {
		e.meter.commits.Add(1)
		e.meter.explain(e.node, "commit", strings.Join(families, ", "))
	}
	return e.Engine.Commit(ctx, b)
}

func (e meteredEngine) View(fn func(store.Snapshot) error) error {
	e.meter.awaitRelease()
	return e.Engine.View(func(s store.Snapshot) error { return fn(meteredSnapshot{s, e.meter, e.node}) })
}

type meteredSnapshot struct {
	store.Snapshot
	meter *meter
	node  p2p.NodeID
}

func (s meteredSnapshot) Get(key []byte) ([]byte, bool, error) {
	if isRow(key) {
		s.meter.read.Add(1)
		s.meter.explain(s.node, "get", familyOf(key).Name)
	}
	return s.Snapshot.Get(key)
}

// Scan counts the seek as one row. Idempotency keys are left out, because a random few writes scan them.
func (s meteredSnapshot) Scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	if !isRow(prefix) || familyOf(prefix) == schema.KindOf(schema.FamilyIdempotency) {
		return s.Snapshot.Scan(prefix, from, reverse, fn)
	}
	var rows int64
	err := s.Snapshot.Scan(prefix, from, reverse, func(key, value []byte) bool {
		rows++
		return fn(key, value)
	})
	s.meter.read.Add(1 + rows)
	s.meter.explain(s.node, "scan", familyOf(prefix).Name, "finds", rows)
	return err
}

type meteredTransport struct {
	p2p.Transport
	meter *meter
}

// Call refuses the rounds of anti-entropy, whose times are random. It lets the one-way messages of the same
// instant go first, or the scheduler would decide whether a flush arrives before its write.
func (t meteredTransport) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	if shortName(protocol) == "sync" && t.meter.counting.Load() {
		return nil, &p2p.RemoteError{Code: "internal", Message: "costs are being counted"}
	}
	if to != t.Self() {
		t.meter.explain(t.Self(), "call", shortName(protocol), to)
		time.Sleep(10 * time.Nanosecond)
	}
	return t.Transport.Call(ctx, to, protocol, request)
}

type meteredRouter struct {
	replica.Router
	meter *meter
	node  p2p.NodeID
}

// Order comes before every read from another node.
func (r meteredRouter) Order(op replica.Op, candidates []replica.Candidate) []p2p.NodeID {
	r.meter.awaitRelease()
	r.meter.explain(r.node, "route")
	return r.Router.Order(op, candidates)
}

// fixedRouter prefers this node, and then those that follow it by name. It never hedges, and like the
// router of a busy node, it has just heard from every peer.
type fixedRouter struct{ self p2p.NodeID }

func (r fixedRouter) Order(_ replica.Op, candidates []replica.Candidate) (order []p2p.NodeID) {
	for _, c := range candidates {
		order = append(order, c.Node)
	}
	slices.Sort(order)
	first, _ := slices.BinarySearch(order, r.self)
	return slices.Concat(order[first:], order[:first])
}

func (fixedRouter) Begin(replica.Op, p2p.NodeID) func(replica.Outcome) {
	return func(replica.Outcome) {}
}

func (fixedRouter) WritesHere() bool                    { return true }
func (fixedRouter) Heard(p2p.NodeID) bool               { return true }
func (fixedRouter) Ejected(replica.Op, p2p.NodeID) bool { return false }
func (fixedRouter) Stalled(p2p.NodeID) bool             { return false }
func (fixedRouter) HedgeAfter(replica.Op) time.Duration { return time.Hour }
func (fixedRouter) Again() bool                         { return true }
