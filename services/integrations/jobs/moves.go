package jobs

import (
	"context"
	"errors"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// moves writes the state transitions (steps) of jobs. A step removes the job from its place on the
// condition that it is still there, so only one of two steps succeeds.
type moves struct{ rows store.Rows }

// step moves a job from a place to the one in its record, and writes the record. It fails with
// store.ErrNotFound if the job has left the place or was deleted. A requeued job gets its key back
// unless another waiting job has it.
func (m moves) step(ctx context.Context, user string, from schema.JobPlace, j *schema.JobRecord) error {
	held := j.Keyed && from.State == social.JobWaiting
	for j.Keyed = j.Key != "" && j.State == social.JobWaiting; ; j.Keyed = false {
		w := store.Write{Serial: true, Mutations: move(user, from, *j)}
		if j.Keyed && !held {
			w.Mutations = append(w.Mutations, claim(user, *j))
		}
		_, err := m.rows.Write(ctx, w)
		if !errors.Is(err, store.ErrExists) || !j.Keyed {
			return err
		}
	}
}

// move returns the mutations of a step, apart from the job's key.
func move(user string, from schema.JobPlace, j schema.JobRecord) []store.Mutation {
	ms := []store.Mutation{schema.ChangedJob(user, j)}
	if to := j.Place(); to != from {
		ms = append(ms,
			store.Mutation{Key: from.Key(user, j.Queue), Op: store.Remove, If: store.IfExists},
			store.Mutation{Key: to.Key(user, j.Queue), Op: store.Put})
	}
	return ms
}

// claim returns the mutation that makes a waiting job the holder of its key.
func claim(user string, j schema.JobRecord) store.Mutation {
	return store.Mutation{Key: schema.JobKey(user, j.Queue, j.Key), Op: store.Put, If: store.IfAbsent, Value: []byte(j.ID)}
}

// drop removes the row of a place whose job is gone, or has another place.
func (m moves) drop(ctx context.Context, user, queue string, p schema.JobPlace) error {
	_, err := m.rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: p.Key(user, queue), Op: store.Remove}}})
	return err
}

// takeBack undoes leases that no worker has been given, so that they count as no attempt. A lease may be on only one
// disk, so that is enough here too. After a failure they expire.
func (m moves) takeBack(ctx context.Context, user string, jobs ...leasedJob) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaderWait)
	defer cancel()
	ctx = store.WithSession(ctx, &store.Request{Durability: 1})
	for _, given := range jobs {
		_ = txn.RunSerial(ctx, user, func(tx context.Context) error { return m.undoLease(tx, user, given) })
	}
}

// undoLease puts a job back into its place. Unlike a step, it leaves the job's status as it is if it can, because
// the other side of a split may have finished the job meanwhile.
func (m moves) undoLease(tx context.Context, user string, given leasedJob) error {
	row, err := m.rows.Get(tx, schema.Job(user, given.ID))
	if err != nil {
		return err
	}
	j, err := schema.DecodeJob(given.ID, row)
	if err != nil || j.State != social.JobWaiting {
		return err
	}
	lease := schema.JobPlace{State: social.JobLeased, Job: j.ID, Lease: given.Lease}
	ms := []store.Mutation{
		{Key: lease.Key(user, j.Queue), Op: store.Remove, If: store.IfExists},
		{Key: j.Place().Key(user, j.Queue), Op: store.Put},
	}
	if j.Keyed {
		_, err = m.rows.Write(tx, store.Write{Mutations: append(ms, claim(user, j))})
		if !errors.Is(err, store.ErrExists) {
			return err
		}
		j.Keyed = false // another job has taken the key
		ms = append(ms, schema.ChangedJob(user, j))
	}
	_, err = m.rows.Write(tx, store.Write{Mutations: ms})
	return err
}
