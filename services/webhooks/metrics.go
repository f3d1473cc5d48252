package webhooks

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	attempts *prometheus.CounterVec
	dead     prometheus.Counter
}

func newMetrics(r prometheus.Registerer, w *Worker) *metrics {
	factory := promauto.With(r)
	gauge := func(name, help string, value func() float64) {
		factory.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "grapevine", Subsystem: "webhooks", Name: name, Help: help}, func() float64 {
			w.mu.Lock()
			defer w.mu.Unlock()
			return value()
		})
	}
	gauge("pending_deliveries", "Pending deliveries in the partitions that this node leads.",
		func() float64 { return float64(w.size) })
	gauge("active_attempts", "Attempts in progress.",
		func() float64 { return float64(w.active) })
	gauge("oldest_pending_seconds", "Age of the oldest pending delivery, or 0.", func() float64 {
		at, waits := w.oldest()
		if !waits {
			return 0
		}
		return w.cfg.Now().Sub(at).Seconds()
	})
	m := &metrics{
		attempts: factory.NewCounterVec(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "webhooks", Name: "attempts_total",
			Help: "Attempts by outcome: accepted (2xx), refused (any other response), unreachable (no response), withdrawn (nothing left to send)."},
			[]string{"outcome"}),
		dead: factory.NewCounter(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "webhooks", Name: "dead_total",
			Help: "Deliveries that failed permanently."}),
	}
	// Create each series at 0: rates and alerts miss the first event of a series that
	// begins with it.
	for _, outcome := range []string{"accepted", "refused", "unreachable", "withdrawn"} {
		m.attempts.WithLabelValues(outcome)
	}
	return m
}
