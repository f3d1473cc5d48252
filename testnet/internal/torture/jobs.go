package torture

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/people"
)

const (
	jobsEvery  = 200 * time.Millisecond
	jobWorkers = 4
	workQueue  = "torture"
)

// jobLoad is an account with jobs, which workers process while nodes fail.
type jobLoad struct {
	*crowd
	owner load.Account

	mu       sync.Mutex
	accepted []accepted // and not known to be done
	added    int
}

// accepted is a job that a node acknowledged.
type accepted struct {
	id             string
	copies, losses int // durable copies, and disks lost before
}

func (s *jobLoad) open(ctx context.Context) (err error) {
	s.owner, err = load.SignUp(ctx, s.nodes, client.SignUp{Username: "employer", Password: "the password of employer"})
	return err
}

// run adds and processes jobs until ctx ends.
func (s *jobLoad) run(ctx context.Context) {
	var wait sync.WaitGroup
	defer wait.Wait()
	for range jobWorkers {
		wait.Go(func() {
			for ctx.Err() == nil {
				s.pause.RLock()
				n := s.work(ctx)
				s.pause.RUnlock()
				if n == 0 {
					_ = loadgen.Pause(ctx, jobsEvery) // the loop ends with ctx
				}
			}
		})
	}
	for loadgen.Pause(ctx, jobsEvery) == nil {
		s.pause.RLock()
		s.add(ctx)
		s.pause.RUnlock()
	}
}

func (s *jobLoad) add(ctx context.Context) {
	var reply client.Reply
	var made social.Job
	losses := s.Journal.Losses()
	_, err := s.nodes.Do(client.Capture(ctx, &reply), requestTimeout, func(ctx context.Context, c *client.Client) (err error) {
		made, err = s.owner.As(c).AddJob(ctx, workQueue, client.NewJob{Payload: json.RawMessage("1"), MaxAttempts: social.MaxJobAttempts})
		return err
	})
	if err != nil || reply.Copies == 0 {
		return // the job may or may not run
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.accepted = append(s.accepted, accepted{made.ID, reply.Copies, losses})
	s.added++
}

// work leases some jobs, completes them, and returns how many there were.
func (s *jobLoad) work(ctx context.Context) int {
	var leased []social.LeasedJob
	_, _ = s.nodes.Do(ctx, requestTimeout, func(ctx context.Context, c *client.Client) (err error) {
		leased, err = s.owner.As(c).LeaseJobs(ctx, workQueue, client.LeaseJobs{Max: 3, Seconds: 10, Wait: 1})
		return err
	})
	for _, j := range leased {
		// If this fails, the job returns to the queue.
		_, _ = s.nodes.Do(ctx, requestTimeout, func(ctx context.Context, c *client.Client) error {
			_, err := s.owner.As(c).CompleteJob(ctx, j.ID, client.CompleteJob{Lease: j.Lease})
			return err
		})
	}
	return len(leased)
}

// finish processes all remaining jobs, and returns a fault for each accepted job that is missing.
// The load must be paused.
func (s *jobLoad) finish(ctx context.Context) (faults []people.Fault) {
	deadline := time.Now().Add(propagateWithin)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.accepted {
		var last string
		for !s.isDone(ctx, a, &last) {
			if ctx.Err() != nil || time.Now().After(deadline) {
				faults = append(faults, people.Fault{Kind: people.Lost, User: "employer", Thing: "job " + a.id, Detail: last})
				break
			}
			s.work(ctx)
		}
	}
	s.accepted = nil
	return faults
}

// isDone reports whether a job is done, or may have been lost with the disks that held it.
// Otherwise it stores the job's known state in last.
func (s *jobLoad) isDone(ctx context.Context, a accepted, last *string) bool {
	losses := s.Journal.Losses()
	if losses-a.losses >= a.copies {
		return true
	}
	var j social.Job
	_, err := s.nodes.Do(ctx, requestTimeout, func(ctx context.Context, c *client.Client) (err error) {
		j, err = s.owner.As(c).GetJob(ctx, a.id)
		return err
	})
	if err != nil {
		*last = err.Error()
		return client.StatusOf(err) == http.StatusUnauthorized && losses > 0 // the account may be lost too
	}
	*last = fmt.Sprintf("it is %s after %d attempts", j.State, j.Attempts)
	return j.State == social.JobDone
}
