package timeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Limits bound what is stored of home timelines.
type Limits struct {
	// Entries is about how many of its newest entries a home timeline keeps. 0 means 1,000.
	Entries int
	// AwayAfter is how long an account may leave its home timeline unread before it keeps none.
	// 0 means four weeks.
	AwayAfter time.Duration
}

const (
	sweepEvery = 24 * time.Hour // between two checks of every account
	// visitsRecorded is the maximum number of visits that are written per Limits.AwayAfter.
	visitsRecorded = 28
	// returnOverlap is how far the floor of an absent reader stays behind the clock, so that a stream
	// that opens now gets all posts made since, also by a clock that is behind.
	returnOverlap = time.Minute
	queueLength   = 1024 // readers waiting for a check, or for their visit to be written
	pageRows      = 500  // rows per scan or write
)

// RetentionConfig is what Retention needs. Only Limits and Logger are optional.
type RetentionConfig struct {
	Rows store.Rows
	// View is store.Copies.View.
	View func(ctx context.Context, fn func(store.View) error) error
	// Partitions returns the number of partitions. It is not called before Run or Sweep.
	Partitions func() int
	// Leads reports whether this node is the partition's first healthy owner.
	Leads func(store.Partition) bool
	// Owners returns the number of owners of a slot.
	Owners func(store.Slot) int
	Now    func() time.Time
	Limits Limits
	Logger *slog.Logger
}

// Retention bounds home timelines: it removes old entries, and records which readers are away. Work
// that it drops or fails at is triggered again, by later entries, visits or sweeps.
// services/fanout/DESIGN.md explains why no page has a hole. It is safe for concurrent use.
type Retention struct {
	cfg     RetentionConfig
	overlap time.Duration
	changed chan store.Key // a sample of the entries that were added or removed
	visited chan string    // readers whose visits are to be written
}

// NewRetention returns a Retention. Run starts it.
func NewRetention(cfg RetentionConfig) *Retention {
	cfg.Limits.Entries = cmp.Or(cfg.Limits.Entries, 1000)
	cfg.Limits.AwayAfter = cmp.Or(cfg.Limits.AwayAfter, 28*24*time.Hour)
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	return &Retention{
		cfg: cfg, overlap: min(returnOverlap, cfg.Limits.AwayAfter),
		changed: make(chan store.Key, queueLength), visited: make(chan string, queueLength),
	}
}

// Run works until ctx ends.
func (r *Retention) Run(ctx context.Context) {
	var workers sync.WaitGroup
	defer workers.Wait()
	workers.Go(func() { serve(ctx, r.visited, r.recordVisit, r.report) })
	workers.Go(func() { serve(ctx, r.changed, r.trimIfAdded, r.report) })
	partitions := r.cfg.Partitions()
	turn := sweepEvery / time.Duration(partitions)
	turns := time.NewTicker(turn)
	defer turns.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-turns.C: // the time selects the partition, so a restart does not begin again
			r.report(r.sweep(ctx, store.Partition(now.UnixNano()/int64(turn)%int64(partitions))))
		}
	}
}

func serve[T any](ctx context.Context, queue <-chan T, work func(context.Context, T) error, report func(error)) {
	for {
		select {
		case <-ctx.Done():
			return
		case item := <-queue:
			report(work(ctx, item))
		}
	}
}

// report logs an error. They are normal while a node is down.
func (r *Retention) report(err error) {
	if err != nil {
		r.cfg.Logger.Debug("could not update what is stored of a home timeline; will retry", "err", err)
	}
}

// offer adds an item to a queue unless it is full.
func offer[T any](queue chan<- T, item T) {
	select {
	case queue <- item:
	default:
	}
}

// Observe must be called with the changes in this node's log. It does not block. A sample of the new
// entries triggers a check of their timeline, about four per Limits.Entries.
func (r *Retention) Observe(c store.Change) {
	sample := uint64(max(r.cfg.Limits.Entries/4, 1))
	for _, k := range c.Keys {
		if k.Family == schema.FamilyHome && xxh3.HashString(k.Sort)%sample == 0 && r.cfg.Leads(c.Partition) {
			offer(r.changed, k)
		}
	}
}

// Visit returns what is stored of a home timeline that its reader is reading. If the visit has to be
// recorded, that happens in the background.
func (r *Retention) Visit(ctx context.Context, reader string) (schema.StoredHome, error) {
	home, err := r.read(ctx, reader)
	if err == nil && r.outdated(home) {
		offer(r.visited, reader)
	}
	return home, err
}

func (r *Retention) read(ctx context.Context, reader string) (schema.StoredHome, error) {
	row, err := r.cfg.Rows.Get(ctx, schema.HomeState(reader))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return schema.StoredHome{}, fmt.Errorf("read the state of the home timeline of %s: %w", reader, err)
	}
	return schema.DecodeStoredHome(row)
}

// outdated reports whether a visit has to be recorded. Absence counts from the first sweep, so it
// need not be before then.
func (r *Retention) outdated(home schema.StoredHome) bool {
	return home.Away || home.Exists() && r.cfg.Now().Sub(home.Seen) > r.cfg.Limits.AwayAfter/visitsRecorded
}

// recordVisit writes that a reader is here. If the reader was away, fan-out then resumes at the floor.
func (r *Retention) recordVisit(ctx context.Context, reader string) error {
	home, err := r.read(ctx, reader)
	if err != nil || !r.outdated(home) {
		return err
	}
	if home.Seen = r.cfg.Now(); home.Away {
		home.Away, home.Floor = false, max(home.Floor, r.recent())
	}
	return r.write(ctx, home.Put(reader))
}

