package restore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxCounted is how much overdue work of one kind is counted.
	maxCounted = 10_000
	// settleChunk is how much is released or dropped between two looks at the clock, and settleTime for how long.
	settleChunk = 100
	settleTime  = 2 * time.Second
)

// queueKinds has the kinds of the queues whose jobs are not social.OverdueJobs.
var queueKinds = map[string]social.OverdueKind{social.PostsQueue: social.OverduePosts, social.MailQueue: social.OverdueMail, social.PushQueue: social.OverduePush}

// Hold returns the rows to write for some rows of a backup. Work that is due by now is changed so that it
// does not run, and gets a row that lists it. So no node ever sees it unheld.
func Hold(saved []store.Entry, now time.Time) []store.Entry {
	var rows []store.Entry
	seen := map[store.Key]bool{}
	add := func(some ...store.Entry) {
		for _, e := range some {
			if !seen[e.Key] { // a backup of a restored cluster can have the same rows
				rows, seen[e.Key] = append(rows, e), true
			}
		}
	}
	for _, e := range saved {
		list := func(kind social.OverdueKind, work store.Key, due time.Time) {
			value := schema.Document(schema.OverdueWork{Kind: kind, Family: work.Family, Sort: work.Sort, Due: due.UTC()})
			add(schema.Beside(e.Row, store.Mutation{Key: schema.Overdue(kind, work), Value: value}))
		}
		switch e.Key.Family {
		case schema.FamilyJobPlace: // it is restored with its job
			continue
		case schema.FamilyJob, schema.FamilySchedule:
			some, held := jobs.Restored(e, now)
			if held != nil {
				list(cmp.Or(queueKinds[held.Queue], social.OverdueJobs), held.Job, held.Due)
			}
			add(some...)
			continue
		case schema.FamilyWebhookDelivery:
			if d, err := schema.DecodeDelivery(e.Row); err == nil && d.Progress.State == social.DeliveryPending && !d.Progress.Next.After(now) {
				list(social.OverdueWebhooks, e.Key, dueSince(e, d.Progress.Next))
				d.Progress.Next = schema.HeldUntil()
				e.Row = schema.WithFields(e.Row, schema.SetProgress(e.Key, d.Progress).Fields...)
			}
		case schema.FamilyFederationJob, schema.FamilyActivityDelivery:
			if due := dueSince(e, schema.RetryOf(e.Row).Due); sends(e) && !due.After(now) {
				list(social.OverdueFederation, e.Key, due)
				e.Row = schema.WithFields(e.Row, schema.Flag(schema.FieldOverdue, true))
			}
		}
		add(e)
	}
	return rows
}

// dueSince returns when a delivery is due, given the time of its next attempt, which is zero for the first.
func dueSince(e store.Entry, next time.Time) time.Time {
	if last, _ := e.Row.Last(); next.IsZero() {
		return last.Time.Time()
	}
	return next
}

// sends reports whether a row of federation tells another server something. What was received must be
// applied again, since its effects are not in the backup.
func sends(e store.Entry) bool {
	if e.Key.Family == schema.FamilyActivityDelivery {
		return true
	}
	j, err := schema.DecodeDocument[schema.FederationJob](e.Row)
	switch j.Kind {
	case schema.ApplyRules, schema.MoveFollowers, schema.EndFollows:
		return false
	case schema.AnswerFollow, schema.SendReport:
		return true
	}
	return err == nil && !social.IsRemote(j.Actor)
}

// Overdue counts the work that waits for the operator, by kind. It includes work that its owner has cancelled since.
func (s *Service) Overdue(ctx context.Context) ([]social.Overdue, error) {
	all := []social.Overdue{}
	for _, kind := range social.OverdueKinds() {
		sum := social.Overdue{Kind: kind}
		for after, more := string(kind), true; more && !sum.More; {
			page, next, err := s.overdue(ctx, after, 1000)
			if err != nil {
				return nil, err
			}
			more = next != ""
			for _, w := range page {
				if w.Kind != kind {
					more = false
					break
				}
				if sum.Count++; sum.Count == 1 || w.Due.Before(sum.Earliest) {
					sum.Earliest = w.Due
				}
				if w.Due.After(sum.Latest) {
					sum.Latest = w.Due
				}
			}
			after, sum.More = next, more && sum.Count >= maxCounted
		}
		if sum.Count > 0 {
			all = append(all, sum)
		}
	}
	return all, nil
}

// listed is overdue work, with the key of the row that lists it.
type listed struct {
	schema.OverdueWork
	key store.Key
}

