package tasks

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"grapevine/store"
)

// pageRows is the maximum number of rows that are read at once.
const pageRows = 500

// Pass is one run of a task. It reads this node's rows within the task's scope.
type Pass struct {
	runner    *Runner
	task      *Task
	partition store.Partition // if the task sweeps
	rested    time.Time       // when it began, or last rested
	next      *time.Duration
}

// Leads reports whether this node leads the partition of a slot.
func (p *Pass) Leads(slot store.Slot) bool {
	host := p.runner.cfg.Host
	return host.Leads(host.PartitionOf(slot))
}

// covers reports whether a slot is within the scope of the run.
func (p *Pass) covers(slot store.Slot) bool {
	if p.task.Sweeps && p.runner.cfg.Host.PartitionOf(slot) != p.partition {
		return false
	}
	return p.task.Scope == Node || p.Leads(slot)
}

// Next sets the pause before the next run, whatever the result of this one.
func (p *Pass) Next(pause time.Duration) { p.next = &pause }

// Go runs work that outlasts the run. It must end with the run's context, and the Runner waits for it.
func (p *Pass) Go(work func()) { p.runner.running.Go(work) }

// Each visits the rows of an indexed family. It goes on after an error of visit, and returns the first.
func (p *Pass) Each(ctx context.Context, family store.Family, visit func(store.Entry) error) error {
	return p.EachDue(ctx, family, func(store.Entry) bool { return true }, visit)
}

// EachDue is like Each for an index that is sorted by time. It stops at the first row that is not due, and so usually
// reads only one.
func (p *Pass) EachDue(
	ctx context.Context, family store.Family, isDue func(store.Entry) bool, visit func(store.Entry) error,
) (failed error) {
	for next := (store.IndexRange{Family: family, Limit: 1}); ; next.Limit = pageRows {
		page, err := p.readIndex(next)
		if err != nil {
			return fmt.Errorf("read an index: %w", err)
		}
		for _, e := range page {
			if ctx.Err() != nil || !isDue(e) {
				return cmp.Or(ctx.Err(), failed)
			}
			if next.After = e.Key.Sort; p.covers(e.Key.Slot) {
				failed = cmp.Or(failed, visit(e))
			}
		}
		if len(page) < next.Limit {
			return failed
		}
		p.rest(ctx)
	}
}

func (p *Pass) readIndex(r store.IndexRange) ([]store.Entry, error) {
	if p.task.Sweeps {
		return p.runner.cfg.Host.ScanIndexHere(r, []store.Partition{p.partition})
	}
	return p.runner.cfg.Host.ScanIndexHeld(r)
}

// pages visits the rows of some families in the partition that the task sweeps.
// It goes on after an error of visit, and returns the first.
func (p *Pass) pages(
	ctx context.Context, families func(store.Family) bool, visit func(context.Context, []store.Entry) error,
) (failed error) {
	host := p.runner.cfg.Host
	for after := (store.Key{}); ctx.Err() == nil && host.Leads(p.partition); p.rest(ctx) {
		var page []store.Entry
		err := host.View(ctx, func(v store.View) error {
			return v.Rows(p.partition, after, families, func(e store.Entry) bool {
				page, after = append(page, e), e.Key
				return len(page) < pageRows
			})
		})
		if err != nil {
			return fmt.Errorf("read rows: %w", err)
		}
		if len(page) > 0 {
			failed = cmp.Or(failed, visit(ctx, page))
		}
		if len(page) < pageRows {
			break
		}
	}
	return cmp.Or(ctx.Err(), failed)
}

// restFactor is how much longer a sweep rests than it works.
const restFactor = 3

// rest leaves the machine to requests, if the task sweeps.
func (p *Pass) rest(ctx context.Context) {
	if p.task.Sweeps {
		sleep(ctx, min(restFactor*time.Since(p.rested), checkEvery), nil)
		p.rested = time.Now()
	}
}
