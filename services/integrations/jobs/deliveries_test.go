package jobs_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/integrations/jobs"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// outbox sends the jobs of the push queue. The payload of each is its destination.
type outbox struct {
	*fixture
	answer func(ctx context.Context, to string, attempt int) error

	lock sync.Mutex
	sent map[string]int
}

func (o *outbox) order(to string, attempts int) social.Job {
	payload, _ := json.Marshal(to)
	j, err := o.service.Order(o.t.Context(), o.who, social.NewJob{Queue: social.PushQueue, Payload: payload, MaxAttempts: attempts}, nil)
	o.must(err)
	synctest.Wait()
	return j
}

func (o *outbox) send(ctx context.Context, _ social.Identity, job social.LeasedJob) (any, error) {
	to := strings.Trim(string(job.Payload), `"`)
	o.lock.Lock()
	o.sent[to]++
	n := o.sent[to]
	o.lock.Unlock()
	return nil, o.answer(ctx, to, n)
}

// run runs a dispatcher until the test ends.
func (o *outbox) run() {
	d := delivery.New(delivery.Config{
		Log: o.rows, Rows: o.rows, Leads: func(store.Partition) bool { return true }, Now: o.now, Logger: slog.New(slog.DiscardHandler),
		Partitions: func() int { return servicetest.Partitions }, PartitionOf: servicetest.PartitionOf,
		Index: func(r store.IndexRange, _ []store.Partition) ([]store.Entry, error) {
			entries, _, err := o.rows.ScanIndex(context.Background(), r)
			return entries, err
		},
	}, o.service.Deliveries(o.nodes["a"], jobs.Sender{Name: "push", Queue: social.PushQueue, Send: o.send,
		To: func(_ context.Context, _ string, to []byte) (string, string, error) {
			return string(to), string(to), nil
		},
	}))
	var running sync.WaitGroup
	running.Go(func() { d.Run(o.t.Context()) })
	o.t.Cleanup(running.Wait)
	synctest.Wait()
}

// after advances time, and checks the number of requests that a destination has received.
func (o *outbox) after(d time.Duration, to string, want int) {
	o.t.Helper()
	time.Sleep(d)
	synctest.Wait()
	o.lock.Lock()
	defer o.lock.Unlock()
	if o.sent[to] != want {
		o.t.Errorf("%s got %d requests, want %d", to, o.sent[to], want)
	}
}

func (o *outbox) ended(j social.Job, state social.JobState, attempts int) {
	o.t.Helper()
	if got, err := o.service.Get(o.t.Context(), o.who, j.ID); err != nil || got.State != state || got.Attempts != attempts {
		o.t.Errorf("the job is %+v, %v; want it %s after %d attempts", got, err, state, attempts)
	}
}

func TestASlowDestinationDelaysNoOtherJobOfTheQueue(t *testing.T) {
	inBubble(t, func(_ *testing.T, w *fixture) {
		o := &outbox{fixture: w, sent: map[string]int{}, answer: func(ctx context.Context, to string, _ int) error {
			if to == "slow" {
				<-ctx.Done()
			}
			return ctx.Err()
		}}
		o.run()
		for range 50 {
			o.order("slow", 1)
		}
		o.ended(o.order("quick", 1), social.JobDone, 1)
		o.after(time.Minute, "slow", 2)
	})
}

func TestRetryAfterHoldsBackAllJobsOfTheDestinationWithoutUsingAttempts(t *testing.T) {
	inBubble(t, func(_ *testing.T, w *fixture) {
		o := &outbox{fixture: w, sent: map[string]int{}, answer: func(_ context.Context, to string, attempt int) error {
			if to == "busy" && attempt == 1 {
				return &social.RetryError{Reason: "429", After: time.Hour}
			}
			return nil
		}}
		o.run()
		first, second := o.order("busy", 2), o.order("busy", 1)
		o.ended(o.order("other", 1), social.JobDone, 1)
		o.after(59*time.Minute, "busy", 1)
		o.after(time.Minute+time.Second, "busy", 3)
		o.ended(first, social.JobDone, 2)
		o.ended(second, social.JobDone, 1)
	})
}

// Earlier releases sent these jobs with Serve.
func TestJobsThatServeLeftWaitingLeasedOrDeadAreDelivered(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		o := &outbox{fixture: w, sent: map[string]int{}, answer: func(ctx context.Context, to string, attempt int) error {
			switch {
			case attempt > 1 || to == "new":
				return nil
			case to == "leased":
				<-ctx.Done()
			}
			return &social.RetryError{Reason: "503", After: time.Minute}
		}}
		ctx, stop := context.WithCancel(t.Context())
		go w.service.Serve(ctx, w.nodes["a"], map[string]jobs.Work{social.PushQueue: o.send})
		waiting, leased, dead := o.order("waiting", 2), o.order("leased", 2), o.order("dead", 1)
		stop()
		synctest.Wait()
		added := o.order("new", 1)

		o.run()
		o.after(30*time.Second, "waiting", 1)
		o.after(time.Minute, "waiting", 2)
		o.ended(waiting, social.JobDone, 2)
		o.ended(leased, social.JobDone, 2)
		o.ended(added, social.JobDone, 1)
		o.ended(dead, social.JobDead, 1)
		_, err := w.service.Retry(t.Context(), w.who, dead.ID)
		w.must(err)
		o.after(time.Second, "dead", 2)
	})
}

func TestADeletedJobOrQueueIsNotDelivered(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		o := &outbox{fixture: w, sent: map[string]int{}, answer: func(context.Context, string, int) error {
			return &social.RetryError{Reason: "503", After: time.Minute}
		}}
		o.run()
		o.order("kept", 9)
		w.must(w.service.Delete(t.Context(), w.who, o.order("deleted", 9).ID))
		o.after(90*time.Second, "deleted", 1)
		o.after(0, "kept", 2)
		w.must(w.service.DeleteQueue(t.Context(), w.who, social.PushQueue))
		o.after(5*time.Minute, "kept", 2)
	})
}

func TestAJobDeletedWithItsQueueIsNotAttemptedAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, w *fixture) {
		o := &outbox{fixture: w}
		o.order("gone", 1)
		place := w.rows.Keys(schema.FamilyJobPlace)[0]
		_, err := w.rows.Write(t.Context(), store.Write{Mutations: []store.Mutation{
			{Key: place, Op: store.Remove}, {Key: schema.Queue(w.who.User, social.PushQueue), Op: store.Remove},
		}})
		w.must(err)
		kind := w.service.Deliveries(w.nodes["a"], jobs.Sender{Queue: social.PushQueue})
		if result, err := kind.Attempt(t.Context(), place, 0); err != nil || !result.Again.IsZero() || result.Pause != 0 {
			t.Errorf("the attempt ended with %+v, %v", result, err)
		}
	})
}
