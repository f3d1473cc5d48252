package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"grapevine/node"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	workQueue = "work"
	// leaseTime is how long workers lease jobs.
	leaseTime = 5 * time.Second
	// doneTime is how long the last job may take in a cluster without faults. Due times and lease
	// expiry follow the clock of the node that set them, and the next leader's clock may differ.
	doneTime = propagationTime + 2*maxSkew*time.Second
)

// task is a job that was acknowledged to a session.
type task struct {
	id      string
	payload string
	who     social.Identity
	kept    promise
}

// queueOwner returns the account that owns the queue of a row.
func queueOwner(row int) social.Identity {
	return social.Identity{User: social.DerivedID(uint16(key(row).Slot), time.UnixMilli(0), "an employer")}
}

func (w *world) addJob(a Action) {
	s, t := w.session(a), task{who: queueOwner(a.Row), payload: fmt.Sprintf("%q", w.value())}
	s.queue <- func() {
		request, losses := &store.Request{Durability: a.N}, w.ledger.now()
		replied, err := s.call(a, request, "a new job", func(ctx context.Context, n *node.Node) error {
			made, err := n.Jobs().Add(ctx, t.who, social.NewJob{Queue: workQueue, Payload: json.RawMessage(t.payload), MaxAttempts: social.MaxJobAttempts})
			t.id = made.ID
			return err
		})
		copies, _ := request.Copies()
		w.trace.event("  %s added job %s: on %d copies, replied %v, error %v", s.name, t.id, copies, replied, err)
		if replied && err == nil {
			t.kept = promise{copies, losses}
			s.tasks = append(s.tasks, t)
		}
	}
}

// work has a worker lease jobs and complete them. The workers of every second session disappear
// before they start the first job.
func (w *world) work(a Action) {
	s, who := w.session(a), queueOwner(a.Row)
	s.queue <- func() {
		var leased []social.LeasedJob
		replied, err := s.call(a, new(store.Request), "a lease", func(ctx context.Context, n *node.Node) (err error) {
			leased, err = n.Jobs().Lease(ctx, who, workQueue, 3, leaseTime, 0)
			return err
		})
		w.trace.event("  %s leased %d jobs, replied %v, error %v", s.name, len(leased), replied, err)
		if !replied || len(leased) > 0 && a.Session%2 == 0 {
			return
		}
		for _, j := range leased {
			_, err := s.call(a, &store.Request{Durability: a.N}, "the end of a job", func(ctx context.Context, n *node.Node) error {
				return do(ctx, n, who, j)
			})
			w.trace.event("  %s did job %s: error %v", s.name, j.ID, err)
		}
	}
}

// do completes a job. The result is its payload.
func do(ctx context.Context, n *node.Node, who social.Identity, j social.LeasedJob) error {
	_, err := n.Jobs().Complete(ctx, who, j.ID, j.Lease, j.Payload)
	return err
}

// finishJobs has workers process the waiting jobs, until all acknowledged jobs are done and have
// their results. Sessions are idle meanwhile. It reports whether there were any jobs.
func (w *world) finishJobs() bool {
	deadline, some := time.Now().Add(doneTime), false
	for _, s := range w.sessions {
		for _, t := range s.tasks {
			some = true
			for pause := settlePoll; w.mustExist(t.kept, schema.Job(t.who.User, t.id)); pause = min(2*pause, 5*time.Second) {
				wrong := w.finish(t)
				if wrong == "" {
					break
				}
				if time.Now().After(deadline) {
					w.trace.fail(JobsDone, "job %s of %s was accepted: %s", t.id, t.who.User, wrong)
					return some
				}
				time.Sleep(pause)
			}
		}
		s.tasks = nil
	}
	return some
}

// finish processes the queue of a job, unless that job is done. It returns what is wrong with the
// job, if anything.
func (w *world) finish(t task) string {
	ctx, n := context.Background(), w.anyUp()
	j, err := n.Jobs().Get(ctx, t.who, t.id)
	switch {
	case err == nil && j.State == social.JobDone && string(j.Result) == t.payload:
		return ""
	case err == nil && j.State == social.JobDone:
		return fmt.Sprintf("its result is %s and not %s", j.Result, t.payload)
	}
	wrong := fmt.Sprintf("it is %q, %v", j.State, err)
	leased, err := n.Jobs().Lease(ctx, t.who, workQueue, social.MaxJobsLeased, leaseTime, 0)
	for _, other := range leased {
		err = do(ctx, n, t.who, other)
	}
	w.trace.event("  job %s: %s; %d were leased, error %v", t.id, wrong, len(leased), err)
	return wrong
}
