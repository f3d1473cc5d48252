package federation

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"grapevine/crdt"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

type job = schema.FederationJob

const (
	// With pauses that triple from firstPause, maxAttempts span about two days.
	firstPause  = time.Second
	maxAttempts = 18
	// fetchAttempts is the number of attempts, within two minutes, at what is nice to have.
	fetchAttempts = 6
	// jobTimeout limits an attempt at a job, with all its fetches.
	jobTimeout = time.Minute
)

// queue adds a job.
func (c community) queue(ctx context.Context, j job) error { return c.write(ctx, j.Put()) }

func (c community) write(ctx context.Context, ms ...store.Mutation) error {
	if _, err := c.rows.Write(ctx, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write %s: %w", schema.KindOf(ms[0].Key.Family).Name, err)
	}
	return nil
}

// Kinds returns what the dispatcher of outbound deliveries runs: jobs, and deliveries to inboxes.
func (s *Service) Kinds() []delivery.Kind {
	return []delivery.Kind{
		kindOf(s, "federation_jobs", schema.FamilyFederationJob, s.routeJob, community.work),
		kindOf(s, "federation", schema.FamilyActivityDelivery, s.routeDelivery, community.deliver),
	}
}

// routeJob runs an account's jobs one at a time, in order. What waits for a slow server must not delay
// its activities, so fetches have a queue of their own.
func (s *Service) routeJob(ctx context.Context, j job) (delivery.Route, int, error) {
	route, attempts := delivery.Route{Destination: j.Actor, Host: j.Actor, Due: j.Due}, maxAttempts
	switch j.Kind {
	case schema.FetchPost, schema.FetchThread, schema.FetchProfile, schema.FetchOutbox, schema.SendMentions:
		route.Destination, attempts = "fetches of "+j.Actor, fetchAttempts
	}
	if !social.IsRemote(j.Actor) {
		return route, attempts, nil
	}
	rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.User(j.Actor)})
	if err != nil {
		return route, attempts, err
	}
	if u, _, unknown := schema.DecodeRemoteUser(j.Actor, rows[0]); unknown == nil {
		route.Host = u.Origin.Domain
	}
	if route.Destination != j.Actor {
		route.Host = "fetches of " + route.Host
	}
	return route, attempts, nil
}

// routeDelivery keeps the activities of one actor for one inbox in order.
func (s *Service) routeDelivery(_ context.Context, d schema.ActivityDelivery) (delivery.Route, int, error) {
	return delivery.Route{Destination: d.Inbox + " " + d.Actor, Host: activitypub.Host(d.Inbox)}, maxAttempts, nil
}

// attempt describes an attempt at a job or a delivery.
type attempt struct {
	created time.Time
	isLast  bool
}

// notBefore postpones an attempt without counting it as a failure.
type notBefore struct{ time.Time }

func (e notBefore) Error() string { return "postponed until " + e.String() }

// kindOf returns the kind of delivery for a family whose rows are documents, each its own parent. route
// also returns the number of attempts. A row is removed once run has succeeded or refused, or the other
// server has failed too often. Failures of the cluster are retried without limit.
func kindOf[T any](s *Service, name string, family store.Family, route func(context.Context, T) (delivery.Route, int, error), run func(community, context.Context, T, attempt) error) delivery.Kind {
	return delivery.Kind{
		Name: name, Limits: delivery.Limits{PerDestination: 1}, Family: family, Parent: family,
		Under: func(k store.Key) (store.Range, bool) {
			return store.Range{Slot: k.Slot, Family: family, Prefix: k.Sort}, true
		},
		Has: func(k store.Key) bool { return k.Family == family },
		Route: func(ctx context.Context, e store.Entry) (*delivery.Route, error) {
			v, _ := schema.DecodeDocument[T](e.Row) // the attempt removes a malformed row
			r, _, err := route(ctx, v)
			retry := schema.RetryOf(e.Row)
			r.Created = retry.Of.Time()
			r.Due = s.due(r, retry)
			return &r, err
		},
		Attempt: func(ctx context.Context, k store.Key, _ int) (delivery.Result, error) {
			ctx = store.WithRequest(ctx, &store.Request{})
			rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{k})
			if err != nil || !rows[0].Exists() {
				return delivery.Result{}, err
			}
			c, err := s.open(ctx)
			var v T
			var attempts int
			if err == nil {
				v, err = schema.DecodeDocument[T](rows[0])
			}
			if err == nil {
				_, attempts, err = route(ctx, v)
			}
			retry := schema.RetryOf(rows[0])
			a := attempt{retry.Of.Time(), retry.Failures+1 >= attempts}
			if err == nil {
				err = guarded(ctx, func(ctx context.Context) error { return run(c, ctx, v, a) })
			}
			return c.settle(ctx, k, rows[0], a, err)
		},
	}
}

