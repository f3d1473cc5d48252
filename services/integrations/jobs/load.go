package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// syncLeadership loads and drops queues to match the partitions that this node leads.
func (b *Broker) syncLeadership(ctx context.Context) error {
	wanted := b.checkLeadership()
	if len(wanted) > 0 {
		if err := b.load(ctx, wanted); err != nil {
			b.mu.Lock()
			defer b.mu.Unlock()
			for _, p := range wanted {
				b.drop(p)
			}
			if errors.Is(err, store.ErrUnavailable) {
				return nil // one of them is not served here after all
			}
			return err
		}
	}
	b.sweepSometimes(ctx)
	return nil
}

// checkLeadership drops the partitions that this node no longer leads, and returns those that
// must be loaded.
func (b *Broker) checkLeadership() (wanted []store.Partition) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range b.cfg.Partitions() {
		p := store.Partition(i)
		switch leads := b.cfg.Leads(p); {
		case leads && !b.parts[p]:
			wanted = append(wanted, p)
		case !leads && b.parts[p]:
			b.drop(p)
		}
	}
	return wanted
}

// drop forgets a partition that this node no longer leads. Its workers retry on another node. The
// caller holds b.mu.
func (b *Broker) drop(p store.Partition) {
	delete(b.parts, p)
	for k, q := range b.queues {
		if q.partition == p {
			q.wakeAll()
			delete(b.queues, k)
			delete(b.awaited, q)
			if r := b.builtin[q.name]; r != nil {
				r.remove(k)
			}
		}
	}
	for _, a := range []*timers{&b.leases, &b.schedules, &b.unverified, &b.early} {
		for row := range a.known {
			if b.cfg.PartitionOf(row.Slot) == p {
				a.remove(row)
			}
		}
	}
}

// load reads the leases and schedules of partitions, and the first waiting job of each priority in
// each queue. Their jobs are leased only after everything has been read.
func (b *Broker) load(ctx context.Context, wanted []store.Partition) error {
	err := b.eachQueue(wanted, func(user, queue string) error { return b.loadQueue(ctx, user, queue) })
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range wanted {
		b.parts[p] = true
	}
	return nil
}

// eachQueue visits the queues in partitions.
func (b *Broker) eachQueue(wanted []store.Partition, visit func(user, queue string) error) error {
	for after := ""; ; {
		queues, err := b.cfg.Queues(wanted, after, readChunk)
		if err != nil {
			return err
		}
		for _, e := range queues {
			user, queue, _ := schema.Split(e.Key)
			if err := visit(user, queue); err != nil {
				return fmt.Errorf("queue %s: %w", e.Key.Sort, err)
			}
			after = e.Key.Sort
		}
		if len(queues) < readChunk {
			return nil
		}
	}
}

func (b *Broker) loadQueue(ctx context.Context, user, queue string) error {
	b.mu.Lock()
	q := b.queue(user, queue)
	b.mu.Unlock()
	defer func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.changed(q)
	}()
	// Writes of the previous leader may not have arrived here. The first read queries a majority,
	// which has every write that was acknowledged with two copies.
	read := consistency.Majority(ctx)
	for after := ""; ; {
		r := schema.JobPlaces(user, queue, social.JobLeased, after, false, readChunk)
		leased, err := b.cfg.Rows.Scan(read, r)
		if errors.Is(err, store.ErrUnavailable) {
			leased, err = b.cfg.Rows.Scan(ctx, r)
		}
		if err != nil {
			return err
		}
		b.indexAll(leased)
		if len(leased) < readChunk {
			break
		}
		_, _, last, _ := schema.SplitPlace(leased[len(leased)-1].Key)
		after, read = last.Text(), ctx
	}
	schedules, err := b.cfg.Rows.Scan(ctx, schema.Schedules(user, queue, 2*social.MaxSchedules))
	if err != nil {
		return err
	}
	row, err := b.cfg.Rows.Get(ctx, schema.Queue(user, queue))
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	b.indexAll(append(schedules, store.Entry{Key: schema.Queue(user, queue), Row: row}))
	return eachPriority(ctx, b.cfg.Rows, user, queue, func(first schema.JobPlace) {
		b.mu.Lock()
		defer b.mu.Unlock()
		l := q.level(first.Priority)
		l.next, l.last, l.more = []schema.JobPlace{first}, first, true
	})
}

// loadIfNew indexes the jobs and schedules of a queue if one of the writes created it, or if it came
// with a snapshot. They may have arrived before it, and load finds them only through their queue.
func (b *Broker) loadIfNew(ctx context.Context, queue store.Key, writes []causal.Dot) error {
	rows, err := b.cfg.Rows.GetMany(ctx, []store.Key{queue})
	if err != nil {
		return err
	}
	isNew := func(birth crdt.Birth) bool {
		return slices.Contains(writes, birth.Dot) || slices.Contains(writes, causal.Dot{})
	}
	if !slices.ContainsFunc(rows[0].Births, isNew) {
		return nil
	}
	for _, family := range []store.Family{schema.FamilyJobPlace, schema.FamilySchedule} {
		for after, more := "", true; more; {
			entries, err := b.cfg.Rows.Scan(ctx, schema.Below(queue, family, after, readChunk))
			if err != nil {
				return err
			}
			if more = len(entries) == readChunk; more {
				after = entries[readChunk-1].Key.Sort
			}
			b.indexAll(slices.DeleteFunc(entries, func(e store.Entry) bool { return !isIndexed(e.Key) }))
		}
	}
	return nil
}

func (b *Broker) indexAll(entries []store.Entry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range entries {
		b.indexRow(e)
	}
}
