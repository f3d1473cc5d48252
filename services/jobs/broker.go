package jobs

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// BrokerConfig is what the Broker needs. All fields up to Queues are required.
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
	// Queues returns the rows of queues in some partitions from this node's data: up to limit
	// of those after a sort key.
	Queues func(wanted []store.Partition, after string, limit int) ([]store.Entry, error)

	Now     func() time.Time      // nil means time.Now
	Logger  *slog.Logger          // nil means none
	Metrics prometheus.Registerer // nil means none
}

const (
	// consumer is the name of the Broker's cursor in the change log.
	consumer = "jobs"
	// readChunk bounds the changes, or rows, read at once.
	readChunk = 512
)

// Broker gives the jobs of the partitions that this node leads to workers. What it has in
// memory is an index of rows, which it follows by the change log.
type Broker struct {
	cfg     BrokerConfig
	moves   moves
	metrics *metrics
	work    sync.WaitGroup // returns and sweeps under way, which Run waits for
	nudged  chan struct{}  // there is something for the loop to do
	log     *logtail.Reader
	swept   time.Time

	mu       sync.Mutex
	followed uint64                   // the last change that was taken up
	parts    map[store.Partition]bool // those that are led here
	queues   map[store.Key]*queue     // those with jobs or workers, by the keys of their rows
	awaited  map[*queue]bool          // with workers that wait; true if rows are to be read
	inFlight map[store.Key]bool       // places whose job is being leased; true if they are to be read again afterwards
	doubts   []store.Key              // rows to be read again
	leases   agenda                   // the places of leased jobs
	plans    agenda                   // the schedules
	doors    agenda                   // queues of which it is to be seen whether they are still there
	rosters  map[string]*roster       // of the cluster's own queues, by name
	errands  int                      // rows of agendas that are being seen to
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
		cfg: cfg, moves: moves{cfg.Rows}, nudged: make(chan struct{}, 1), swept: cfg.Now(),
		parts: map[store.Partition]bool{}, queues: map[store.Key]*queue{}, awaited: map[*queue]bool{}, inFlight: map[store.Key]bool{},
		leases: newAgenda(), plans: newAgenda(), doors: newAgenda(), rosters: map[string]*roster{},
	}
	b.metrics = newMetrics(cfg.Metrics, b)
	b.log = logtail.New(logtail.Config{
		Log: cfg.Log, Consumer: consumer, Name: "the job server", Logger: cfg.Logger,
		Families: []store.Family{schema.FamilyJobPlace, schema.FamilySchedule},
		Chunk:    readChunk, Take: b.follow, Tend: b.tend, Due: b.due, Wake: b.nudged,
	})
	return b
}

// Run gives jobs until ctx ends.
func (b *Broker) Run(ctx context.Context) {
	defer b.work.Wait()
	defer b.retire()
	b.log.Run(ctx)
}

// retire makes the workers that wait turn to another node.
func (b *Broker) retire() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for p := range b.parts {
		b.drop(p)
	}
}

// nudge wakes the loop.
func (b *Broker) nudge() {
	select {
	case b.nudged <- struct{}{}:
	default:
	}
}

// queue returns a queue, and makes one if there is none. The caller holds b.mu.
func (b *Broker) queue(user, name string) *queue {
	k := schema.Queue(user, name)
	q := b.queues[k]
	if q == nil {
		q = &queue{user: user, name: name, partition: b.cfg.PartitionOf(k.Slot)}
		b.queues[k] = q
	}
	return q
}

// changed follows each change of a queue. It forgets one without jobs and workers. The caller
// holds b.mu.
func (b *Broker) changed(q *queue) {
	if isOwn(q.name) {
		b.roster(q.name).note(q, b.cfg.Now())
	}
	k := schema.Queue(q.user, q.name)
	if len(q.levels) == 0 && len(q.workers) == 0 && q.leased == 0 && b.queues[k] == q {
		delete(b.queues, k)
		delete(b.awaited, q)
	}
}

