package jobs

import (
	"context"
	"errors"

	"grapevine/services/platform/schema"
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
