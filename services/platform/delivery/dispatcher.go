package delivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/logtail"
	"grapevine/store"
)

const (
	consumer  = "webhooks" // the change log cursor; the name is stored, so it must not change
	readChunk = 512        // changes, or rows, read at once

	// After a local error, the pause starts at errorPause. After warnErrors consecutive errors it
	// stops growing, and a warning is logged.
	errorPause = 5 * time.Second
	warnErrors = 4
)

// Config holds the dependencies of a Dispatcher. All fields but Generation and Metrics are required.
type Config struct {
	Log  store.ChangeLog
	Rows store.Rows
	// Leads reports whether this node is the partition's first healthy owner and has caught up.
	Leads func(store.Partition) bool
	// Generation changes whenever this node falls behind in a partition. Nil means never.
	Generation  func(store.Partition) int
	Partitions  func() int
	PartitionOf func(store.Slot) store.Partition
	// Index scans an indexed family in some partitions of this node's data.
	Index   func(store.IndexRange, []store.Partition) ([]store.Entry, error)
	Now     func() time.Time
	Logger  *slog.Logger
	Metrics prometheus.Registerer
	// Outcome, if not nil, shows whether following the log works.
	Outcome *logtail.Outcome
}

// Dispatcher attempts the due deliveries of the partitions that this node leads.
type Dispatcher struct {
	cfg         Config
	schedules   []*schedule             // one for each kind
	generations map[store.Partition]int // as syncLeadership last saw them
	attempts    sync.WaitGroup
	ended       chan struct{} // an attempt ended, so another may start
}

// New returns a Dispatcher, which does nothing before Run.
func New(cfg Config, kinds ...Kind) *Dispatcher {
	d := &Dispatcher{cfg: cfg, ended: make(chan struct{}, 1), generations: map[store.Partition]int{}}
	for _, kind := range kinds {
		d.schedules = append(d.schedules, newSchedule(kind, cfg))
	}
	return d
}

// Run sends deliveries until ctx ends, and waits for the attempts in flight.
func (d *Dispatcher) Run(ctx context.Context) {
	defer d.attempts.Wait()
	var families []store.Family
	for _, s := range d.schedules {
		families = append(families, s.Family, s.Parent)
	}
	logtail.New(logtail.Config{
		Log: d.cfg.Log, Consumer: consumer, Name: "outbound delivery", Logger: d.cfg.Logger, Outcome: d.cfg.Outcome,
		Families: families, Chunk: readChunk, Take: d.follow, Periodic: d.syncLeadership, Due: d.startDue, Wake: d.ended,
	}).Run(ctx)
}

// follow schedules the deliveries that changed. It skips the partitions that syncLeadership has not
// loaded.
func (d *Dispatcher) follow(ctx context.Context, changes []store.Change) (err error) {
	for _, s := range d.schedules {
		read := map[store.Key]bool{} // reads return the current row, so once is enough
		for _, c := range changes {
			for _, k := range c.Keys {
				if !s.Has(k) || read[k] || !s.holds(c.Partition) {
					continue
				}
				if read[k] = true; k.Family == s.Parent {
					err = d.loadParent(ctx, s, k)
				} else {
					err = d.loadRow(ctx, s, k)
				}
				if err != nil {
					return fmt.Errorf("%s: %s: %w", s.Name, k.Sort, err)
				}
			}
		}
	}
	return nil
}

// syncLeadership loads the partitions that this node now leads, and drops those that it no longer
// leads. It loads a partition again if this node has been behind, however briefly: other owners
// answered its reads meanwhile, and a delivery that they lacked would never be scheduled.
func (d *Dispatcher) syncLeadership(ctx context.Context) (failed error) {
	behind := d.fellBehind()
	leads := make([]bool, d.cfg.Partitions())
	for p := range leads {
		leads[p] = d.cfg.Leads(store.Partition(p))
	}
	for _, s := range d.schedules {
		s.drop(behind)
		wanted := s.lead(leads)
		if err := d.load(ctx, s, wanted); err != nil {
			s.drop(wanted)
			if !errors.Is(err, store.ErrUnavailable) { // one of them is not served here after all
				failed = cmp.Or(failed, fmt.Errorf("%s: %w", s.Name, err))
			}
		}
	}
	return failed
}

