package fanout

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/services/fanout/rules"
	"grapevine/store"
)

// Limits of one write.
const (
	writeMutations = 500
	writeBytes     = store.MaxWrite / 2 // estimated
	mutationBytes  = 64                 // overhead of a mutation beyond its key and value
)

// A busy worker sends its writes and lookups once per gatherTime. An idle one sends the first
// gatherBurst immediately.
const gatherTime, gatherBurst = 50 * time.Millisecond, 8

func newGatherPace(cfg Config) *rate.Limiter {
	if !cfg.Gather {
		return rate.NewLimiter(rate.Inf, 0)
	}
	return rate.NewLimiter(rate.Every(gatherTime), gatherBurst)
}

// outbox writes the mutations of all lanes in rounds. A round has one write for each partition, and
// costs one request for each node that coordinates some of them. A partition whose last write is
// not acknowledged yet waits for a later round, so mutations of one row take effect in the order in
// which they were sent.
type outbox struct {
	rows        store.Rows
	partitionOf func(store.Slot) store.Partition
	metrics     *metrics
	pace        *rate.Limiter // limits the rate of rounds
	hurry       chan struct{} // ends the wait for the next round
	rounds      sync.WaitGroup

	mu      sync.Mutex
	targets map[store.Partition][]*batch // partitions that are ready or being written
	ready   []store.Partition            // partitions for the next round, which has been started if this is not empty
}

// batch holds mutations of one partition that were sent together. The sender owns them, and waits
// for the result.
type batch struct {
	mutations []routedMutation
	bytes     int
	urgent    bool
	alone     bool // write separately: it was part of a write that failed permanently
	result    chan<- error
}

type routedMutation struct {
	*store.Mutation
	to store.Partition
}

func newOutbox(cfg Config, m *metrics) *outbox {
	return &outbox{
		rows: cfg.Rows, partitionOf: cfg.PartitionOf, metrics: m,
		pace: newGatherPace(cfg), hurry: make(chan struct{}, 1),
		targets: map[store.Partition][]*batch{},
	}
}

