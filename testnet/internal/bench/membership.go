package bench

import (
	"context"
	"fmt"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// The light load that clients send while a node joins.
const (
	lightRate    = 50 // requests per second
	beforeJoin   = 20 * time.Second
	lightBacklog = 50 // changes that the load alone may leave waiting on a node
)

// transfers are the metrics that count the partitions which a node has yet to receive or give up.
var transfers = []string{`grapevine_partitions{state="coming"}`, `grapevine_partitions{state="moved"}`, "grapevine_transfers_running"}

// restart measures, on every cluster, the time from the start of a stopped node until it is ready.
func (b *bench) restart(ctx context.Context) error {
	for _, t := range b.targets {
		b.Say(t.Name + ": restart a node")
		if _, err := t.awaitIdle(ctx, 0); err != nil {
			return err
		}
		index := t.Nodes[0].Index
		if err := t.End(index); err != nil {
			return err
		}
		began := time.Now()
		if err := t.start(ctx, index); err != nil {
			return err
		}
		took := time.Since(began)
		used, err := usageOf(t.Nodes[0].PID)
		if err != nil {
			return err
		}
		b.report.add(Line{What: b.label("restart of a node", t), Value: took.Seconds(), Unit: "s",
			Note: fmt.Sprintf("until it was ready; %.1f s of its CPU time", used.cpu)})
		b.show()
	}
	return nil
}

// join adds a node to every cluster, under a light load.
func (b *bench) join(ctx context.Context) error {
	for _, t := range b.targets {
		if t.Borrowed {
			b.Say("join is left out, since it would change the running testnet")
			continue
		}
		if err := b.joinOne(ctx, t); err != nil {
			return fmt.Errorf("%s: %w", t.Name, err)
		}
		b.show()
	}
	return nil
}

func (b *bench) joinOne(ctx context.Context, t *target) error {
	if err := b.warm(ctx, t, ordinary()); err != nil {
		return err
	}
	if _, err := t.drain(ctx); err != nil {
		return err
	}
	b.Say(fmt.Sprintf("%s: %d requests a second, and a new node after %s", t.Name, lightRate, beforeJoin))
	calm, err := b.underLightLoad(ctx, t, func() error { return loadgen.Pause(ctx, beforeJoin) })
	if err != nil {
		return err
	}
	busy, err := b.underLightLoad(ctx, t, func() error { return b.grow(ctx, t) })
	if err != nil {
		return err
	}
	idle, err := t.drain(ctx)
	if err != nil {
		return err
	}
	moved := busy.to.at.Sub(busy.from.at)
	clients := (calm.to.cpu - calm.from.cpu) * moved.Seconds() / calm.to.at.Sub(calm.from.at).Seconds()
	cost := Line{What: "  CPU time, all nodes", Value: idle.cpu - busy.from.cpu - clients, Unit: "s",
		Note: fmt.Sprintf("without the clients' %.1f s", clients)}
	if t.importCPU > 0 {
		cost.Ratio, cost.Of, cost.Note = cost.Value/t.importCPU, "import", "of the import; "+cost.Note
	}
	before, during := calm.line("  clients' p99 before"), busy.line("  clients' p99 meanwhile")
	if before.Value > 0 {
		during.Ratio, during.Of = during.Value/before.Value, before.What
	}
	b.report.add(Line{What: b.label("join of a node", t), Value: idle.at.Sub(busy.from.at).Seconds(), Unit: "s",
		Note: fmt.Sprintf("until the nodes were idle; its data was moved and indexed after %s", moved.Round(time.Second))})
	b.report.add(cost)
	b.report.add(before)
	b.report.add(during)
	return nil
}

// grow adds a node, and waits until its partitions have moved and their changes are processed.
func (b *bench) grow(ctx context.Context, t *target) error {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, drainTimeout)
	defer cancel()
	if err := t.start(ctx, len(t.Nodes)+1); err != nil {
		return err
	}
	added := t.nodes.All()[len(t.Nodes)-1].With(client.WithToken(t.Operator))
	for {
		health, err := added.Health(ctx)
		if err == nil && health.RingState == "active" {
			break
		}
		if stop := loadgen.Pause(ctx, idleStep); stop != nil {
			return fmt.Errorf("the new node is %q instead of active: %w", health.RingState, stop)
		}
	}
	b.Say(fmt.Sprintf("%s: the new node is active after %s", t.Name, time.Since(began).Round(time.Second)))
	if err := t.awaitAtMost(ctx, 0, transfers); err != nil {
		return err
	}
	b.Say(fmt.Sprintf("%s: the others have dropped its partitions after %s", t.Name, time.Since(began).Round(time.Second)))
	return t.awaitAtMost(ctx, lightBacklog, backlogs)
}

// period is what clients observed between two moments.
type period struct {
	from, to moment
	took     []time.Duration // of all requests, including those that failed
	failed   int
}

func (p period) line(what string) Line {
	s := loadgen.Summarise(p.took)
	return Line{What: what, Value: s.P99.Seconds() * 1000, Unit: "ms", P50: s.P50, P99: s.P99,
		Note: fmt.Sprintf("%d requests, of which %d failed", s.Count, p.failed)}
}

// underLightLoad sends the mixture at lightRate to the present nodes until do returns. A request is
// timed from when it was due, so that a stall counts for all requests that it delays.
func (b *bench) underLightLoad(ctx context.Context, t *target, do func() error) (p period, err error) {
	if p.from, err = t.now(); err != nil {
		return p, err
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	conns, sources := connect(b.Clients, t.addrs()), t.population.nextTurn(b.Clients)
	defer conns.close()
	var mu sync.Mutex
	var clients sync.WaitGroup
	for i, v := range sources {
		clients.Go(func() {
			kinds := ordinary()
			for n := i; ; n += len(sources) {
				due := p.from.at.Add(time.Duration(n) * time.Second / lightRate)
				if loadgen.Pause(ctx, time.Until(due)) != nil || ctx.Err() != nil {
					return
				}
				_, err := conns[i].call(draw(kinds, v.random).request(v.as(v.random.IntN(v.readers))))
				mu.Lock()
				if p.took = append(p.took, time.Since(due)); err != nil {
					p.failed++
				}
				mu.Unlock()
			}
		})
	}
	err = do()
	stop()
	clients.Wait()
	if err == nil {
		p.to, err = t.now()
	}
	return p, err
}
