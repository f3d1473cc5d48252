package integrations_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/testnet/realnode"
)

// BenchmarkLeaseAmong measures how long a lease takes, through HTTP, on a node with 1,000 waiting
// jobs and on one with 100,000. It alternates between them, and reports the ratio of their medians.
func BenchmarkLeaseAmong(b *testing.B) {
	few, many := withJobs(b, 1000), withJobs(b, 100_000)
	for _, most := range []int{1, 100} {
		b.Run(fmt.Sprint("max=", most), func(b *testing.B) {
			var short, long []time.Duration
			for b.Loop() {
				short, long = append(short, timeLease(b, few, most)), append(long, timeLease(b, many, most))
			}
			median := func(times []time.Duration) float64 {
				slices.Sort(times)
				return float64(times[len(times)/2].Microseconds())
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(median(short), "µs/1,000")
			b.ReportMetric(median(long), "µs/100,000")
			b.ReportMetric(median(long)/median(short), "ratio")
		})
	}
}

// withJobs returns a client for a new node with the given number of jobs waiting in queue q.
func withJobs(b *testing.B, waiting int) *client.Client {
	at := client.New("http://" + realnode.StartMany(b, 1)[0].HTTP)
	ada, err := at.SignUp(b.Context(), client.SignUp{Username: "ada", Password: "a long password"})
	if err != nil {
		b.Fatal(err)
	}
	c := at.With(client.WithToken(ada.Session.Token))
	for range waiting / client.MaxJobsAdded {
		addJobs(b, c, client.MaxJobsAdded)
	}
	return c
}

func addJobs(b *testing.B, c *client.Client, n int) {
	jobs := slices.Repeat([]client.NewJob{{Payload: json.RawMessage(`{"picture":7}`)}}, n)
	if _, err := c.AddJobs(b.Context(), "q", client.NewJobs{Jobs: jobs}); err != nil {
		b.Fatal(err)
	}
}

// timeLease returns how long a lease takes. It then completes the jobs, and adds the same number of
// new ones.
func timeLease(b *testing.B, c *client.Client, most int) time.Duration {
	began := time.Now()
	leased, err := c.LeaseJobs(b.Context(), "q", client.LeaseJobs{Max: most, Wait: 10})
	took := time.Since(began)
	if err != nil || len(leased) == 0 {
		b.Fatalf("leased %d jobs, %v", len(leased), err)
	}
	for _, j := range leased {
		if _, err := c.CompleteJob(b.Context(), j.ID, client.CompleteJob{Lease: j.Lease}); err != nil {
			b.Fatal(err)
		}
	}
	addJobs(b, c, len(leased))
	return took
}
