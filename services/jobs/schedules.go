package jobs

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // a node needs the zones, whether or not its machine has them

	"github.com/adhocore/gronx"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// SetSchedule makes a schedule for a queue of who, or replaces the one with its name.
func (s *Service) SetSchedule(ctx context.Context, who social.Identity, in social.JobSchedule) (social.JobSchedule, error) {
	none := social.JobSchedule{}
	if err := checkOpen(who, in.Queue); err != nil {
		return none, err
	}
	if !isName(in.Name) {
		return none, social.InvalidField("name", "must have 1 to %d of a-z, A-Z, 0-9, point, - and _", social.MaxQueueName)
	}
	if err := checkJSON("payload", in.Payload, social.MaxJobPayload); err != nil {
		return none, err
	}
	if in.Zone == "" {
		in.Zone = "UTC"
	}
	now := s.cfg.Now()
	var err error
	if in.NextAt, err = nextTime(in.Cron, in.Zone, now); err != nil {
		return none, err
	}
	others, err := s.cfg.Rows.Scan(ctx, schema.Schedules(who.User, in.Queue, 2*social.MaxSchedules))
	if err != nil {
		return none, fmt.Errorf("read the schedules of %s: %w", in.Queue, err)
	}
	for _, e := range others {
		if _, _, name := schema.SplitSchedule(e.Key); name == in.Name {
			others = nil
			break
		}
	}
	if len(others) >= social.MaxSchedules {
		return none, social.Errorf(social.Conflict, "the queue has %d schedules: delete one first", len(others))
	}
	return in, s.inQueue(ctx, who.User, in.Queue, schema.NewSchedule(who.User, in, now))
}

// inQueue writes rows of a queue, and makes the queue if there is none.
func (s *Service) inQueue(ctx context.Context, user, queue string, ms ...store.Mutation) error {
	for range addTries {
		_, err := s.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: append(ms, present(user, queue))})
		if !errors.Is(err, store.ErrNotFound) {
			return err
		}
		if err := s.open(ctx, user, queue); err != nil {
			return err
		}
	}
	return social.Errorf(social.Overloaded, "the queue comes and goes too fast; try again")
}

// present returns the mutation that changes nothing, but makes a write fail without the queue.
func present(user, queue string) store.Mutation {
	return store.Mutation{Key: schema.Queue(user, queue), Op: store.Update, If: store.IfExists}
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
		if err == nil {
			one.NextAt, err = nextTime(one.Cron, one.Zone, after)
		}
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// DeleteSchedule deletes a schedule of a queue of who. The jobs that it made stay.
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

// nextTime returns the first time after another at which a schedule makes a job. A time that the
// zone leaves out in spring comes an hour later, and one that it repeats in autumn counts once. If
// the schedule names every hour, hours count as they pass.
func nextTime(cron, zone string, after time.Time) (time.Time, error) {
	place, err := time.LoadLocation(zone)
	if err != nil || zone == "Local" || zone == "" {
		return time.Time{}, social.InvalidField("zone", "must be a time zone, such as Europe/Paris or UTC")
	}
	if !gronx.IsValid(cron) || len(cron) > maxCron {
		return time.Time{}, badCron()
	}
	segments, err := gronx.Segments(cron)
	if err != nil {
		return time.Time{}, badCron()
	}
	next := onTheWall
	if strings.HasPrefix(segments[2], "*") {
		next = asTimePasses
	}
	at, err := next(cron, after.In(place))
	if err != nil {
		return time.Time{}, social.InvalidField("cron", "names no time to come")
	}
	return at.UTC(), nil
}

// asTimePasses seeks the next time in each stretch in which the zone has one offset.
func asTimePasses(cron string, after time.Time) (time.Time, error) {
	place := after.Location()
	for from, too := after, false; ; too = true {
		_, offset := from.Zone()
		_, end := from.ZoneBounds()
		at, err := gronx.NextTickAfter(cron, from.In(time.FixedZone("", offset)), too)
		if err != nil || end.IsZero() || at.Before(end) {
			return at, err
		}
		from = end.In(place)
	}
}

// onTheWall seeks the next time on a clock without summer time, and then looks it up in the zone.
func onTheWall(cron string, after time.Time) (time.Time, error) {
	place, wall := after.Location(), on(after, time.UTC)
	for range maxSkipped {
		var err error
		if wall, err = gronx.NextTickAfter(cron, wall, false); err != nil {
			return wall, err
		}
		at := on(wall, place)
		if began, _ := at.ZoneBounds(); !began.IsZero() { // the hour before may have had the same times
			_, now := at.Zone()
			_, before := began.Add(-time.Second).Zone()
			if first := at.Add(time.Duration(now-before) * time.Second); first.Before(began) && now < before {
				at = first
			}
		}
		if at.After(after) {
			return at, nil
		}
	}
	return wall, badCron()
}

const (
	maxCron = 200
	// maxSkipped is how many times may lie in an hour that is repeated.
	maxSkipped = 3601
)

func badCron() error {
	return social.InvalidField("cron", "must be a cron expression, such as 30 6 * * MON for Mondays at 6:30, or @hourly")
}

// on returns what a clock shows at a time, as a time in another place.
func on(t time.Time, place *time.Location) time.Time {
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, place)
}

// plan makes the job of a schedule that is due. Its id follows from the time, so two nodes that
// both make it make one. If times were missed, one job stands for them all.
func (b *Broker) plan(ctx context.Context, k store.Key) error {
	row, err := b.cfg.Rows.Get(ctx, k)
	if err != nil {
		return err
	}
	s, after, err := schema.DecodeSchedule(k, row)
	if err != nil {
		return err
	}
	at, err := nextTime(s.Cron, s.Zone, after)
	now := b.cfg.Now()
	if err != nil || at.After(now) {
		return err
	}
	user, _, _ := schema.SplitSchedule(k)
	slot, _ := social.SlotOf(user)
	j := schema.JobRecord{
		ID: social.DerivedID(slot, at, user, s.Queue, s.Name), Queue: s.Queue, Payload: s.Payload, MaxAttempts: social.UsualAttempts,
		JobStanding: schema.JobStanding{State: social.JobWaiting, At: at},
	}
	made := schema.NewJob(user, j)
	made.If = store.IfAbsent
	planned := schema.Planned(k, now)
	_, err = b.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{
		planned, made, {Key: j.Place().Key(user, s.Queue), Op: store.Put},
	}})
	if errors.Is(err, store.ErrExists) { // the other side of a network split made it
		_, err = b.cfg.Rows.Write(ctx, store.Write{Serial: true, Mutations: []store.Mutation{planned}})
	}
	return err
}
