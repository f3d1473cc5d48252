package jobs

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// The events that Service counts.
const (
	added   = "added"
	done    = "done"
	failed  = "failed" // and will be retried
	died    = "dead"
	snoozed = "snoozed"
)

func newEvents(r prometheus.Registerer) *prometheus.CounterVec {
	events := promauto.With(r).NewCounterVec(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "jobs", Name: "events_total",
		Help: "Job events on this node: added, done, failed (will be retried), dead (no more retries), snoozed (postponed without using an attempt)."}, []string{"event"})
	// Create each series at 0: rates and alerts miss the first event of a series that begins
	// with it.
	for _, event := range []string{added, done, failed, died, snoozed} {
		events.WithLabelValues(event)
	}
	return events
}

type metrics struct{ leased, expired prometheus.Counter }

func newMetrics(r prometheus.Registerer, b *Broker) *metrics {
	factory := promauto.With(r)
	gauge := func(name, help string, value func() float64) {
		factory.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "grapevine", Subsystem: "jobs", Name: name, Help: help}, func() float64 {
			b.mu.Lock()
			defer b.mu.Unlock()
			return value()
		})
	}
	counter := func(name, help string) prometheus.Counter {
		return factory.NewCounter(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "jobs", Name: name, Help: help})
	}
	gauge("leased", "Leased jobs in the partitions that this node leads.",
		func() float64 { return float64(len(b.leases.entries)) })
	gauge("oldest_due_seconds", "Age of the oldest due job in the partitions that this node leads, or 0. Paused queues are excluded.",
		func() float64 { return b.oldest().Seconds() })
	return &metrics{
		leased:  counter("leased_total", "Jobs that this node leased to workers."),
		expired: counter("expired_total", "Jobs that this node requeued because their lease expired."),
	}
}

// oldest returns how long the longest-waiting job has been due. The caller holds b.mu.
func (b *Broker) oldest() (age time.Duration) {
	now := b.cfg.Now()
	for _, q := range b.queues {
		for _, l := range q.levels {
			if len(l.next) > 0 && !q.paused {
				age = max(age, now.Sub(l.next[0].At))
			}
		}
	}
	return age
}
