package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A job in a backup that has come due since may have been done or cancelled. So a restore holds it, by making it due
// at schema.HeldUntil.

// Held is a job that a restore holds back.
type Held struct {
	Job   store.Key
	Queue string
	Due   time.Time
}

// Restored returns the rows to restore for a job or a schedule in a backup, and the job that they hold, if any.
// They include the job's place. The places in the backup must be left out, since they can arrive at another time.
func Restored(e store.Entry, now time.Time) ([]store.Entry, *Held) {
	if e.Key.Family == schema.FamilySchedule {
		return restoredSchedule(e, now)
	}
	user, id, _ := schema.Split(e.Key)
	j, err := schema.DecodeJob(id, e.Row)
	if err != nil {
		return []store.Entry{e}, nil
	}
	var held *Held
	isHarmless := j.Queue == social.HeldQueue || j.Queue == social.ExportsQueue // these only expire a post, or write a file
	if j.State == social.JobWaiting && !j.At.After(now) && !isHarmless {
		held, j.At = &Held{e.Key, j.Queue, j.At}, schema.HeldUntil()
		e.Row = schema.WithFields(e.Row, schema.ChangedJob(user, j).Fields...)
	}
	return []store.Entry{e, schema.Beside(e.Row, store.Mutation{Key: j.Place().Key(user, j.Queue)})}, held
}

// restoredSchedule turns the runs that a schedule has missed into one held job.
func restoredSchedule(e store.Entry, now time.Time) ([]store.Entry, *Held) {
	user := schema.Account(e.Key)
	s, at, err := schema.DecodeSchedule(e.Key, e.Row)
	if err == nil {
		at, err = nextTime(user, s, at)
	}
	if err != nil || at.After(now) {
		return []store.Entry{e}, nil
	}
	rows, held := Restored(schema.Beside(e.Row, schema.NewJob(user, scheduledJob(user, s, at))), now)
	if _, err := nextTime(user, s, now); err == nil { // otherwise that was its last run
		rows = append(rows, store.Entry{Key: e.Key, Row: schema.WithFields(e.Row, schema.SetPlanned(e.Key, now).Fields...)})
	}
	return rows, held
}

// EndHold makes a held job due at the time that it had or, with drop, dead. It reports whether the job was still held.
func (s *Service) EndHold(ctx context.Context, job store.Key, due time.Time, drop bool) (bool, error) {
	user, id, _ := schema.Split(job)
	who := social.Identity{User: user}
	at, err := s.locate(ctx, who, id)
	if social.KindOf(err) == social.NotFound {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	j := at.JobRecord
	from := schema.JobPlace{State: social.JobWaiting, Priority: j.Priority, At: schema.HeldUntil(), Job: id}
	if j.Place() != from {
		return false, s.moves.drop(ctx, user, j.Queue, from) // a restore that is repeated puts it again
	}
	var ms []store.Mutation
	if j.At = due; drop {
		if j.Keyed {
			ms = append(ms, store.Mutation{Key: schema.JobKey(user, j.Queue, j.Key), Op: store.Remove})
		}
		j.State, j.At, j.Error, j.Keyed = social.JobDead, dueAt(time.Time{}, s.cfg.Now()), social.DroppedAfterRestore, false
	}
	_, err = s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: append(ms, move(user, from, j)...)})
	if err != nil && !errors.Is(err, store.ErrNotFound) { // its owner may have deleted or retried it just now
		return false, fmt.Errorf("end the hold on job %s: %w", id, err)
	}
	return err == nil, nil
}
