package fanout

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	writes    prometheus.Counter
	mutations prometheus.Counter
	errors    prometheus.Counter
	skipped   prometheus.Counter
	takenOver prometheus.Counter
	repaired  prometheus.Counter
	delay     prometheus.Histogram
}

func newMetrics(r prometheus.Registerer, pending func() float64) *metrics {
	factory := promauto.With(r)
	counter := func(name, help string) prometheus.Counter {
		return factory.NewCounter(prometheus.CounterOpts{Namespace: "grapevine", Subsystem: "fanout", Name: name, Help: help})
	}
	factory.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "grapevine", Subsystem: "fanout", Name: "pending_changes",
		Help: "Changes in the log that are unread, or whose fan-out has not been confirmed by any node."}, pending)
	return &metrics{
		writes:    counter("writes_total", "Acknowledged fan-out writes."),
		mutations: counter("mutations_total", "Rows that these writes put or removed."),
		errors:    counter("errors_total", "Failed attempts that will be retried."),
		skipped:   counter("passed_total", "Changes skipped because they cannot be processed; see the log."),
		takenOver: counter("taken_over_total", "Changes in partitions that another node was leading when they arrived."),
		repaired:  counter("mended_total", "Derived rows that were repaired because they differed from their source or referred to a deleted account."),
		delay: factory.NewHistogram(prometheus.HistogramOpts{Namespace: "grapevine", Subsystem: "fanout", Name: "delay_seconds",
			Help:    "Time from reading a change until its fan-out is acknowledged.",
			Buckets: prometheus.ExponentialBuckets(0.001, 4, 8)}),
	}
}
