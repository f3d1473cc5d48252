package jobs

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"sync"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// builtinLease is how long a built-in job waits for another node if the node running it dies.
	builtinLease = 15 * time.Second
	// builtinWorkers is the number of built-in jobs of one kind that a node runs concurrently.
	builtinWorkers = 2
)

// Work runs a built-in job for an account, and returns its result. It may be called again for the
// same job. A client error, such as Invalid or NotFound, marks the job as dead at once. After other
// errors the job is retried; a social.RetryError sets the minimum delay.
type Work = func(ctx context.Context, who social.Identity, job social.LeasedJob) (result any, err error)

func isBuiltin(queue string) bool { return strings.HasPrefix(queue, social.BuiltinQueuePrefix) }

// actsForAccount reports whether the jobs of a queue post or follow as their account, and so end with their issuers.
func actsForAccount(queue string) bool {
	return queue == social.PostsQueue || queue == social.ImportsQueue
}

// checkUserQueue is like checkQueue, but also rejects built-in queues, whose jobs programs may not
// add or lease.
func checkUserQueue(who social.Identity, queue string) error {
	if err := checkQueue(who, queue); err != nil || !isBuiltin(queue) {
		return err
	}
	return social.InvalidField("queue", "names that start with %q are reserved; choose another", social.BuiltinQueuePrefix)
}

// builtinQueues tracks when each built-in queue of one name next has a due job. Broker.mu guards
// it.
type builtinQueues struct {
	timers
	changed chan struct{}
}

// builtinQueues returns the built-in queues with a name. The caller holds b.mu.
func (b *Broker) builtinQueues(name string) *builtinQueues {
	if b.builtin[name] == nil {
		b.builtin[name] = &builtinQueues{newTimers(), make(chan struct{}, 1)}
	}
	return b.builtin[name]
}

// note updates the timer of a changed queue, and wakes a worker.
func (r *builtinQueues) note(q *queue, now time.Time) {
	k := schema.Queue(q.user, q.name)
	if len(q.levels) == 0 {
		r.remove(k)
	} else {
		_, next := q.due(0, now) // zero, and so due, if rows must be read to find out
		r.set(k, next)
	}
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// await waits for a due job in any account's queue with this name, and returns the account, or ""
// when ctx has ended.
func (b *Broker) await(ctx context.Context, name string) string {
	for ctx.Err() == nil {
		var due <-chan time.Time
		b.mu.Lock()
		r := b.builtinQueues(name)
		if len(r.entries) > 0 {
			first, now := r.entries[0], b.cfg.Now()
			if !first.at.After(now) {
				r.set(first.row, now.Add(retryDelay)) // retry if no job is leased
				b.mu.Unlock()
				return schema.Account(first.row)
			}
			due = time.After(min(first.at.Sub(now), logtail.Interval)) // the clock may be adjusted
		}
		b.mu.Unlock()
		select {
		case <-due:
		case <-r.changed:
		case <-ctx.Done():
		}
	}
	return ""
}

// Serve runs the jobs of the built-in queues that this node's Broker leads, until ctx ends. Works
// maps queue names to their handlers.
func (s *Service) Serve(ctx context.Context, b *Broker, works map[string]Work) {
	var workers sync.WaitGroup
	defer workers.Wait()
	for name, work := range works {
		for range builtinWorkers {
			workers.Go(func() { worker{s, b, name, work}.run(ctx) })
		}
	}
}

// worker runs the jobs in the queues of one name.
type worker struct {
	*Service
	broker *Broker
	queue  string
	work   Work
}

// run runs one job at a time, until ctx ends.
func (w worker) run(ctx context.Context) {
	for {
		user := w.broker.await(ctx, w.queue)
		if user == "" {
			return
		}
		if !w.hasMajority(ctx, user) {
			continue
		}
		request := store.WithRequest(ctx, &store.Request{})
		reply, err := w.broker.lease(request, w.request(user))
		if err == nil {
			_, err = w.do(request, user, reply)
		}
		if w.report(ctx, err); err != nil {
			select {
			case <-time.After(retryDelay):
			case <-ctx.Done():
			}
		}
	}
}

// hasMajority reports whether a majority of owners has the user's queue. Without a majority, jobs
// wait: the other side of a split may run or have deleted them.
func (w worker) hasMajority(ctx context.Context, user string) bool {
	_, err := w.cfg.Rows.Get(consistency.Majority(ctx), schema.Queue(user, w.queue))
	return err == nil
}

func (w worker) request(user string) leaseRequest {
	return leaseRequest{User: user, Queue: w.queue, Max: 1, For: builtinLease}
}

func (w worker) report(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		w.broker.cfg.Logger.Warn("a built-in job failed; will retry", "queue", w.queue, "err", err)
	}
}