// follow takes up the changes of places and schedules.
func (b *Broker) follow(ctx context.Context, changes []store.Change) error {
	var rows []store.Key
	b.mu.Lock()
	for _, c := range changes {
		if !b.parts[c.Partition] {
			continue // tend reads the whole partition when this node starts to lead it
		}
		for _, k := range c.Keys {
			_, _, p, ok := schema.SplitPlace(k)
			if k.Family == schema.FamilySchedule || ok && (p.State == social.JobWaiting || p.State == social.JobLeased) {
				rows = append(rows, k)
			}
		}
	}
	b.mu.Unlock()
	return b.refresh(ctx, rows)
}

// refresh brings the queues in line with rows of places and schedules.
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
			touched[b.note(store.Entry{Key: k, Row: rows[i]})] = true
		}
	}
	delete(touched, nil)
	for q := range touched {
		q.wake(now)
		b.changed(q)
	}
	return nil
}

// note enters the row of a place into its queue, which it returns, or that of a schedule. The
// caller holds b.mu.
func (b *Broker) note(e store.Entry) *queue {
	if e.Key.Family == schema.FamilySchedule {
		b.noteSchedule(e)
		return nil
	}
	user, name, p, ok := schema.SplitPlace(e.Key)
	if !ok {
		return nil
	}
	if k := schema.Queue(user, name); b.queues[k] == nil && e.Row.Exists() {
		b.doors.set(k, b.cfg.Now().Add(settling))
	}
	q := b.queue(user, name)
	switch _, taken := b.inFlight[e.Key]; {
	case p.State == social.JobLeased && e.Row.Exists():
		until, err := schema.DecodeLease(e.Row)
		if err != nil {
			b.cfg.Logger.Error("a lease cannot be read, so its job returns", "key", e.Key, "err", err)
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
	case taken:
		b.inFlight[e.Key] = true
	default:
		q.put(p)
	}
	return q
}

func (b *Broker) noteSchedule(e store.Entry) {
	if !e.Row.Exists() {
		b.plans.remove(e.Key)
		return
	}
	s, after, err := schema.DecodeSchedule(e.Key, e.Row)
	if err == nil {
		after, err = nextTime(s.Cron, s.Zone, after)
	}
	if err != nil {
		b.plans.remove(e.Key)
		b.cfg.Logger.Warn("a schedule makes no more jobs", "key", e.Key, "err", err)
		return
	}
	b.plans.set(e.Key, after)
}

// due does what is due: it reads rows that are needed, wakes workers for delayed jobs, takes back
// those whose lease has run out, and makes those of schedules. It returns the time until more is
// due.
func (b *Broker) due(ctx context.Context) time.Duration {
	b.mu.Lock()
	doubts := b.doubts
	b.doubts = nil
	b.mu.Unlock()
	err := errors.Join(b.refresh(ctx, doubts), b.readOn(ctx))
	if err != nil {
		b.cfg.Logger.Debug("places of jobs are read later", "err", err)
		b.doubt(doubts...)
		return logtail.Beat
	}
	now := b.cfg.Now()
	wait := logtail.Beat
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
	return min(wait, b.startDue(ctx, &b.leases, now, b.takeBack), b.startDue(ctx, &b.plans, now, b.plan), b.startDue(ctx, &b.doors, now, b.seeTo))
}

// doubt has rows read again. It does not wake the loop.
func (b *Broker) doubt(rows ...store.Key) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.doubts = append(b.doubts, rows...)
}

// readOn reads the next jobs of the queues that have few in memory.
func (b *Broker) readOn(ctx context.Context) error {
	type gap struct {
		q        *queue
		l        *level
		priority int
		after    string
	}
	var gaps []gap
	b.mu.Lock()
	for q, lacks := range b.awaited {
		if lacks {
			b.awaited[q] = false
			for _, l := range q.lacking() {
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
