package fanout

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"grapevine/store"
)

// Limits of one write.
const (
	writeMutations = 500
	writeBytes     = store.MaxWrite / 2 // by estimate
	mutationBytes  = 64                 // overhead of a mutation beyond its key and value
)

// outbox writes mutations, one write at a time for each partition. What is sent while a
// write waits for its copies goes into the next one. Mutations of one row therefore take
// effect in the order in which they were sent.
type outbox struct {
	rows        store.Rows
	partitionOf func(store.Slot) store.Partition
	metrics     *metrics
	slots       chan struct{} // one per concurrent write
	drains      sync.WaitGroup

	mu      sync.Mutex
	targets map[store.Partition][]*parcel // partitions with a running drain
}

// parcel holds mutations of one partition that were sent together. They belong to the sender, who
// waits for the result.
type parcel struct {
	mutations []addressed
	bytes     int
	result    chan<- error
}

type addressed struct {
	*store.Mutation
	to store.Partition
}

func newOutbox(cfg Config, m *metrics) *outbox {
	return &outbox{
		rows: cfg.Rows, partitionOf: cfg.PartitionOf, metrics: m,
		slots:   make(chan struct{}, cfg.InFlight),
		targets: map[store.Partition][]*parcel{},
	}
}

// send writes mutations and returns when all have their durable copies, or an error if
// some may not.
func (o *outbox) send(ctx context.Context, ms []store.Mutation) error {
	if len(ms) == 0 {
		return nil
	}
	parcels := o.split(ms)
	results := make(chan error, len(parcels)) // buffered, so that no sender blocks
	o.mu.Lock()
	for i := range parcels {
		parcels[i].result = results
		p := parcels[i].mutations[0].to
		queue, draining := o.targets[p]
		o.targets[p] = append(queue, &parcels[i])
		if !draining {
			o.drains.Go(func() { o.drain(ctx, p) })
		}
	}
	o.mu.Unlock()
	var failed error
	for range parcels {
		if err := <-results; err != nil {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

// wait returns when no write is in progress.
func (o *outbox) wait() { o.drains.Wait() }

// split groups mutations by partition into parcels that fit a write.
func (o *outbox) split(ms []store.Mutation) []parcel {
	order := make([]uint64, len(ms))
	for i := range ms {
		order[i] = uint64(o.partitionOf(ms[i].Key.Slot))<<32 | uint64(i)
	}
	slices.Sort(order)
	all := make([]addressed, len(ms))
	var parcels []parcel
	var last *parcel
	for i, place := range order {
		m := addressed{&ms[uint32(place)], store.Partition(place >> 32)}
		size := len(m.Key.Sort) + len(m.Value) + mutationBytes
		if last == nil || m.to != all[i-1].to || len(last.mutations) == writeMutations || last.bytes+size > writeBytes {
			parcels = append(parcels, parcel{mutations: all[i:i]})
			last = &parcels[len(parcels)-1]
		}
		last.mutations = append(last.mutations, m) // within all
		last.bytes += size
	}
	return parcels
}

// drain writes a partition's parcels until there are none.
func (o *outbox) drain(ctx context.Context, p store.Partition) {
	for {
		o.slots <- struct{}{}
		parcels := o.take(p)
		o.write(ctx, parcels)
		<-o.slots
		if len(parcels) == 0 {
			return
		}
	}
}

// take returns the next parcels of a partition that fit into one write. It returns none,
// and the partition's goroutine ends, if the queue is empty.
func (o *outbox) take(p store.Partition) []*parcel {
	o.mu.Lock()
	defer o.mu.Unlock()
	queue := o.targets[p]
	if len(queue) == 0 {
		delete(o.targets, p)
		return nil
	}
	var n, mutations, bytes int
	for n < len(queue) {
		mutations += len(queue[n].mutations)
		bytes += queue[n].bytes
		if n > 0 && (mutations > writeMutations || bytes > writeBytes) {
			break
		}
		n++
	}
	o.targets[p] = queue[n:]
	return queue[:n:n]
}

// write writes parcels together. If that can never succeed, it writes each by itself.
func (o *outbox) write(ctx context.Context, parcels []*parcel) {
	if len(parcels) == 0 {
		return
	}
	ms := merge(parcels)
	_, err := o.rows.Write(ctx, store.Write{Mutations: ms})
	if err != nil && permanent(err) && len(parcels) > 1 {
		for i := range parcels {
			o.write(ctx, parcels[i:i+1])
		}
		return
	}
	if err == nil {
		o.metrics.writes.Inc()
		o.metrics.mutations.Add(float64(len(ms)))
	}
	for _, p := range parcels {
		p.result <- err
	}
}

// merge returns the mutations of parcels, with only the last one for each row. They are in the
// order of their keys, in which the owners store them fastest.
func merge(parcels []*parcel) []store.Mutation {
	all := parcels[0].mutations
	if len(parcels) > 1 {
		n := 0
		for _, p := range parcels {
			n += len(p.mutations)
		}
		all = make([]addressed, 0, n)
		for _, p := range parcels {
			all = append(all, p.mutations...)
		}
	}
	gatherKeys(all)
	slices.SortStableFunc(all, func(a, b addressed) int { return a.Key.Compare(b.Key) })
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

// gatherKeys moves keys, which lie all over memory, next to one another. The processor fetches many
// of them at once for that. Sorting and storing them would wait for each, again and again.
func gatherKeys(all []addressed) {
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
