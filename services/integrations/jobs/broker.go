package jobs

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// BrokerConfig holds the dependencies of a Broker. All fields up to Queues are required.
type BrokerConfig struct {
	Log  store.ChangeLog
	Rows store.Rows
	// Leads reports whether this node is the partition's first healthy owner and has caught up
	// with it.
	Leads func(store.Partition) bool
	// Partitions is the number of partitions.
	Partitions func() int
	// PartitionOf returns the partition of a slot.
	PartitionOf func(store.Slot) store.Partition
	// Queues returns up to limit queue rows after a sort key, from this node's copies of the given
	// partitions.
	Queues func(wanted []store.Partition, after string, limit int) ([]store.Entry, error)
	// Steady reports whether all nodes have been reachable for a while. Nil means always.
	Steady func() bool

	Now     func() time.Time      // nil means time.Now
	Logger  *slog.Logger          // nil means none
	Metrics prometheus.Registerer // nil means none
	// Outcome, if not nil, shows whether following the log works.
	Outcome *logtail.Outcome
}

const (
	// consumer is the name of the Broker's cursor in the change log.
	consumer = "jobs"
	// readChunk is the maximum number of changes or rows read at once.
	readChunk = 512
)

// Broker leases the jobs of the partitions that this node leads to workers. Its in-memory state is
// an index of rows, kept up to date from the change log.
type Broker struct {
	cfg     BrokerConfig
	moves   moves
	metrics *metrics
	work    sync.WaitGroup // running tasks and sweeps, which Run waits for
	wakeups chan struct{}  // wakes the loop
	log     *logtail.Reader
	swept   time.Time

	mu         sync.Mutex
	followed   uint64                    // the last change that was processed
	parts      map[store.Partition]bool  // partitions that this node leads
	queues     map[store.Key]*queue      // queues that are paused or have jobs or workers, by row key
	awaited    map[*queue]bool           // queues with waiting workers; true if rows must be read
	inFlight   map[store.Key]bool        // places whose job is being leased; true if they must be reread afterwards
	recheck    []store.Key               // rows to reread
	leases     timers                    // the places of leased jobs
	schedules  timers                    // by their next time
	unverified timers                    // queues that have jobs, but may have been deleted
	early      timers                    // waiting places that have arrived before their job
	duplicates timers                    // jobs that were added twice
	builtin    map[string]*builtinQueues // the built-in queues, by name
	tasks      int                       // timer rows being handled
}

// NewBroker returns a Broker, which does nothing before Run.
func NewBroker(cfg BrokerConfig) *Broker {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	b := &Broker{
		cfg: cfg, moves: moves{cfg.Rows}, wakeups: make(chan struct{}, 1), swept: cfg.Now(),
		parts: map[store.Partition]bool{}, queues: map[store.Key]*queue{}, awaited: map[*queue]bool{}, inFlight: map[store.Key]bool{},
		leases: newTimers(), schedules: newTimers(), unverified: newTimers(), duplicates: newTimers(), builtin: map[string]*builtinQueues{},
		early: newTimers(),
	}
	b.metrics = newMetrics(cfg.Metrics, b)
	b.log = logtail.New(logtail.Config{
		Log: cfg.Log, Consumer: consumer, Name: "the job broker", Logger: cfg.Logger, Outcome: cfg.Outcome,
		Families: []store.Family{schema.FamilyJobPlace, schema.FamilySchedule, schema.FamilyQueue},
		Chunk:    readChunk, Take: b.follow, Periodic: b.syncLeadership, Due: b.due, Wake: b.wakeups,
	})
	return b
}

// Run serves leases until ctx ends.
func (b *Broker) Run(ctx context.Context) {
	defer b.work.Wait()
	defer b.dropAll()
	b.log.Run(ctx)
}

// dropAll makes the waiting workers retry on another node.
func (b *Broker) dropAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for p := range b.parts {
		b.drop(p)
	}
}

