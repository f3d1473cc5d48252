package search

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/social"
)

// measureIndex registers the metrics of an index.
func measureIndex(r prometheus.Registerer, lag, documents func() float64) {
	if r == nil {
		return
	}
	r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_search_lag_changes", Help: "Changes in the log that are not in the search index yet.",
	}, lag), prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "grapevine_search_documents", Help: "Posts and users in this node's search index.",
	}, documents))
}

type queryMetrics struct {
	seconds    *prometheus.HistogramVec
	unanswered prometheus.Counter
}

func newQueryMetrics(r prometheus.Registerer) *queryMetrics {
	m := &queryMetrics{
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "grapevine_search_seconds", Help: "Search duration, by type.",
			Buckets: prometheus.ExponentialBuckets(0.0005, 2, 14),
		}, []string{"type"}),
		unanswered: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_search_unanswered_total", Help: "Partitions that no node answered for, summed over searches.",
		}),
	}
	if r != nil {
		r.MustRegister(m.seconds, m.unanswered)
	}
	return m
}

// time starts to measure a search and returns the function that ends the measurement.
func (m *queryMetrics) time(kind social.SearchType) func() {
	begun := time.Now()
	return func() { m.seconds.WithLabelValues(string(kind)).Observe(time.Since(begun).Seconds()) }
}
