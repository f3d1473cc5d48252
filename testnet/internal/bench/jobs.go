package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/peers"
)

const (
	workers  = 16
	wakes    = 200 // jobs that a waiting worker gets
	payload  = `{"picture":"a name of some length","sizes":[320,640,1280]}`
	goalWake = 20 * time.Millisecond
)

// jobs measures how many jobs workers add to a queue, lease and complete, and how soon a waiting
// worker gets a new job.
func (b *bench) jobs(ctx context.Context) error {
	people, err := b.signUp(ctx, "worker", 1, 0)
	if err != nil {
		return err
	}
	owner := people[0]
	done := &series{name: fmt.Sprintf("jobs added, leased and completed by %d workers", workers), run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		conns := connect(workers, b.addrs())
		defer conns.close()
		return loadgen.Loop(ctx, workers, d, func(_ context.Context, worker, _ int) error { return doJob(conns[worker], owner.Token) })
	}}
	job := peers.Workload{Operation: peers.Job, Clients: workers, Text: payload}
	baselines := b.peer("a table in PostgreSQL, FOR UPDATE SKIP LOCKED", 0, job)
	if err := b.interleave(ctx, append([]*series{done}, baselines...)...); err != nil {
		return err
	}
	b.report.rates(done, baselines...)
	return b.wake(ctx, owner)
}

// doJob adds a job, leases the next one of the queue, and completes that.
func doJob(c *conn, token string) error {
	if _, err := c.call(render("POST", "/v1/queues/bench/jobs", token, []byte(`{"payload":`+payload+`}`))); err != nil {
		return err
	}
	r, err := c.call(render("POST", "/v1/queues/bench/lease", token, []byte(`{"wait":10}`)))
	if err != nil {
		return err
	}
	var leased client.Page[client.LeasedJob]
	if err := json.Unmarshal(r.body, &leased); err != nil {
		return err
	}
	if len(leased.Items) != 1 {
		return errors.New("no job was leased, although there is one for each worker")
	}
	body, err := json.Marshal(client.CompleteJob{Lease: leased.Items[0].Lease})
	if err != nil {
		return err
	}
	_, err = c.call(render("POST", "/v1/jobs/"+leased.Items[0].ID+"/complete", token, body))
	return err
}

// wake measures the time from a request that adds a job until a worker waiting at another node has
// it.
func (b *bench) wake(ctx context.Context, owner person) error {
	b.Say("jobs for a waiting worker")
	nodes := b.nodes.All()
	from, to := owner.As(nodes[0].Client), owner.As(nodes[len(nodes)-1].Client)
	var took []time.Duration
	for range wakes {
		var arrived time.Time
		got := make(chan error, 1)
		go func() {
			var err error
			arrived, err = awaitJob(ctx, to)
			got <- err
		}()
		if err := loadgen.Pause(ctx, 20*time.Millisecond); err != nil { // until the worker is waiting
			return errors.Join(err, <-got)
		}
		begun := time.Now()
		_, err := from.AddJob(ctx, "wake", client.NewJob{Payload: json.RawMessage(payload)})
		if err := errors.Join(err, <-got); err != nil {
			return err
		}
		took = append(took, arrived.Sub(begun))
	}
	s := loadgen.Summarise(took)
	b.report.add(Line{
		What: "job to a waiting worker", Value: s.P50.Seconds() * 1000, Unit: "ms", P50: s.P50, P99: s.P99,
		Goal: "p99 < " + goalWake.String(), Met: s.P99 < goalWake, Note: fmt.Sprintf("max %s, %d samples", loadgen.Short(s.Max), s.Count),
	})
	return nil
}

// awaitJob waits for a job. It completes the job, since an expiring lease would disturb a later
// measurement.
func awaitJob(ctx context.Context, c *client.Client) (arrived time.Time, err error) {
	jobs, err := c.LeaseJobs(ctx, "wake", client.LeaseJobs{Wait: 10})
	if arrived = time.Now(); err != nil {
		return arrived, err
	}
	if len(jobs) == 0 {
		return arrived, errors.New("a waiting worker got no job")
	}
	_, err = c.CompleteJob(ctx, jobs[0].ID, client.CompleteJob{Lease: jobs[0].Lease})
	return arrived, err
}