// send writes mutations and returns when all are durable, or an error if some may not be. Urgent
// mutations do not wait to be combined with others.
func (o *outbox) send(ctx context.Context, ms []store.Mutation, urgent bool) error {
	if len(ms) == 0 {
		return nil
	}
	batches := o.split(ms)
	results := make(chan error, len(batches)) // buffered, so that no sender blocks
	o.mu.Lock()
	for i := range batches {
		batches[i].result, batches[i].urgent = results, urgent
		p := batches[i].mutations[0].to
		queue, listed := o.targets[p]
		if o.targets[p] = append(queue, &batches[i]); !listed {
			o.schedule(ctx, p)
		}
	}
	o.mu.Unlock()
	var failed error
	for range batches {
		if err := <-results; err != nil {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// wait returns when no write is in progress.
func (o *outbox) wait() { o.rounds.Wait() }

// split groups mutations by partition into batches that each fit in one write.
func (o *outbox) split(ms []store.Mutation) []batch {
	order := make([]uint64, len(ms))
	for i := range ms {
		order[i] = uint64(o.partitionOf(ms[i].Key.Slot))<<32 | uint64(i)
	}
	slices.Sort(order)
	all := make([]routedMutation, len(ms))
	var batches []batch
	var last *batch
	for i, place := range order {
		m := routedMutation{&ms[uint32(place)], store.Partition(place >> 32)}
		size := len(m.Key.Sort) + len(m.Value) + mutationBytes
		if last == nil || m.to != all[i-1].to || len(last.mutations) == writeMutations || last.bytes+size > writeBytes {
			batches = append(batches, batch{mutations: all[i:i]})
			last = &batches[len(batches)-1]
		}
		last.mutations = append(last.mutations, m) // stays within the backing array of all
		last.bytes += size
	}
	return batches
}

// schedule adds a partition to the next round. The caller holds o.mu.
func (o *outbox) schedule(ctx context.Context, p store.Partition) {
	if o.ready = append(o.ready, p); len(o.ready) == 1 {
		o.rounds.Go(func() { o.round(ctx) })
	}
	if slices.ContainsFunc(o.targets[p], func(p *batch) bool { return p.urgent }) {
		select {
		case o.hurry <- struct{}{}:
		default:
		}
	}
}

// round waits for its turn, and writes the partitions that are ready by then.
func (o *outbox) round(ctx context.Context) {
	urgent := false
	if turn := o.pace.Reserve(); turn.Delay() > 0 {
		select {
		case <-time.After(turn.Delay()):
		case <-o.hurry:
			turn.Cancel()
			urgent = true
		case <-ctx.Done():
		}
	}
	taken, hurried := o.take()
	writes := make([]store.Write, len(taken))
	for i, batches := range taken {
		writes[i].Mutations = merge(batches)
	}
	o.rows.WriteMany(ctx, writes, urgent || hurried, func(i int, err error) {
		if err == nil {
			o.metrics.writes.Inc()
			o.metrics.mutations.Add(float64(len(writes[i].Mutations)))
		}
		o.finish(ctx, taken[i], err)
	})
}

// take returns, for each ready partition, the next batches that fit in one write. It also reports
// whether an urgent batch has arrived meanwhile.
func (o *outbox) take() (taken [][]*batch, urgent bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.ready {
		queue := o.targets[p]
		n, mutations, bytes := 1, len(queue[0].mutations), queue[0].bytes
		for ; n < len(queue) && !queue[0].alone; n++ {
			mutations, bytes = mutations+len(queue[n].mutations), bytes+queue[n].bytes
			if mutations > writeMutations || bytes > writeBytes {
				break
			}
		}
		taken, o.targets[p] = append(taken, queue[:n:n]), queue[n:]
	}
	o.ready = o.ready[:0]
	select {
	case <-o.hurry:
		urgent = true
	default:
	}
	return taken, urgent
}

// finish reports the result of a write to its senders. If a write of several batches failed
// permanently, it queues them again to be written one by one.
func (o *outbox) finish(ctx context.Context, batches []*batch, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	p := batches[0].mutations[0].to
	if rules.Permanent(err) && len(batches) > 1 {
		for _, one := range batches {
			one.alone = true
		}
		o.targets[p] = append(batches, o.targets[p]...)
	} else {
		for _, one := range batches {
			one.result <- err
		}
	}
	if len(o.targets[p]) == 0 {
		delete(o.targets, p)
		return
	}
	o.schedule(ctx, p)
}

// merge returns the mutations of the batches, keeping only the last one for each row. They are
// sorted by key, the order in which owners store them fastest.
func merge(batches []*batch) []store.Mutation {
	all := batches[0].mutations
	if len(batches) > 1 {
		n := 0
		for _, p := range batches {
			n += len(p.mutations)
		}
		all = make([]routedMutation, 0, n)
		for _, p := range batches {
			all = append(all, p.mutations...)
		}
	}
	packKeys(all)
	slices.SortStableFunc(all, func(a, b routedMutation) int { return a.Key.Compare(b.Key) })
	ms := make([]store.Mutation, 0, len(all))
	for _, m := range all {
		switch last := len(ms) - 1; {
		case last < 0 || ms[last].Key != m.Key:
			ms = append(ms, *m.Mutation)
		case ms[last].Op != store.Put || m.Ends == nil: // else m ends only births from before the put
			ms[last] = *m.Mutation
		}
	}
	return ms
}

// packKeys copies the keys, which are scattered in memory, into one contiguous buffer. The CPU can
// fetch many keys in parallel while copying, whereas sorting and storing them would repeatedly
// stall on cache misses.
func packKeys(all []routedMutation) {
	size := 0
	for _, m := range all {
		size += len(m.Key.Sort)
	}
	var sorts strings.Builder
	sorts.Grow(size)
	for _, m := range all {
		at := sorts.Len()
		sorts.WriteString(m.Key.Sort)
		m.Key.Sort = sorts.String()[at:]
	}
}
