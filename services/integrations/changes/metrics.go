package changes

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	readers   prometheus.Gauge
	delivered prometheus.Counter
	resync    prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		readers: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "grapevine_changes_readers", Help: "Change feed consumers connected to this node.",
		}),
		delivered: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_changes_told_total", Help: "Changes sent to consumers by this node.",
		}),
		resync: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_changes_resets_total", Help: "Partitions sent again as a snapshot, because the consumer fell too far behind or an owner was lost.",
		}),
	}
	if r != nil {
		r.MustRegister(m.readers, m.delivered, m.resync)
	}
	return m
}
