package moderation

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/timers"
	"grapevine/services/social"
	"grapevine/store"
)

// Timers returns the handlers of the timers that reports and actions set.
func (s *Service) Timers() map[schema.TimerKind]timers.Handler {
	return map[schema.TimerKind]timers.Handler{
		schema.ReportFiled: s.reportFiled, schema.ActionTaken: s.actionTaken, schema.ActionEnds: s.endAction, schema.DigestDue: s.sendDigest,
	}
}

func (s *Service) reportFiled(ctx context.Context, t schema.Timer) error {
	r, err := s.report(ctx, social.Identity{}, t.Subject)
	if err != nil {
		return err
	}
	return s.eachListener(ctx, func(who social.Identity) error {
		if against(r, who) {
			return nil
		}
		return errors.Join(s.queueEvent(ctx, who, social.ReportCreated, r.ID, t.At), s.mailReport(ctx, who, r))
	})
}

func (s *Service) actionTaken(ctx context.Context, t schema.Timer) error {
	a, err := s.action(ctx, t.Subject)
	if err == nil && t.State != mailboxesUpdated {
		_, err = s.updateMailboxes(ctx, a)
	}
	if err != nil {
		return err
	}
	return s.eachListener(ctx, func(who social.Identity) error {
		if revealsReport(a, who) {
			return nil
		}
		return s.queueEvent(ctx, who, social.ActionCreated, a.ID, a.CreatedAt)
	})
}

// eachListener visits the operator and the staff. One who cannot be reached does not hold up the others.
func (s *Service) eachListener(ctx context.Context, visit func(social.Identity) error) (err error) {
	for _, id := range append([]string{social.Operators}, s.Policy.Staff(ctx)...) {
		err = errors.Join(err, unlessMissing(visit(social.Identity{User: id})))
	}
	return err
}

// queueEvent adds a delivery to each of who's webhooks that wanted an event when it happened, unless it has that.
func (s *Service) queueEvent(ctx context.Context, who social.Identity, event, subject string, at time.Time) error {
	hooks, err := lookup.Webhooks(ctx, s.Rows, who.User)
	slot, _ := social.SlotOf(subject)
	dated := social.DerivedID(slot, at, event, subject) // the ID of an appeal has the time of its action
	for _, h := range hooks {
		if !h.ShouldReceive(event, dated) || at.Before(h.CreatedAt) {
			continue
		}
		delivery := schema.NewCaseDelivery(who.User, h.ID, event, dated, subject)
		if _, failed := s.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{delivery}}); !errors.Is(failed, store.ErrExists) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// ReportsByID returns reports for a webhook, with nil for those that are gone or that who may not read.
func (s *Service) ReportsByID(ctx context.Context, who social.Identity, ids []string) ([]*social.Report, error) {
	return forStaff(ctx, s, who, ids, func(id string) (social.Report, error) {
		r, err := s.report(ctx, who, id)
		return s.describe(ctx, r), err
	})
}

// ActionsByID is like ReportsByID, for entries of the audit log.
func (s *Service) ActionsByID(ctx context.Context, who social.Identity, ids []string) ([]*social.Action, error) {
	return forStaff(ctx, s, who, ids, func(id string) (social.Action, error) {
		a, err := s.action(ctx, id)
		entries := []social.Action{a}
		describeLog(entries, who)
		return entries[0], err
	})
}

func forStaff[T any](ctx context.Context, s *Service, who social.Identity, ids []string, read func(id string) (T, error)) ([]*T, error) {
	all := make([]*T, len(ids))
	if _, err := s.staff(ctx, who, social.RoleModerator); social.KindOf(err) == social.Forbidden {
		return all, nil
	} else if err != nil {
		return all, unlessMissing(err)
	}
	for i, id := range ids {
		if found, err := read(id); err == nil {
			all[i] = &found
		} else if unlessMissing(err) != nil {
			return nil, err
		}
	}
	return all, nil
}
