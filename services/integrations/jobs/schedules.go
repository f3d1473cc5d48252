package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// SetSchedule creates a schedule for one of who's queues, or replaces the one with the same name.
func (s *Service) SetSchedule(ctx context.Context, who social.Identity, in social.JobSchedule) (social.JobSchedule, error) {
	none := social.JobSchedule{}
	if err := checkUserQueue(who, in.Queue); err != nil {
		return none, err
	}
	if !isName(in.Name) {
		return none, social.InvalidField("name", "must be 1 to %d characters from a-z, A-Z, 0-9, period, - and _", social.MaxQueueName)
	}
	if err := checkJSON("payload", in.Payload, social.MaxJobPayload); err != nil {
		return none, err
	}
	table, err := parseCron(who.User, in)
	if err != nil {
		return none, err
	}
	now := s.cfg.Now()
	if in.Zone, in.NextAt = table.zone.String(), table.next(now); in.NextAt.IsZero() {
		return none, errNoTime
	}
	return in, txn.RunSerial(ctx, who.User, func(tx context.Context) error {
		others, err := s.cfg.Rows.Scan(tx, schema.Schedules(who.User, in.Queue, 2*social.MaxSchedules))
		if err != nil {
			return fmt.Errorf("read the schedules of %s: %w", in.Queue, err)
		}
		for _, e := range others {
			if _, _, name := schema.SplitSchedule(e.Key); name == in.Name {
				others = nil
				break
			}
		}
		if len(others) >= social.MaxSchedules {
			return social.Errorf(social.Conflict,
				"the queue has reached the limit of %d schedules; delete one first", len(others)).WithCode(social.CodeLimitReached)
		}
		return s.inQueue(tx, who.User, in.Queue, store.Write{Mutations: []store.Mutation{present(who.User, in.Queue), schema.NewSchedule(who.User, in, now)}})
	})
}

// Schedules lists the schedules of a queue of who, by name.
func (s *Service) Schedules(ctx context.Context, who social.Identity, queue string) ([]social.JobSchedule, error) {
	if err := checkQueue(who, queue); err != nil {
		return nil, err
	}
	all := []social.JobSchedule{}
	rows, err := s.cfg.Rows.Scan(ctx, schema.Schedules(who.User, queue, 2*social.MaxSchedules))
	if err != nil {
		return nil, fmt.Errorf("read the schedules of %s: %w", queue, err)
	}
	for _, e := range rows {
		one, after, err := schema.DecodeSchedule(e.Key, e.Row)
		if err != nil {
			return nil, err
		}
		if one.NextAt, err = nextTime(who.User, one, after); err == nil { // otherwise it has ended
			all = append(all, one)
		}
	}
	return all, nil
}

// DeleteSchedule deletes a schedule of one of who's queues. The jobs that it created remain.
func (s *Service) DeleteSchedule(ctx context.Context, who social.Identity, queue, name string) error {
	if err := checkQueue(who, queue); err != nil {
		return err
	}
	if !isName(name) {
		return nil // there is none
	}
	_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{{Key: schema.Schedule(who.User, queue, name), Op: store.Remove}}})
	return err
}

// scheduledJob returns the job for a run of a schedule. The id is derived from the time, so two nodes
// create the same job.
func scheduledJob(user string, s social.JobSchedule, at time.Time) schema.JobRecord {
	slot, _ := social.SlotOf(user)
	return schema.JobRecord{
		ID: social.DerivedID(slot, at, user, s.Queue, s.Name), Queue: s.Queue, Payload: s.Payload, MaxAttempts: social.DefaultJobAttempts,
		JobStatus: schema.JobStatus{State: social.JobWaiting, At: at},
	}
}

// runSchedule creates the job of a due schedule. Missed runs are coalesced into one job. The schedule
// is removed after its last run.
func (b *Broker) runSchedule(ctx context.Context, k store.Key) error {
	row, err := b.cfg.Rows.Get(ctx, k)
	if err != nil {
		return err
	}
	s, after, err := schema.DecodeSchedule(k, row)
	if err != nil {
		return err
	}
	user := schema.Account(k)
	at, err := nextTime(user, s, after)
	now := b.cfg.Now()
	if err != nil || at.After(now) {
		return err
	}
	j := scheduledJob(user, s, at)
	planned := schema.SetPlanned(k, now)
	if _, err := nextTime(user, s, now); err != nil {
		planned = store.Mutation{Key: k, Op: store.Remove, If: store.IfExists, Ends: births(row)}
	}
	_, err = b.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
		planned, schema.NewJob(user, j), {Key: j.Place().Key(user, s.Queue), Op: store.Put},
	}})
	if errors.Is(err, store.ErrExists) { // the other side of a network split created it
		_, err = b.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{planned}})
	}
	return err
}