// due returns when a row is to be attempted. New rows go in the order of their creation. A time that
// another node's fast clock has written delays nothing for long.
func (s *Service) due(r delivery.Route, retry schema.Retry) time.Time {
	now := s.cfg.Now()
	switch {
	case retry.Failures > 0:
		return retry.Due
	case !r.Due.IsZero():
		return earliest(r.Due, now.Add(time.Minute))
	}
	return earliest(r.Created, now)
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

var errPanic = errors.New("panic")

// guarded runs an attempt with a timeout. It turns a panic into an error, since otherwise one activity
// would crash one node after another.
func guarded(ctx context.Context, run func(context.Context) error) (err error) {
	limited, cancel := context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v\n%s", errPanic, p, debug.Stack())
		}
	}()
	return run(limited)
}

// settle records the outcome of an attempt.
func (c community) settle(ctx context.Context, k store.Key, row crdt.Row, a attempt, failure error) (delivery.Result, error) {
	var result delivery.Result
	outcome := schema.RemoveAsRead(k, row)
	again, isRemote := errors.AsType[*social.RetryError](failure)
	postponed, isPostponed := errors.AsType[notBefore](failure)
	switch {
	case failure == nil:
	case ctx.Err() != nil:
		return result, ctx.Err()
	case isPostponed:
		return delivery.Result{Again: postponed.Time}, nil
	case isRemote && !a.isLast:
		retry := schema.RetryOf(row)
		retry.Failures++
		result.Again = c.cfg.Now().Add(max(delivery.Backoff(firstPause, retry.Failures), min(again.After, delivery.MaxBackoff)))
		retry.Due, retry.Error = result.Again, again.Reason
		outcome = store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{{ID: schema.FieldRetry, Value: schema.Document(retry)}}}
	case isRemote || isRefusal(failure):
		c.cfg.Log.Debug("gave up on work for another server", "row", k.Sort, "error", failure)
	case errors.Is(failure, errPanic), errors.Is(failure, schema.ErrMalformed), errors.Is(failure, store.ErrTooLarge):
		c.cfg.Log.Error("dropped work for another server that cannot succeed", "row", k.Sort, "error", failure)
	default:
		return result, failure
	}
	var record func(context.Context) (delivery.Result, error)
	record = func(ctx context.Context) (delivery.Result, error) {
		if err := c.write(ctx, outcome); err != nil && !errors.Is(err, store.ErrDurability) {
			return delivery.Result{Resume: record}, err
		}
		return result, nil
	}
	return record(ctx)
}

// work makes an attempt at a job.
func (c community) work(ctx context.Context, j job, a attempt) error {
	if !social.IsRemote(j.Actor) {
		return c.send(ctx, j, a)
	}
	actor, err := c.stored(ctx, j.Actor)
	if err == nil {
		err = c.admit(actor.Origin.URI)
	}
	if err != nil {
		return err
	}
	switch j.Kind {
	case schema.ReceiveActivity:
		return c.process(ctx, actor, j.Activity)
	case schema.AnswerFollow:
		return c.answerFollow(ctx, actor, j.Subject)
	case schema.FetchPost:
		_, _, err := c.refreshPost(ctx, j.Subject, j.Depth)
		return err
	case schema.FetchThread:
		return c.fetchThread(ctx, j.Subject)
	case schema.FetchProfile:
		return c.refreshAccount(ctx, actor)
	case schema.FetchOutbox:
		return c.fetchOutbox(ctx, actor)
	}
	return fmt.Errorf("%w: job of the kind %q", schema.ErrMalformed, j.Kind)
}
