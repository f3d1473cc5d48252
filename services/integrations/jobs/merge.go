package jobs

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Two nodes can concurrently add a job with the same id, if the id is derived from an
// Idempotency-Key or from the time of a schedule. The job's rows merge, but each node has also
// created a place for it, from which it would run again.

// findDuplicates schedules a merge of the jobs that changes added with an Idempotency-Key that was
// used twice, so that queues count them once. Those that it misses are merged before they are
// leased.
func (b *Broker) findDuplicates(ctx context.Context, changes []store.Change) {
	var keys []store.Key
	var adding []store.Change
	for _, c := range changes {
		if !slices.ContainsFunc(c.Keys, func(k store.Key) bool { return k.Family == schema.FamilyJob }) {
			continue
		}
		for _, k := range c.Keys {
			if k.Family == schema.FamilyIdempotency {
				keys, adding = append(keys, k), append(adding, c)
			}
		}
	}
	if len(keys) == 0 {
		return
	}
	rows, err := b.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for i, c := range adding {
		for _, k := range c.Keys {
			if len(rows[i].Births) > 1 && k.Family == schema.FamilyJob {
				b.duplicates.set(k, b.cfg.Now())
			}
		}
	}
}

// mergeAll merges each of the jobs that was added more than once.
func (b *Broker) mergeAll(ctx context.Context, user string, jobs []schema.JobRecord) error {
	var keys []store.Key
	var keyed []string
	for _, j := range jobs {
		if len(j.Duplicates) > 0 {
			if err := b.merge(ctx, schema.Job(user, j.ID)); err != nil {
				return err
			}
		} else if j.Once != (store.Key{}) && j.Lease == "" {
			keys, keyed = append(keys, j.Once), append(keyed, j.ID)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	rows, err := b.cfg.Rows.GetMany(ctx, keys)
	for i := 0; i < len(rows) && err == nil; i++ {
		if len(rows[i].Births) > 1 {
			err = b.merge(ctx, schema.Job(user, keyed[i]))
		}
	}
	return err
}

// merge reduces a job that was added more than once to a single place. It removes the job if one of
// its duplicates has been removed, because it was deleted or ended a while ago.
func (b *Broker) merge(ctx context.Context, job store.Key) error {
	user, id, _ := schema.Split(job)
	row, err := b.cfg.Rows.Get(ctx, job)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	j, err := schema.DecodeJob(id, row)
	if err != nil {
		return err
	}
	places := j.Duplicates
	if j.State == social.JobWaiting {
		places = append(places, j.Place())
	}
	keys := []store.Key{job}
	for _, p := range places {
		if k := p.Key(user, j.Queue); !slices.Contains(keys, k) {
			keys = append(keys, k)
		}
	}
	return b.prune(ctx, j, keys)
}

// prune removes the stale rows among keys, which are the job's row followed by its waiting places.
// It decides from one read, and removes only the versions that it read, since the job may be moving
// concurrently.
func (b *Broker) prune(ctx context.Context, j schema.JobRecord, keys []store.Key) error {
	user, read := schema.Account(keys[0]), keys
	if j.Once != (store.Key{}) {
		read = append(slices.Clip(keys), j.Once)
	}
	rows, err := b.cfg.Rows.GetMany(ctx, read)
	if err != nil || !rows[0].Exists() {
		return err
	}
	if j, err = schema.DecodeJob(j.ID, rows[0]); err != nil {
		return err
	}
	leases, err := b.cfg.Rows.Scan(ctx, schema.LeasesOf(user, j.Queue, j.ID))
	if err != nil {
		return err
	}
	leased := len(leases) > 0
	removed := !leased && j.Lease == "" && len(read) > len(keys) && timesAdded(rows[len(keys)], j.ID) > len(rows[0].Births)
	w := store.Write{Serial: true}
	for i, k := range keys {
		if rows[i].Exists() && (removed || i > 0 && (leased || k != j.Place().Key(user, j.Queue))) {
			w.Mutations = append(w.Mutations, store.Mutation{Key: k, Op: store.Remove, Ends: births(rows[i])})
		}
	}
	if len(w.Mutations) > 0 {
		_, err = b.cfg.Rows.Write(ctx, w)
	}
	return err
}

// timesAdded returns how many uses of an Idempotency-Key name a job.
func timesAdded(key crdt.Row, job string) (n int) {
	for _, use := range key.Births {
		if bytes.Contains(use.Value, []byte(job)) {
			n++
		}
	}
	return n
}

func births(row crdt.Row) (dots []causal.Dot) {
	for _, b := range row.Births {
		dots = append(dots, b.Dot)
	}
	return dots
}
