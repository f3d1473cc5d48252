package moderation

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// retention returns the task that deletes evidence and IP addresses when their time is over.
func (s *Service) retention() tasks.Task {
	expire := map[store.Family]func(context.Context, store.Entry, time.Time) ([]store.Mutation, error){
		schema.FamilyReport: s.expireReport, schema.FamilyEvidence: s.expireCase, schema.FamilyUsedIP: s.expireIP,
	}
	expires := func(f store.Family) bool { return expire[f] != nil }
	task := tasks.Sweep("expire_evidence_and_ips", expires, func(ctx context.Context, page []store.Entry) (failed error) {
		for _, e := range page {
			ms, err := expire[e.Key.Family](ctx, e, s.Now())
			if err == nil && len(ms) > 0 {
				_, err = s.Rows.Write(ctx, store.Write{Mutations: ms})
			}
			failed = cmp.Or(failed, unlessMissing(err))
		}
		return failed
	})
	task.Destroys = true
	return task
}

// expireReport dismisses a report that has kept its evidence for too long, and deletes a resolved one that has outlived its account.
func (s *Service) expireReport(ctx context.Context, e store.Entry, now time.Time) ([]store.Mutation, error) {
	r, err := schema.DecodeReport(e.Row)
	switch {
	case err != nil || r.Kind == social.ReportSignUp:
	case r.State == social.ReportResolved:
		if rows, err := s.Rows.GetMany(ctx, []store.Key{schema.Departed(r.User)}); err != nil || rows[0].Exists() {
			return []store.Mutation{schema.RemoveAsRead(e.Key, e.Row)}, err
		}
	case r.ExpiresAt.IsZero(): // it is held, was reopened, or is from an earlier release
		return []store.Mutation{{Key: e.Key, Op: store.Update, Fields: s.evidenceFields(&r, nil)}}, nil
	case now.After(r.ExpiresAt):
		if isOpen, err := s.isOpenOnAll(ctx, r.ID); err != nil || !isOpen {
			return nil, err
		}
		reason := fmt.Sprintf("No moderator has decided within %d days.", social.EvidenceDays)
		_, err := s.act(ctx, byOperator(social.NewAction{Action: social.ActDismiss, Report: r.ID, Reason: reason, Key: "expire " + r.ID}))
		return nil, err
	}
	return nil, nil
}

func (s *Service) expireCase(ctx context.Context, e store.Entry, now time.Time) ([]store.Mutation, error) {
	action := schema.Other(e.Key)
	if now.Before(social.TimeOf(action).AddDate(0, 0, social.AppealDays)) {
		return nil, nil
	}
	if isAppealed, err := s.isOpenOnAll(ctx, schema.AppealID(action)); err != nil || isAppealed {
		return nil, err
	}
	return []store.Mutation{{Key: e.Key, Op: store.Remove}}, nil // file cleanup then removes its copies
}

// isOpenOnAll asks every owner of a report, since any may have an appeal or a decision that needs the evidence.
func (s *Service) isOpenOnAll(ctx context.Context, report string) (bool, error) {
	rows, err := consistency.FromAll(ctx, func(ctx context.Context) ([]crdt.Row, error) {
		return s.Rows.GetMany(ctx, []store.Key{schema.Report(social.ReportOpen, report)})
	})
	return err == nil && rows[0].Exists(), err
}

func (s *Service) expireIP(ctx context.Context, e store.Entry, now time.Time) ([]store.Mutation, error) {
	days, err := s.Policy.IPDays(ctx)
	if used, _ := schema.DecodeDocument[social.UsedIP](e.Row); err != nil || isKept(used, days, now) {
		return nil, err
	}
	return []store.Mutation{schema.RemoveAsRead(e.Key, e.Row)}, nil
}

func isKept(used social.UsedIP, days int, now time.Time) bool {
	return days > 0 && now.Before(used.UsedAt.AddDate(0, 0, days))
}
