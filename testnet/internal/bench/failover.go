package bench

import (
	"context"

	"fmt"
	"slices"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// Times of the failover measurement.
const (
	beforeKill = 2 * time.Second
	afterKill  = 8 * time.Second
	askEvery   = 20 * time.Millisecond
)

// failoverStats records what the clients of the surviving nodes observe after another node was
// killed.
type failoverStats struct {
	mu     sync.Mutex
	killed bool
	took   []time.Duration
	stall  time.Duration // longest time of a client without a success
	errors int
	first  error // the first of those errors
}

// failover kills the last node under load and measures the effect on clients of the
// others.
func (b *bench) failover(ctx context.Context) error {
	if len(b.Nodes) < 3 {
		return nil
	}
	b.Say("failover")
	victim, survivors := b.Nodes[len(b.Nodes)-1], b.Nodes[:len(b.Nodes)-1]
	stop, cancel := context.WithCancel(ctx)
	defer cancel()
	var w failoverStats
	var wait sync.WaitGroup
	clients := min(16, b.Clients)
	for i := range clients {
		wait.Go(func() { w.watch(stop, survivors[i%len(survivors)].Addr, b.people[i]) })
	}
	noticed, err := b.kill(ctx, victim, survivors, &w)
	cancel()
	wait.Wait()
	if err != nil {
		return err
	}
	s := loadgen.Summarise(w.took)
	b.report.add(Line{What: "killed node noticed by all", Value: noticed.Seconds() * 1000, Unit: "ms",
		Goal: "<= " + goalNotice.String(), Met: noticed <= goalNotice})
	b.report.add(Line{What: "longest wait of a client", Value: w.stall.Seconds() * 1000, Unit: "ms", P50: s.P50, P99: s.P99,
		Note: fmt.Sprintf("without a success after the kill; %d clients of the others", clients)})
	note := fmt.Sprintf("of %d in %s", s.Count, afterKill)
	if w.first != nil {
		note += fmt.Sprintf("; one was %.160q", w.first)
	}
	b.report.add(Line{What: "errors after the kill", Value: float64(w.errors), Unit: "requests", Note: note})
	return b.start(ctx, victim.Index)
}

// watch alternately posts and reads until ctx ends.
func (w *failoverStats) watch(ctx context.Context, addr string, p person) {
	c := &conn{addr: addr}
	defer c.close()
	last := time.Now()
	for n := 0; ctx.Err() == nil; n++ {
		request := readPost
		if n%2 == 0 {
			request = writePost
		}
		begun := time.Now()
		_, err := c.call(request(p, n))
		now := time.Now()
		w.record(now.Sub(begun), now.Sub(last), err)
		if err == nil {
			last = now
		}
	}
}

func (w *failoverStats) record(took, gap time.Duration, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.killed {
		return
	}
	w.took, w.stall = append(w.took, took), max(w.stall, gap)
	if err != nil {
		if w.errors == 0 {
			w.first = err
		}
		w.errors++
	}
}

// kill kills the victim, and returns how long after that all survivors considered it
// dead.
func (b *bench) kill(ctx context.Context, victim Node, survivors []Node, w *failoverStats) (noticed time.Duration, err error) {
	if err := loadgen.Pause(ctx, beforeKill); err != nil {
		return 0, err
	}
	if err := b.Kill(victim.Index); err != nil {
		return 0, err
	}
	at := time.Now()
	w.mu.Lock()
	w.killed = true
	w.mu.Unlock()
	within, cancel := context.WithTimeout(ctx, afterKill)
	defer cancel()
	for _, n := range b.nodes.All()[:len(survivors)] {
		for {
			members, err := n.Members(within)
			if err == nil && !slices.ContainsFunc(members, func(m client.Member) bool { return m.ID == victim.ID && m.Alive }) {
				break
			}
			if stop := loadgen.Pause(within, askEvery); stop != nil {
				return 0, fmt.Errorf("node %d still considers the killed node alive after %s: %w", n.Index, time.Since(at).Round(time.Millisecond), stop)
			}
		}
	}
	noticed = time.Since(at)
	return noticed, loadgen.Pause(ctx, time.Until(at.Add(afterKill)))
}