// recent returns the id from which on entries are kept and written even for a reader who was away.
func (r *Retention) recent() string { return schema.Earliest(r.cfg.Now().Add(-r.overlap)) }

func (r *Retention) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := r.cfg.Rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write %s: %w", ms[0].Key, err)
	}
	return nil
}

// Sweep checks every account in the partitions that this node leads, as Run does in the course of a day.
func (r *Retention) Sweep(ctx context.Context) (err error) {
	for p := range r.cfg.Partitions() {
		err = errors.Join(err, r.sweep(ctx, store.Partition(p)))
	}
	return err
}

// sweep checks the accounts of a partition, if this node leads it. It returns the first error.
func (r *Retention) sweep(ctx context.Context, p store.Partition) (failed error) {
	for after := (store.Key{}); r.cfg.Leads(p); {
		var accounts []store.Key
		err := r.cfg.View(ctx, func(v store.View) error {
			return v.Rows(p, after, func(f store.Family) bool { return f == schema.FamilyUser }, func(e store.Entry) bool {
				accounts = append(accounts, e.Key)
				return len(accounts) < pageRows
			})
		})
		if err = cmp.Or(err, ctx.Err()); err != nil || len(accounts) == 0 {
			return cmp.Or(failed, err)
		}
		for _, after = range accounts {
			if !social.IsRemote(after.Sort) {
				failed = cmp.Or(failed, r.check(ctx, after.Sort))
			}
		}
	}
	return failed
}

// check empties the timeline of a reader who is away, and trims any other.
func (r *Retention) check(ctx context.Context, reader string) error {
	home, err := r.read(ctx, reader)
	switch {
	case err != nil:
		return err
	case !home.Exists():
		home.Seen = r.cfg.Now()
		if err := r.write(ctx, home.Put(reader)); err != nil {
			return err
		}
	case home.Away || r.cfg.Now().Sub(home.Seen) > r.cfg.Limits.AwayAfter:
		return r.empty(ctx, reader, home)
	}
	return r.trim(ctx, reader, "")
}

// empty marks a reader as away and removes the entries. Some arrive even then: the reader's own
// posts, direct posts, and those of new follows, which are paused when the row is written again.
func (r *Retention) empty(ctx context.Context, reader string, home schema.StoredHome) error {
	newest, err := r.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyHome, reader, r.recent(), true, 1))
	if err != nil || len(newest) == 0 && home.Away {
		return err
	}
	if home.Away = true; len(newest) == 0 {
		return r.write(ctx, home.Put(reader))
	}
	return r.removeFrom(ctx, home, newest[0].Key)
}

// trimIfAdded trims the timeline of an entry, unless the change has removed it.
func (r *Retention) trimIfAdded(ctx context.Context, entry store.Key) error {
	reader, id, _ := schema.Split(entry)
	rows, err := r.cfg.Rows.GetMany(ctx, []store.Key{entry, schema.HomeState(reader)})
	if err != nil || !rows[0].Exists() {
		return err
	}
	home, err := schema.DecodeStoredHome(rows[1])
	if err != nil {
		return err
	}
	if id <= home.Floor {
		return r.trim(ctx, reader, "")
	}
	return r.trim(ctx, reader, home.Floor) // below it, the engine would step over every removed entry
}

// trim removes the entries beyond the limit, once enough come after the given id to be worth two writes.
func (r *Retention) trim(ctx context.Context, reader, after string) error {
	keep := r.cfg.Limits.Entries
	tooMany := keep + keep/8 + 1
	n, err := r.cfg.Rows.Count(ctx, schema.Of(schema.FamilyHome, reader, after, false, tooMany))
	if err != nil || n < tooMany {
		return err
	}
	newest, err := r.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyHome, reader, "", true, keep+1))
	if err != nil || len(newest) <= keep {
		return err
	}
	home, err := r.read(ctx, reader)
	if err != nil {
		return err
	}
	if !home.Exists() {
		home.Seen = r.cfg.Now()
	}
	return r.removeFrom(ctx, home, newest[keep].Key)
}

// removeFrom removes an entry and all older ones. It first raises the floor on every owner and in
// every cache, so that whoever misses an entry then sees the floor.
func (r *Retention) removeFrom(ctx context.Context, home schema.StoredHome, entry store.Key) error {
	reader, id, _ := schema.Split(entry)
	if !faulty(trimAboveFloor) {
		home.Floor = max(home.Floor, id)
	}
	all := store.WithRequest(ctx, &store.Request{Durability: store.All})
	receipt, err := r.cfg.Rows.Write(all, store.Write{Mutations: []store.Mutation{home.Put(reader)}})
	// A small cluster has fewer owners than the configured number of copies.
	if err != nil && (!errors.Is(err, store.ErrDurability) || receipt.Copies < r.cfg.Owners(entry.Slot)) {
		return fmt.Errorf("raise the floor of the home timeline of %s: %w", reader, err)
	}
	for removals := []store.Mutation{{Key: entry, Op: store.Remove}}; ; removals = nil {
		older, err := r.cfg.Rows.Scan(ctx, schema.Of(schema.FamilyHome, reader, id, true, pageRows))
		for _, e := range older {
			removals, id = append(removals, store.Mutation{Key: e.Key, Op: store.Remove}), schema.Other(e.Key)
		}
		if err != nil || len(removals) == 0 {
			return err
		}
		if err := r.write(ctx, removals...); err != nil || len(older) < pageRows {
			return err
		}
	}
}
