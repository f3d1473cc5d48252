package jobs

import (
	"context"
	"errors"

	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Sender sends the jobs of a built-in queue to other servers.
type Sender struct {
	Name   string // as in delivery.Kind
	Queue  string
	Limits delivery.Limits
	// To returns the destination and host of a job, as in delivery.Route. It must read only from
	// the account's slot. Nil means that all jobs have the same destination.
	To func(ctx context.Context, user string, payload []byte) (destination, host string, err error)
	// Send makes one attempt. The After of a social.RetryError pauses the whole destination.
	Send Work
}

// Deliveries returns the jobs of a Sender as a kind of delivery, whose rows are the places of the
// waiting jobs. The dispatcher decides which is next; they are leased and ended like other jobs.
func (s *Service) Deliveries(b *Broker, sender Sender) delivery.Kind {
	w := worker{s, b, sender.Queue, sender.Send}
	return delivery.Kind{
		Name: sender.Name, Limits: sender.Limits, Family: schema.FamilyJobPlace, Parent: schema.FamilyQueue,
		Under: func(parent store.Key) (store.Range, bool) {
			user, queue, _ := schema.Split(parent)
			return schema.JobPlaces(user, queue, social.JobWaiting, "", false, 0), queue == sender.Queue
		},
		Has: func(k store.Key) bool {
			if k.Family == schema.FamilyQueue { // it may arrive after its jobs
				return schema.Other(k) == sender.Queue
			}
			_, queue, p, ok := schema.SplitPlace(k)
			return ok && queue == sender.Queue && p.State == social.JobWaiting
		},
		Route: func(ctx context.Context, row store.Entry) (_ *delivery.Route, err error) {
			user, _, p, _ := schema.SplitPlace(row.Key)
			rows, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.Job(user, p.Job)})
			if err != nil {
				return nil, err
			}
			route := &delivery.Route{Due: p.At, Created: p.At}
			if j, unreadable := schema.DecodeJob(p.Job, rows[0]); unreadable == nil { // otherwise the attempt handles the error
				if route.Created = j.CreatedAt; sender.To != nil {
					route.Destination, route.Host, err = sender.To(ctx, user, j.Payload)
				}
			}
			return route, err
		},
		Attempt: w.deliver,
	}
}

// deliver leases the job waiting in a place, if it is still there, and runs it.
func (w worker) deliver(ctx context.Context, place store.Key, _ int) (result delivery.Result, _ error) {
	user, _, p, _ := schema.SplitPlace(place)
	if !w.hasMajority(ctx, user) {
		if _, err := w.cfg.Rows.Get(ctx, place); errors.Is(err, store.ErrNotFound) {
			return result, nil // deleted with its queue
		}
		return delivery.Result{Again: w.cfg.Now().Add(retryDelay), Pause: retryDelay}, nil
	}
	ctx = store.WithRequest(ctx, &store.Request{})
	reply, err := w.broker.grant(ctx, w.request(user), []schema.JobPlace{p})
	if err != nil {
		return result, err
	}
	failure, err := w.do(ctx, user, reply)
	if retry, ok := errors.AsType[*social.RetryError](failure); ok {
		result.Pause = retry.After
	}
	w.report(ctx, err) // the job has left this place, and gets a new one if it is to be retried
	return result, nil
}
