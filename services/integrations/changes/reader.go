package changes

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/services/social"
	"grapevine/store"
)

const (
	// tickInterval is the interval at which a reader checks for better hosts.
	tickInterval = time.Second
	// retryTime is the delay before retrying a partition that could not be served, and avoidTime
	// the delay before retrying a node that failed.
	retryTime = 250 * time.Millisecond
	avoidTime = time.Second
	// resyncAfter is how long a reader waits for an owner that has all writes that the reader has
	// seen. It then requests a new snapshot, since the missing writes may be lost.
	resyncAfter = 10 * time.Second
)

// Reader is one reader of the feed. It polls one owner of each partition, with one request per
// node, and returns their changes. Only Close may be called concurrently with other methods.
type Reader struct {
	s       *Service
	filter  Filter
	cluster uint32
	cancel  context.CancelFunc
	running sync.WaitGroup
	out     chan batch
	group   *membership // nil if the reader is not in a group

	// Owned by the caller of Next.
	delivered position
	cursor    string // encoding of delivered, "" if not yet computed
	behind    int
	since     time.Time // when the reader fell behind
	marked    time.Time // when behind was last reported
	current   bool      // the last report said that the reader had caught up

	// Owned by run.
	states []partitionState // by partition
	hosts  map[string]*host
	polls  chan pollResult
}

// partitionState is the polling state of one partition.
type partitionState struct {
	mark    mark
	off     bool // another reader of the group follows it
	busy    bool
	behind  bool
	after   time.Time // earliest time of the next request
	lacking time.Time // since when no owner has had all writes that the reader has seen
	tries   int       // selects the next owner to try
}

// host is a node that the reader polls.
type host struct {
	cancel    context.CancelFunc // cancels the request in progress; nil if there is none
	logPos    logPosition
	remaining int
	avoid     time.Time
}

// pollResult is the outcome of a request.
type pollResult struct {
	node       string
	partitions []store.Partition
	answer     answer
	err        error
}

// batch holds the changes received from an owner.
type batch struct {
	changes    []wireChange
	partitions []store.Partition
	marks      position
	remaining  int // changes remaining after this batch, in all partitions
}