// do runs the leased job in a reply, if there is one, and ends its lease. It returns the error of
// the Work as failed, and an error that the operator should see as err.
func (w worker) do(ctx context.Context, user string, reply leaseReply) (failed, err error) {
	leased, err := w.acceptLeases(ctx, reply)
	if err != nil || len(leased) == 0 {
		return nil, err
	}
	who, job := social.Identity{User: user}, leased[0]
	if failed = w.checkWanted(ctx, user, job.ID); errors.Is(failed, store.ErrUnavailable) {
		w.moves.takeBack(ctx, user, reply.Jobs...)
		return nil, failed
	}
	var result []byte
	if failed == nil {
		result, failed = w.attempt(ctx, who, job)
	}
	switch social.KindOf(failed) {
	case social.Invalid, social.NotFound, social.Forbidden, social.Conflict, social.TooLarge:
		_, err = w.settle(ctx, who, job.ID, job.Lease, giveUp(failed.Error(), social.CodeOf(failed)))
	default:
		if failed == nil {
			_, err = w.Complete(ctx, who, job.ID, job.Lease, result)
		} else if retry, ok := errors.AsType[*social.RetryError](failed); ok {
			pause := max(Backoff(attemptOf(job.Lease)), min(retry.After, social.MaxJobDelay))
			_, err = w.Fail(ctx, who, job.ID, job.Lease, retry.Reason, &pause)
		} else if _, err = w.Fail(ctx, who, job.ID, job.Lease, "internal error; see the node logs", nil); err == nil {
			err = failed
		}
	}
	if social.KindOf(err) == social.NotFound {
		return failed, nil // the account has deleted it
	}
	return failed, err
}

// checkWanted fails if a job has been deleted or disabled, even while this node was away.
func (w worker) checkWanted(ctx context.Context, user, job string) error {
	key := schema.Job(user, job)
	rows, err := w.cfg.Rows.GetMany(consistency.Majority(ctx), []store.Key{key, schema.Credential(user)})
	switch {
	case err != nil:
		return fmt.Errorf("read job %s: %w", job, err)
	case !rows[0].Exists():
		return noJob(job)
	case !actsForAccount(w.queue):
		return nil
	}
	ended, err := w.issuers().Ended(ctx, social.AccessScheduledPost, rows[1], store.Entry{Key: key, Row: rows[0]})
	if ended != "" {
		return social.Errorf(social.Forbidden, "%s; retry this one if it is yours", ended.Reason())
	}
	return err
}

// attempt runs a job, and cancels it if its lease is lost.
func (w worker) attempt(ctx context.Context, who social.Identity, job social.LeasedJob) (result []byte, err error) {
	ctx, stop := context.WithCancel(ctx)
	var keeping sync.WaitGroup
	defer keeping.Wait()
	defer stop()
	keeping.Go(func() {
		defer stop()
		w.renewLease(ctx, who, job)
	})
	defer func() {
		if p := recover(); p != nil { // otherwise the job would crash one node after another
			err = fmt.Errorf("job %s: panic: %v\n%s", job.ID, p, debug.Stack())
		}
	}()
	done, err := w.work(ctx, who, job)
	if err != nil {
		return nil, err
	}
	return social.JSON(done)
}

// SetProgress records how far a running built-in job has got.
func (s *Service) SetProgress(ctx context.Context, who social.Identity, id string, p social.JobProgress) error {
	progress := store.FieldValue{ID: schema.FieldJobProgress, Value: schema.Document(p)}
	if _, err := s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: schema.Job(who.User, id), Op: store.Update, Fields: []store.FieldValue{progress}}}}); err != nil {
		return fmt.Errorf("record the progress of job %s: %w", id, err)
	}
	return nil
}

// renewLease extends a lease until it is lost, or ctx ends.
func (w worker) renewLease(ctx context.Context, who social.Identity, job social.LeasedJob) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(builtinLease / 3):
		}
		_, err := w.Extend(ctx, who, job.ID, job.Lease, builtinLease)
		if kind := social.KindOf(err); kind == social.NotFound || kind == social.Conflict {
			return
		}
	}
}