// wakeLoop makes the loop call due.
func (b *Broker) wakeLoop() {
	select {
	case b.wakeups <- struct{}{}:
	default:
	}
}

// queue returns a queue, creating it if needed. The caller holds b.mu.
func (b *Broker) queue(user, name string) *queue {
	k := schema.Queue(user, name)
	q := b.queues[k]
	if q == nil {
		q = &queue{user: user, name: name, partition: b.cfg.PartitionOf(k.Slot)}
		b.queues[k] = q
	}
	return q
}

// changed is called after each change to a queue. It drops the queue from memory if it is idle. The
// caller holds b.mu.
func (b *Broker) changed(q *queue) {
	if isBuiltin(q.name) {
		b.builtinQueues(q.name).note(q, b.cfg.Now())
		if len(q.low()) > 0 {
			b.awaited[q] = true // deliveries are leased without take, which would request the next rows
		}
	}
	k := schema.Queue(q.user, q.name)
	if len(q.levels) == 0 && len(q.workers) == 0 && q.leased+q.granting == 0 && !q.paused && b.queues[k] == q {
		delete(b.queues, k)
		delete(b.awaited, q)
	}
}

// follow processes the changes of queues, places and schedules.
func (b *Broker) follow(ctx context.Context, changes []store.Change) error {
	b.findDuplicates(ctx, changes)
	var rows []store.Key
	queues := map[store.Key][]causal.Dot{}
	b.mu.Lock()
	for _, c := range changes {
		if !b.parts[c.Partition] {
			continue // syncLeadership reads the whole partition when this node starts to lead it
		}
		for _, k := range c.Keys {
			if isIndexed(k) {
				rows = append(rows, k)
			}
			if k.Family == schema.FamilyQueue {
				queues[k] = append(queues[k], c.Dot)
			}
		}
	}
	b.mu.Unlock()
	for queue, writes := range queues {
		if err := b.loadIfNew(ctx, queue, writes); err != nil {
			return err
		}
	}
	return b.refresh(ctx, rows)
}

// isIndexed reports whether a row is a queue, a schedule, or the place of a waiting or leased job.
func isIndexed(k store.Key) bool {
	_, _, p, ok := schema.SplitPlace(k)
	return k.Family == schema.FamilySchedule || k.Family == schema.FamilyQueue || ok && (p.State == social.JobWaiting || p.State == social.JobLeased)
}

// refresh updates the in-memory queues from rows of queues, places and schedules.
func (b *Broker) refresh(ctx context.Context, keys []store.Key) error {
	if len(keys) == 0 {
		return nil
	}
	rows, err := b.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return err
	}
	now := b.cfg.Now()
	touched := map[*queue]bool{}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, k := range keys {
		if b.parts[b.cfg.PartitionOf(k.Slot)] {
			touched[b.indexRow(store.Entry{Key: k, Row: rows[i]})] = true
		}
	}
	delete(touched, nil)
	for q := range touched {
		q.wake(now)
		b.changed(q)
	}
	return nil
}

// indexRow updates the index with a row, and returns the queue that changed, if any. The caller
// holds b.mu.
func (b *Broker) indexRow(e store.Entry) *queue {
	switch e.Key.Family {
	case schema.FamilySchedule:
		b.indexSchedule(e)
		return nil
	case schema.FamilyQueue:
		user, name, _ := schema.Split(e.Key)
		q := b.queue(user, name)
		q.paused = schema.IsSet(e.Row, schema.FieldPaused)
		return q
	}
	user, name, p, ok := schema.SplitPlace(e.Key)
	if !ok {
		return nil
	}
	if k := schema.Queue(user, name); b.queues[k] == nil && e.Row.Exists() {
		b.unverified.set(k, b.cfg.Now().Add(orphanWait))
	}
	q := b.queue(user, name)
	switch _, taken := b.inFlight[e.Key]; {
	case p.State == social.JobLeased && e.Row.Exists():
		until, err := schema.DecodeLease(e.Row)
		if err != nil {
			b.cfg.Logger.Error("could not read a lease; returning its job to the queue", "key", e.Key, "err", err)
		}
		if b.leases.set(e.Key, until.Add(grace)) {
			q.leased++
		}
	case p.State == social.JobLeased:
		if b.leases.remove(e.Key) {
			q.leased--
		}
	case !e.Row.Exists():
		q.remove(p)
	case b.early.known[e.Key] != nil:
	case taken:
		b.inFlight[e.Key] = true
	default:
		q.put(p)
	}
	return q
}

