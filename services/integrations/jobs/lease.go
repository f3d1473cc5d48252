package jobs

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxPoll is the longest that one request between nodes waits for jobs. After that, the
	// requesting node notices if it is stopping or its client has disconnected.
	maxPoll = 5 * time.Second
	// leaderWait is how long to keep trying the possible leaders of a queue until one accepts.
	leaderWait = 3 * time.Second
	// askTime is how much longer than its wait time a request between nodes may take.
	askTime = 4 * time.Second
)

// leaseRequest asks the Broker that leads a queue for jobs.
type leaseRequest struct {
	User  string        `cbor:"1,keyasint"`
	Queue string        `cbor:"2,keyasint"`
	Max   int           `cbor:"3,keyasint"`
	For   time.Duration `cbor:"4,keyasint"` // how long the jobs are leased
	Wait  time.Duration `cbor:"5,keyasint"`
}

// leaseReply has the jobs, none if the wait is over. Away means that the node does not lead
// the queue.
type leaseReply struct {
	Away bool        `cbor:"1,keyasint,omitempty"`
	Jobs []leasedJob `cbor:"2,keyasint,omitempty"`
	// Partition, Dot and Copies are the receipt of the write that leased them.
	Partition store.Partition `cbor:"3,keyasint,omitempty"`
	Dot       []byte          `cbor:"4,keyasint,omitempty"`
	Copies    int             `cbor:"5,keyasint,omitempty"`
}

type leasedJob struct {
	ID          string `cbor:"1,keyasint"`
	Lease       string `cbor:"2,keyasint"`
	Payload     []byte `cbor:"3,keyasint"`
	MaxAttempts int    `cbor:"4,keyasint"`
	Until       int64  `cbor:"5,keyasint"` // Unix milliseconds
}

// Lease leases up to most jobs from one of who's queues, for the duration lease. It waits up to
// wait for the first one, and may return fewer than are available.
func (s *Service) Lease(ctx context.Context, who social.Identity, queue string, most int, lease, wait time.Duration) ([]social.LeasedJob, error) {
	if err := checkUserQueue(who, queue); err != nil {
		return nil, err
	}
	if err := checkSeconds(lease); err != nil {
		return nil, err
	}
	switch {
	case most < 1 || most > social.MaxJobsLeased:
		return nil, social.InvalidField("max", "must be 1 to %d", social.MaxJobsLeased)
	case wait < 0 || wait > social.MaxLeaseWait*time.Second:
		return nil, social.InvalidField("wait", "must be 0 to %d seconds", social.MaxLeaseWait)
	}
	for until := s.cfg.Now().Add(wait); ; {
		left := max(until.Sub(s.cfg.Now()), 0)
		if s.cfg.Stopping() {
			left = 0
		}
		reply, err := s.ask(ctx, leaseRequest{User: who.User, Queue: queue, Max: most, For: lease, Wait: min(left, maxPoll)})
		if err != nil {
			return nil, fmt.Errorf("lease jobs of %s: %w", queue, err)
		}
		if err = ctx.Err(); err == nil && who.Queue != "" && wait > 0 {
			err = s.checkToken(ctx, who) // it may have been revoked while the worker waited
		}
		if err != nil {
			s.moves.takeBack(ctx, who.User, reply.Jobs...)
			return nil, err
		}
		if len(reply.Jobs) > 0 || left <= maxPoll {
			return s.acceptLeases(ctx, reply)
		}
	}
}

// acceptLeases returns the jobs in a Broker's reply, and adds its write to the session.
func (s *Service) acceptLeases(ctx context.Context, reply leaseReply) ([]social.LeasedJob, error) {
	jobs := make([]social.LeasedJob, len(reply.Jobs))
	for i, j := range reply.Jobs {
		jobs[i] = social.LeasedJob{
			ID: j.ID, Lease: j.Lease, Payload: j.Payload, Attempt: attemptOf(j.Lease), MaxAttempts: j.MaxAttempts, LeasedUntil: time.UnixMilli(j.Until).UTC(),
		}
	}
	if len(jobs) > 0 {
		dot, _, err := causal.ConsumeDot(reply.Dot)
		if err != nil {
			return nil, fmt.Errorf("receipt of a lease: %w", err)
		}
		store.RequestOf(ctx).Record(store.Receipt{Partition: reply.Partition, Dot: dot, Copies: reply.Copies})
	}
	return jobs, nil
}

// ask sends a request to the leader of the queue. The request continues if ctx is canceled, so that
// the caller learns which jobs were leased.
func (s *Service) ask(ctx context.Context, r leaseRequest) (leaseReply, error) {
	message, err := cbor.Marshal(r)
	if err != nil {
		return leaseReply{}, err
	}
	slot, _ := social.SlotOf(r.User)
	failed := store.ErrUnavailable
	began := s.cfg.Now()
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, 200*time.Millisecond) {
		for _, node := range s.cfg.Nodes.Owners(store.Slot(slot)) {
			reply, err := s.askOne(ctx, node, message, r.Wait)
			if err == nil && !reply.Away {
				return reply, nil
			}
			if err != nil {
				failed = err
			}
		}
		if ctx.Err() != nil || s.cfg.Now().Sub(began) >= leaderWait {
			return leaseReply{}, errors.Join(store.ErrUnavailable, failed)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

func (s *Service) askOne(ctx context.Context, node string, message []byte, wait time.Duration) (reply leaseReply, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), wait+askTime)
	defer cancel()
	answer, err := s.cfg.Nodes.Ask(ctx, node, message)
	if err != nil {
		return reply, err
	}
	if err := cbor.Unmarshal(answer, &reply); err != nil {
		return reply, fmt.Errorf("reply of %s: %w", node, err)
	}
	return reply, nil
}
