package jobs

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxReply is the maximum total payload size of one reply, which must fit into a message
	// between nodes.
	maxReply = 800_000
	// leaseText is the length of the random part of a lease.
	leaseText = 13
)

var errMalformed = errors.New("jobs: malformed request from a peer")

// Answer serves a request that a Service on any node has sent.
func (b *Broker) Answer(ctx context.Context, request []byte) ([]byte, error) {
	var r leaseRequest
	if err := cbor.Unmarshal(request, &r); err != nil {
		return nil, fmt.Errorf("%w: %w", errMalformed, err)
	}
	who := social.Identity{User: r.User}
	if checkQueue(who, r.Queue) != nil || checkSeconds(r.For) != nil || r.Max < 1 || r.Max > social.MaxJobsLeased || r.Wait < 0 || r.Wait > maxPoll {
		return nil, errMalformed
	}
	reply, err := b.lease(ctx, r)
	if err != nil {
		return nil, err
	}
	return cbor.Marshal(reply)
}

// lease leases jobs to a worker, waiting until there are any or the wait times out.
func (b *Broker) lease(ctx context.Context, r leaseRequest) (leaseReply, error) {
	over := time.NewTimer(r.Wait)
	defer over.Stop()
	for {
		taken, arrived, reading := b.take(r)
		if taken == nil && arrived == nil {
			return leaseReply{Away: true}, nil
		}
		if len(taken) > 0 {
			reply, err := b.grant(ctx, r, taken)
			b.countLeases(r, len(taken), reply.Jobs)
			if err != nil || len(reply.Jobs) > 0 {
				return reply, err
			}
			continue
		}
		end := over.C
		if reading {
			end = nil // there may be jobs: wait for the loop to find out
		}
		select {
		case <-arrived:
		case <-end:
			b.leave(r, arrived)
			return leaseReply{}, nil
		case <-ctx.Done():
			b.leave(r, arrived)
			return leaseReply{}, ctx.Err()
		}
	}
}

// take takes due jobs from their queue. If there are none, it registers the worker as waiting:
// arrived is closed when it should check again, and reading reports that rows or changes are being
// read to see whether there are jobs. Both taken and arrived are nil if this node does not lead the
// queue.
func (b *Broker) take(r leaseRequest) (taken []schema.JobPlace, arrived chan struct{}, reading bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.parts[b.cfg.PartitionOf(schema.Queue(r.User, r.Queue).Slot)] {
		return nil, nil, false
	}
	q := b.queue(r.User, r.Queue)
	taken = q.take(r.Max, b.cfg.Now())
	q.granting += len(taken)
	for _, k := range placesOf(r, taken) {
		b.inFlight[k] = false
	}
	if len(q.low()) > 0 {
		b.awaited[q] = true
		b.wakeLoop()
	}
	if len(taken) > 0 {
		b.changed(q)
		return taken, nil, false
	}
	unread := len(q.levels) > 0 && q.levels[0].unread()
	reading = unread || b.cfg.Log.Last() > b.followed
	arrived = make(chan struct{})
	q.workers, q.asked = append(q.workers, arrived), q.asked || reading
	if b.awaited[q] = b.awaited[q] || unread; reading || len(q.levels) > 0 {
		b.wakeLoop() // the loop may have to wake it for a delayed job
	}
	return nil, arrived, reading
}

// countLeases replaces the room that take has reserved by the leases that were given. The change log
// reports them too, but other workers could pass the queue's limit until then.
func (b *Broker) countLeases(r leaseRequest, reserved int, given []leasedJob) {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.queues[schema.Queue(r.User, r.Queue)]
	if q == nil {
		return
	}
	wasFull := q.room(1) == 0
	q.granting = max(q.granting-reserved, 0) // the queue may have been dropped and loaded again
	for _, j := range given {
		place := schema.JobPlace{State: social.JobLeased, Job: j.ID, Lease: j.Lease}
		if b.leases.set(place.Key(r.User, r.Queue), time.UnixMilli(j.Until).Add(grace)) {
			q.leased++
		}
	}
	if wasFull {
		q.wake(b.cfg.Now())
	}
	b.changed(q)
}

// leave unregisters a waiting worker. If it was woken for a job, another worker gets that job.
func (b *Broker) leave(r leaseRequest, worker chan struct{}) {
	b.mu.Lock()
	defer b.mu.Unlock()
	q := b.queues[schema.Queue(r.User, r.Queue)]
	if q == nil {
		return
	}
	if !q.forget(worker) {
		q.wake(b.cfg.Now())
	}
	b.changed(q)
}