func (s *Service) newReader(from position, f Filter, group string) *Reader {
	r := &Reader{
		s: s, filter: f, cluster: clusterOf(s.cfg.Nodes.Cluster()), out: make(chan batch, 1),
		delivered: slices.Clone(from), behind: 1,
		states: make([]partitionState, len(from)), hosts: map[string]*host{}, polls: make(chan pollResult),
	}
	for i, m := range from {
		r.states[i] = partitionState{mark: m, behind: true}
	}
	if group != "" {
		r.group = &membership{group: group, name: rand.Text(), from: from}
		for i := range r.states {
			r.states[i] = partitionState{off: true}
			r.delivered[i] = mark{none: true}
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.cancel = cancel
	r.running.Go(func() { r.run(ctx) })
	return r
}

// Next returns the next changes, and waits until there are any. It fails with ErrDraining when
// the node stops, and with ctx's error if ctx ends first; Next may then be called again.
func (r *Reader) Next(ctx context.Context) ([]social.Change, error) {
	for {
		select {
		case b := <-r.out:
			if changes := r.deliver(b); len(changes) > 0 {
				return changes, nil
			}
		case <-r.s.drained:
			return nil, ErrDraining
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// deliver converts a batch to changes. Only the last change has a new cursor, so resuming from an
// earlier one repeats the rest of the batch.
func (r *Reader) deliver(b batch) []social.Change {
	before := r.Cursor()
	for i, p := range b.partitions {
		r.delivered[p] = b.marks[i]
	}
	if len(b.partitions) > 0 {
		r.cursor = ""
	}
	changes := make([]social.Change, 0, len(b.changes)+1)
	r.s.metrics.delivered.Add(float64(len(b.changes)))
	for _, c := range b.changes {
		if c.Op == social.OpReset {
			r.s.metrics.resync.Inc()
		}
		changes = append(changes, social.Change{Cursor: before, Op: c.Op, Type: c.Type, ID: c.ID, Object: c.Object})
	}
	if n := len(changes); n > 0 {
		changes[n-1].Cursor = r.Cursor()
	}
	if r.updateLag(b.remaining) {
		changes = append(changes, r.Mark())
	}
	return changes
}

// updateLag records how far behind the reader is, and reports whether to send a mark: once when the
// reader catches up, and every second while it is behind.
func (r *Reader) updateLag(behind int) bool {
	now := r.s.cfg.Now()
	if r.behind == 0 && behind > 0 {
		r.since = now
	}
	r.behind = behind
	if behind == 0 {
		news := !r.current
		r.current = true
		return news
	}
	if now.Sub(r.since) < tickInterval || now.Sub(r.marked) < tickInterval {
		return false
	}
	r.current = false
	return true
}

// Mark returns a mark with the current cursor and how far behind the reader is.
func (r *Reader) Mark() social.Change {
	r.marked = r.s.cfg.Now()
	object, err := social.JSON(social.Mark{Behind: r.behind})
	if err != nil {
		panic(err) // encoding a number cannot fail
	}
	return social.Change{Cursor: r.Cursor(), Op: social.OpMark, Object: object}
}

// Cursor returns the position after everything that Next has returned. It is briefly "" for a
// reader that started without a cursor.
func (r *Reader) Cursor() string {
	if r.cursor == "" && !slices.ContainsFunc(r.delivered, func(m mark) bool { return m.now }) {
		r.cursor = r.delivered.cursor(r.cluster, r.s.cfg.Nodes.IsMember)
	}
	return r.cursor
}

// Close ends the reader.
func (r *Reader) Close() {
	r.cancel()
	r.running.Wait()
	if r.group != nil {
		r.s.announce(hello{Group: r.group.group, Reader: r.group.name, Left: true})
	}
	r.s.closed()
}

// run polls for changes until ctx ends.
func (r *Reader) run(ctx context.Context) {
	var polling sync.WaitGroup
	defer polling.Wait()
	tick := time.NewTicker(tickInterval)
	defer tick.Stop()
	for {
		if r.group != nil && !r.send(ctx, r.rebalance(ctx)) {
			return
		}
		var again <-chan time.Time
		if wait := r.startPolls(ctx, &polling); wait > 0 {
			again = time.After(wait)
		}
		select {
		case <-ctx.Done():
			return
		case <-again:
		case <-tick.C:
			r.cancelStalePolls()
		case p := <-r.polls:
			b, err := r.handleResult(p)
			if err != nil && ctx.Err() == nil {
				r.s.cfg.Logger.Debug("could not get changes from a node; will retry its partitions", "node", p.node, "error", err)
			}
			if !r.send(ctx, b) {
				return
			}
		}
	}
}

// send passes a batch to Next, unless it is nil. It returns false if ctx ends before Next receives
// it.
func (r *Reader) send(ctx context.Context, b *batch) bool {
	if b == nil {
		return true
	}
	tick := time.NewTicker(tickInterval)
	defer tick.Stop()
	for {
		select {
		case r.out <- *b:
			return true
		case <-tick.C:
			if r.group != nil { // a slow reader stays in its group
				r.sendHello()
			}
		case <-ctx.Done():
			return false
		}
	}
}

// startPolls sends a request to each node that hosts partitions with no request in progress. It
// returns the time until a delayed partition is due, or 0 if there is none.
func (r *Reader) startPolls(ctx context.Context, polling *sync.WaitGroup) (wait time.Duration) {
	now := r.s.cfg.Now()
	wanted := map[string][]store.Partition{}
	later := func(at time.Time) {
		if d := max(at.Sub(now), time.Millisecond); wait == 0 || d < wait {
			wait = d
		}
	}
	for i := range r.states {
		a := &r.states[i]
		if a.busy || a.off {
			continue
		}
		if a.after.After(now) {
			later(a.after)
			continue
		}
		node, h := r.hostOf(store.Partition(i), now)
		switch {
		case h == nil:
			a.after = now.Add(retryTime)
			later(a.after)
		case h.avoid.After(now):
			later(h.avoid)
		default:
			wanted[node] = append(wanted[node], store.Partition(i))
		}
	}
	for node, partitions := range wanted {
		h := r.hosts[node]
		if h.cancel != nil { // restart the request so that it covers all of them
			h.cancel()
			continue
		}
		r.poll(ctx, polling, node, h, partitions)
	}
	return wait
}

// hostOf returns the node to ask for a partition, nil if there is none.
func (r *Reader) hostOf(p store.Partition, now time.Time) (string, *host) {
	var first *host
	node := ""
	hosts := r.s.cfg.Nodes.Hosts(p)
	for i := range hosts {
		name := hosts[(i+r.states[p].tries)%len(hosts)]
		h := r.hosts[name]
		if h == nil {
			h = &host{}
			r.hosts[name] = h
		}
		if first == nil || first.avoid.After(now) && !h.avoid.After(now) {
			first, node = h, name
		}
	}
	return node, first
}

func (r *Reader) poll(ctx context.Context, polling *sync.WaitGroup, node string, h *host, partitions []store.Partition) {
	q := request{Partitions: partitions, Filter: r.filter, LogPosition: h.logPos, Wait: true}
	marks := make(position, len(partitions))
	for i, p := range partitions {
		a := &r.states[p]
		a.busy, marks[i] = true, a.mark
		q.Wait = q.Wait && !a.behind // otherwise the host must report at once whether there is more
	}
	q.Marks = marks.append(nil)
	one, cancel := context.WithCancel(ctx)
	h.cancel = cancel
	polling.Go(func() {
		p := pollResult{node: node, partitions: partitions}
		if p.answer, p.err = r.s.askNode(one, node, q); p.err == nil && q.Filter.Public {
			p.answer.Changes, p.err = r.s.conceal(ctx, p.answer.Changes)
		}
		if p.err != nil && one.Err() != nil {
			p.err = context.Canceled
		}
		select {
		case r.polls <- p:
		case <-ctx.Done():
			cancel()
		}
	})
}

// askNode asks a node, which may be this one.
func (s *Service) askNode(ctx context.Context, node string, q request) (a answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, pollTime+askTime)
	defer cancel()
	if node == "" {
		return s.answer(ctx, q)
	}
	encoded, err := cbor.Marshal(q)
	if err != nil {
		return a, err
	}
	reply, err := s.cfg.Nodes.Ask(ctx, node, encoded)
	if err == nil {
		err = bounded.Unmarshal(reply, &a)
	}
	return a, err
}

// cancelStalePolls cancels requests to nodes that are no longer hosts.
func (r *Reader) cancelStalePolls() {
	good := map[string]bool{}
	for i := range r.states {
		for _, node := range r.s.cfg.Nodes.Hosts(store.Partition(i)) {
			good[node] = true
		}
	}
	for node, h := range r.hosts {
		if h.cancel != nil && !good[node] {
			h.cancel()
		}
	}
}

// handleResult records a node's answer and returns it as a batch, or nil if there is none.
func (r *Reader) handleResult(p pollResult) (*batch, error) {
	h, now := r.hosts[p.node], r.s.cfg.Now()
	h.cancel()
	h.cancel = nil
	for _, id := range p.partitions {
		r.states[id].busy = false
	}
	if errors.Is(p.err, context.Canceled) {
		return nil, nil // cancelled in order to add partitions
	}
	marks, err := p.answer.marks()
	if err = errors.Join(p.err, err); err != nil {
		h.avoid, h.logPos, h.remaining = now.Add(avoidTime), logPosition{}, 0
		return nil, err
	}
	h.logPos, h.remaining = p.answer.LogPosition, p.answer.Remaining
	for _, id := range p.partitions {
		a := &r.states[id]
		a.behind = p.answer.Remaining > 0
		switch {
		case slices.Contains(p.answer.Unserved, id):
			a.after, a.behind = now.Add(retryTime), true
			a.tries++
		case slices.Contains(p.answer.Lacking, id):
			a.after, a.behind = now.Add(retryTime), true
			a.tries++
			if a.lacking.IsZero() {
				a.lacking = now
			}
			if now.Sub(a.lacking) > resyncAfter {
				a.mark.resync = true
			}
		default:
			a.lacking = time.Time{}
		}
	}
	b := &batch{changes: p.answer.Changes}
	for i, id := range p.answer.Partitions {
		if a := &r.states[id]; !a.off {
			a.mark = marks[i]
			b.partitions, b.marks = append(b.partitions, id), append(b.marks, marks[i])
		}
	}
	b.remaining = r.remaining()
	return b, nil
}

// remaining estimates the number of changes still to come. It returns 0 only if the reader has
// caught up.
func (r *Reader) remaining() (n int) {
	if !slices.ContainsFunc(r.states, func(a partitionState) bool { return a.behind && !a.off }) {
		return 0
	}
	for _, h := range r.hosts {
		n += h.remaining
	}
	return max(n, 1)
}

// marks returns the marks of an answer.
func (a answer) marks() (position, error) {
	marks, err := parsePosition(a.Marks)
	if err != nil || len(marks) != len(a.Partitions) {
		return nil, fmt.Errorf("changes: malformed marks in an answer")
	}
	return marks, nil
}
