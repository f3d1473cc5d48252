package node

import (
	"context"
	"os"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/atomicfile"
	"grapevine/node/clock"
	"grapevine/store/ring"
)

// setClock replaces the system clock in n.deps with the time that the nodes agree on. It must come first, before
// the network is confined to a cluster.
func (n *Node) setClock(metrics prometheus.Registerer) {
	file := n.deps.ClockFile
	text, _ := os.ReadFile(file) // without a saved time, none is doubted
	saved, _ := time.Parse(time.RFC3339, string(text))
	n.clock = clock.Start(context.Background(), clock.Config{
		Transport: n.deps.Transport, Members: n.deps.Members, System: n.deps.Now, Saved: saved, Log: n.log,
		Save: func(now time.Time) error {
			if file == "" {
				return nil
			}
			return atomicfile.Write(file, []byte(now.UTC().Format(time.RFC3339)))
		},
	})
	n.systemClock, n.deps.Now, n.started = n.deps.Now, n.clock.Now, time.Now()
	metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_clock_offset_seconds", Help: "How far the system clock is ahead of the time that the node uses.",
	}, func() float64 { return n.clock.Offset().Seconds() }))
}

func (n *Node) runClock(ctx context.Context) {
	n.clock.Run(ctx, func() (nodes int) {
		if view := n.store.RingView(); view != nil {
			for _, m := range view.Members() {
				if m.State != ring.Gone {
					nodes++
				}
			}
		}
		return nodes
	})
}

// onceSureOfTime is like onceServing, for work that is due at a time and cannot be undone.
func (n *Node) onceSureOfTime(run func(context.Context)) func() error {
	return n.onceServing(func(ctx context.Context) {
		if pollUntil(ctx, func() bool { return !n.clock.IsDoubted() }); ctx.Err() == nil {
			run(ctx)
		}
	})
}