// grant leases jobs that were taken from their queue, with one write. It skips those that are no
// longer there.
func (b *Broker) grant(ctx context.Context, r leaseRequest, taken []schema.JobPlace) (given leaseReply, _ error) {
	keys := placesOf(r, taken)
	defer func() { b.release(keys, len(given.Jobs) == len(keys)) }()
	for {
		reply, w, err := b.prepare(ctx, r, taken)
		if err == nil && len(reply.Jobs) == 0 {
			return reply, nil
		}
		var receipt store.Receipt
		if err == nil {
			receipt, err = b.cfg.Rows.Write(ctx, w)
		}
		if errors.Is(err, store.ErrNotFound) {
			if taken, err = b.present(ctx, r, taken); err == nil {
				continue
			}
		}
		if errors.Is(err, store.ErrDurability) || errors.Is(err, store.ErrUncertain) {
			b.moves.takeBack(ctx, r.User, reply.Jobs...)
		}
		if err != nil {
			return leaseReply{}, fmt.Errorf("lease jobs: %w", err)
		}
		b.metrics.leased.Add(float64(len(reply.Jobs)))
		reply.Partition, reply.Dot, reply.Copies = receipt.Partition, causal.AppendDot(nil, receipt.Dot), receipt.Copies
		return reply, nil
	}
}

// release ends an attempt to lease the jobs in some places. Unless all were leased, the places
// are read again, and return to their queue if they are still there.
func (b *Broker) release(places []store.Key, given bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, k := range places {
		if b.inFlight[k] || !given {
			b.recheck = append(b.recheck, k)
			b.wakeLoop()
		}
		delete(b.inFlight, k)
	}
}

func placesOf(r leaseRequest, taken []schema.JobPlace) []store.Key {
	keys := make([]store.Key, len(taken))
	for i, p := range taken {
		keys[i] = p.Key(r.User, r.Queue)
	}
	return keys
}

// prepare returns jobs with the write that leases them: as many as fit into a reply.
func (b *Broker) prepare(ctx context.Context, r leaseRequest, taken []schema.JobPlace) (reply leaseReply, w store.Write, err error) {
	jobs, err := b.read(ctx, r, taken)
	if err == nil {
		err = b.mergeAll(ctx, r.User, jobs) // if that removes a place, the write fails and is prepared again
	}
	if err != nil {
		return reply, w, err
	}
	until := dueAt(b.cfg.Now().Add(r.For), time.Time{})
	w.Serial = true
	size := 0
	for _, j := range jobs {
		if size += len(j.Payload); size > maxReply && len(reply.Jobs) > 0 {
			break
		}
		lease := strconv.Itoa(j.Attempts+1) + leaseMark + rand.Text()[:leaseText]
		place := schema.JobPlace{State: social.JobLeased, Job: j.ID, Lease: lease}
		w.Mutations = append(w.Mutations,
			store.Mutation{Key: j.Place().Key(r.User, r.Queue), Op: store.Remove, If: store.IfExists},
			store.Mutation{
				Key: place.Key(r.User, r.Queue), Op: store.Put, Value: []byte(j.Place().Text()),
				Fields: []store.FieldValue{schema.LeaseUntil(until)},
			})
		if j.Keyed {
			w.Mutations = append(w.Mutations, store.Mutation{Key: schema.JobKey(r.User, r.Queue, j.Key), Op: store.Remove})
		}
		reply.Jobs = append(reply.Jobs, leasedJob{ID: j.ID, Lease: lease, Payload: j.Payload, MaxAttempts: j.MaxAttempts, Until: until.UnixMilli()})
	}
	return reply, w, nil
}

// read returns the jobs waiting in the given places, and removes stale places. It returns none if
// the queue is paused, which the change log may not have reported yet.
func (b *Broker) read(ctx context.Context, r leaseRequest, taken []schema.JobPlace) (jobs []schema.JobRecord, _ error) {
	keys := make([]store.Key, len(taken)+1)
	for i, p := range taken {
		keys[i] = schema.Job(r.User, p.Job)
	}
	queue := schema.Queue(r.User, r.Queue)
	keys[len(taken)] = queue
	rows, err := b.cfg.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, err
	}
	if row := rows[len(taken)]; schema.IsSet(row, schema.FieldPaused) {
		b.mu.Lock()
		defer b.mu.Unlock()
		if q := b.queues[queue]; q != nil {
			q.paused = true
		}
		b.recheck = append(b.recheck, queue) // it may have been resumed since
		return nil, nil
	}
	for i, p := range taken {
		var j schema.JobRecord
		if rows[i].Exists() {
			if j, err = schema.DecodeJob(p.Job, rows[i]); err != nil {
				return nil, err
			}
		}
		if j.Place() == p {
			jobs = append(jobs, j)
		} else if b.lacksJob(rows[i], p) {
			b.postpone(p.Key(r.User, r.Queue))
		} else if err := b.moves.drop(ctx, r.User, r.Queue, p); err != nil { // after a network split, a job may have two places
			return nil, err
		}
	}
	return jobs, nil
}

// present returns those of the places that still exist.
func (b *Broker) present(ctx context.Context, r leaseRequest, taken []schema.JobPlace) (left []schema.JobPlace, err error) {
	rows, err := b.cfg.Rows.GetMany(ctx, placesOf(r, taken))
	for i := range rows {
		if rows[i].Exists() {
			left = append(left, taken[i])
		}
	}
	return left, err
}