func (b *Broker) indexSchedule(e store.Entry) {
	if !e.Row.Exists() {
		b.schedules.remove(e.Key)
		return
	}
	s, after, err := schema.DecodeSchedule(e.Key, e.Row)
	if err == nil {
		after, err = nextTime(schema.Account(e.Key), s, after)
	}
	if err != nil {
		b.schedules.remove(e.Key)
		b.cfg.Logger.Warn("a schedule stopped creating jobs", "key", e.Key, "err", err)
		return
	}
	b.schedules.set(e.Key, after)
}

// due does the work that is due: it reads needed rows, wakes workers for delayed jobs, requeues
// jobs with expired leases, and creates scheduled jobs. It returns the time until more is due.
func (b *Broker) due(ctx context.Context) time.Duration {
	b.mu.Lock()
	recheck := b.recheck
	b.recheck = nil
	b.mu.Unlock()
	err := errors.Join(b.refresh(ctx, recheck), b.refill(ctx))
	if err != nil {
		b.cfg.Logger.Debug("could not read the job index; will retry", "err", err)
		b.recheckLater(recheck...)
		return logtail.Interval
	}
	now := b.cfg.Now()
	wait := logtail.Interval
	b.mu.Lock()
	defer b.mu.Unlock()
	b.followed = b.log.After()
	for q := range b.awaited {
		if q.asked {
			q.wakeAll()
		}
		if next := q.wake(now); !next.IsZero() {
			wait = min(wait, next.Sub(now))
		}
		if len(q.workers) == 0 {
			delete(b.awaited, q)
		}
	}
	return min(wait,
		b.startDue(ctx, &b.leases, now, b.expire),
		b.startDue(ctx, &b.schedules, now, b.runSchedule),
		b.startDue(ctx, &b.unverified, now, b.removeOrphans),
		b.startDue(ctx, &b.early, now, func(context.Context, store.Key) error { return nil }), // run rereads it
		b.startDue(ctx, &b.duplicates, now, b.merge))
}

// recheckLater marks rows to be reread. It does not wake the loop.
func (b *Broker) recheckLater(rows ...store.Key) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.recheck = append(b.recheck, rows...)
}

// refill reads the next jobs of the queues that have few in memory.
func (b *Broker) refill(ctx context.Context) error {
	type gap struct {
		q        *queue
		l        *level
		priority int
		after    string
	}
	var gaps []gap
	b.mu.Lock()
	for q, low := range b.awaited {
		if low {
			b.awaited[q] = false
			for _, l := range q.low() {
				gaps = append(gaps, gap{q, l, l.priority, l.last.Text()})
			}
		}
	}
	b.mu.Unlock()
	for _, g := range gaps {
		entries, err := b.cfg.Rows.Scan(ctx, schema.JobPlacesOf(g.q.user, g.q.name, g.priority, g.after, window))
		b.mu.Lock()
		if err != nil {
			b.awaited[g.q] = true
			b.mu.Unlock()
			return err
		}
		g.l.more = len(entries) == window
		for _, e := range entries {
			if _, _, p, ok := schema.SplitPlace(e.Key); ok {
				g.l.next, g.l.last = append(g.l.next, p), p
			}
		}
		b.mu.Unlock()
	}
	return nil
}