// overdue returns a page of overdue work, and the cursor of the next page if there may be one.
func (s *Service) overdue(ctx context.Context, after string, limit int) (page []listed, next string, _ error) {
	entries, coverage, err := s.Store.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyOverdue, After: after, Limit: limit})
	if err != nil {
		return nil, "", fmt.Errorf("list overdue work: %w", err)
	}
	if coverage.Answered < coverage.Asked {
		return nil, "", social.Errorf(social.Unavailable, "overdue work cannot be listed while a part of the cluster is unreachable; try again later")
	}
	for _, e := range entries {
		w, err := schema.DecodeDocument[schema.OverdueWork](e.Row)
		if err != nil {
			return nil, "", err
		}
		page = append(page, listed{w, e.Key})
	}
	if len(entries) == limit {
		next = entries[limit-1].Key.Sort
	}
	return page, next, nil
}

// HasOverdue reports whether this node stores any overdue work.
func (s *Service) HasOverdue() bool {
	found, _ := s.Store.ScanIndexHeld(store.IndexRange{Family: schema.FamilyOverdue, Limit: 1}) // the node reports a failing disk anyway
	return len(found) > 0
}

// SettleOverdue releases overdue work, which then runs at once, or drops it. Dropped jobs and webhook deliveries are
// dead, so their owners can retry them. If there is too much for one call, the result has the cursor for the next.
func (s *Service) SettleOverdue(ctx context.Context, q social.OverdueQuery, drop bool) (done social.SettledOverdue, _ error) {
	for _, kind := range q.Kinds {
		if !slices.Contains(social.OverdueKinds(), kind) {
			return done, social.InvalidField("kinds", "must be among %v", social.OverdueKinds())
		}
	}
	var count atomic.Int64
	for began, after := s.Now(), q.After; ; after = done.Next {
		page, next, err := s.overdue(ctx, after, settleChunk)
		if err != nil {
			return done, err
		}
		group, ctx := errgroup.WithContext(ctx)
		group.SetLimit(atOnce)
		for _, w := range page {
			if len(q.Kinds) > 0 && !slices.Contains(q.Kinds, w.Kind) || !q.DueAfter.IsZero() && !w.Due.After(q.DueAfter) {
				continue
			}
			group.Go(func() error {
				wasHeld, err := s.settle(ctx, w, drop)
				if err != nil {
					return err
				}
				if wasHeld {
					count.Add(1)
				}
				_, err = s.Store.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: w.key, Op: store.Remove}}})
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return done, fmt.Errorf("settle overdue work: %w", err)
		}
		if done.Count, done.Next = int(count.Load()), next; next == "" || s.Now().Sub(began) >= settleTime {
			return done, nil
		}
	}
}

// settle releases or drops some work, and reports whether it was still held.
func (s *Service) settle(ctx context.Context, w listed, drop bool) (bool, error) {
	k := store.Key{Slot: w.key.Slot, Family: w.Family, Sort: w.Sort}
	if k.Family == schema.FamilyJob {
		return s.Jobs.EndHold(ctx, k, w.Due, drop)
	}
	// In a transaction, since a second release could make a delivery pending after it was sent.
	var wasHeld bool
	err := txn.RunSerial(ctx, schema.First(k), func(tx context.Context) (err error) {
		wasHeld, err = s.settleDelivery(tx, k, drop)
		return err
	})
	return wasHeld, err
}

// settleDelivery is settle for a webhook delivery, or a job or a delivery of federation.
func (s *Service) settleDelivery(ctx context.Context, k store.Key, drop bool) (bool, error) {
	row, err := s.Store.Get(ctx, k)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if k.Family != schema.FamilyWebhookDelivery {
		switch {
		case !schema.IsSet(row, schema.FieldOverdue):
			return false, nil // a newer activity has replaced it
		case drop:
			return true, s.write(ctx, schema.RemoveAsRead(k, row))
		}
		return true, s.write(ctx, store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{schema.Flag(schema.FieldOverdue, false)}})
	}
	d, err := schema.DecodeDelivery(row)
	if err != nil || !d.Progress.Next.Equal(schema.HeldUntil()) {
		return false, err
	}
	if d.Progress.Next = (time.Time{}); drop {
		d.Progress.State, d.Progress.Error, d.Progress.Finished = social.DeliveryDead, social.DroppedAfterRestore, s.Now()
	}
	return true, s.write(ctx, schema.SetProgress(k, d.Progress))
}