// fellBehind returns the partitions whose generation has changed since the last call.
func (d *Dispatcher) fellBehind() (changed []store.Partition) {
	for i := 0; d.cfg.Generation != nil && i < d.cfg.Partitions(); i++ {
		p := store.Partition(i)
		if generation := d.cfg.Generation(p); generation != d.generations[p] {
			d.generations[p], changed = generation, append(changed, p)
		}
	}
	return changed
}

func (d *Dispatcher) load(ctx context.Context, s *schedule, wanted []store.Partition) error {
	if len(wanted) == 0 {
		return nil
	}
	index := func(after string) ([]store.Entry, error) {
		return d.cfg.Index(store.IndexRange{Family: s.Parent, After: after, Limit: readChunk}, wanted)
	}
	return each(index, func(parent store.Entry) error { return d.loadParent(ctx, s, parent.Key) })
}

func (d *Dispatcher) loadParent(ctx context.Context, s *schedule, parent store.Key) error {
	r, ok := s.Under(parent)
	if !ok {
		return nil
	}
	scan := func(after string) ([]store.Entry, error) {
		r.After, r.Limit = after, readChunk
		return d.cfg.Rows.Scan(ctx, r)
	}
	return each(scan, func(row store.Entry) error { return s.update(ctx, row) })
}

func (d *Dispatcher) loadRow(ctx context.Context, s *schedule, key store.Key) error {
	rows, err := d.cfg.Rows.GetMany(ctx, []store.Key{key})
	if err != nil {
		return err
	}
	return s.update(ctx, store.Entry{Key: key, Row: rows[0]})
}

// each visits all rows of a scan that returns readChunk of them at a time.
func each(scan func(after string) ([]store.Entry, error), visit func(store.Entry) error) error {
	for after := ""; ; {
		entries, err := scan(after)
		for _, e := range entries {
			if err := visit(e); err != nil {
				return err
			}
			after = e.Key.Sort
		}
		if err != nil || len(entries) < readChunk {
			return err
		}
	}
}

// startDue starts the attempts that are due, and returns the time until more may be.
func (d *Dispatcher) startDue(ctx context.Context) time.Duration {
	now, wait := d.cfg.Now(), logtail.Interval
	for _, s := range d.schedules {
		next := s.start(now, func(it *item, waiting int) {
			d.attempts.Go(func() { d.attempt(ctx, s, it, waiting) })
		})
		wait = min(wait, next.Sub(now))
	}
	return wait
}

func (d *Dispatcher) attempt(ctx context.Context, s *schedule, it *item, waiting int) {
	var result Result
	var err error
	if it.resume != nil {
		result, err = it.resume(ctx)
	} else {
		result, err = s.Attempt(ctx, it.key, waiting)
	}
	if err == nil && result.Again.IsZero() {
		result.Again, err = d.recheck(ctx, s, it.key)
	}
	if it.resume = result.Resume; err == nil {
		it.errors = 0
	} else {
		it.errors++
		result.Again = d.cfg.Now().Add(Backoff(errorPause, min(it.errors, warnErrors)))
		if it.errors == warnErrors && ctx.Err() == nil {
			d.cfg.Logger.Warn("could not attempt a delivery; will retry", "kind", s.Name, "row", it.key.Sort, "err", err)
		}
	}
	s.end(it, result, d.cfg.Now())
	select {
	case d.ended <- struct{}{}:
	default:
	}
}

// recheck returns when to attempt a delivery that is still pending after its last attempt, or the zero
// time. The change log cannot tell: an outcome changes nothing if the owner that writes it has not
// received the row yet. The pause lets an outcome that another owner did write arrive here.
func (d *Dispatcher) recheck(ctx context.Context, s *schedule, key store.Key) (time.Time, error) {
	rows, err := d.cfg.Rows.GetMany(ctx, []store.Key{key})
	if err != nil || !rows[0].Exists() {
		return time.Time{}, err
	}
	route, err := s.Route(ctx, store.Entry{Key: key, Row: rows[0]})
	if err != nil || route == nil {
		return time.Time{}, err
	}
	if soonest := d.cfg.Now().Add(errorPause); route.Due.Before(soonest) {
		return soonest, nil
	}
	return route.Due, nil
}
