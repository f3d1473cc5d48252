package backups

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// Problems reports that no backup has succeeded yet, or that the newest is damaged or older than two
// intervals. Only nodes that are responsible for backups report this. The cause is only logged,
// because a monitor sees health problems.
func (w *Worker) Problems() []apitypes.HealthProblem {
	w.mu.Lock()
	defer w.mu.Unlock()
	what := "the last backup of the cluster is from " + w.last.UTC().Format("2006-01-02 15:04 UTC")
	switch {
	case w.idle:
		return nil
	case w.isDamaged:
		what = "the last backup of the cluster is damaged, and has not been replaced yet"
	case w.last.IsZero() && w.failures == 0:
		return nil
	case w.last.IsZero():
		what = "the cluster has no backup yet: it cannot be written, or cannot be read back"
	case w.cfg.Now().Sub(w.last) <= 2*w.cfg.Every:
		return nil
	}
	problem := finding.BackupFailing.Found("%s", what).OfNode()
	if w.failed != nil {
		problem.Task = TaskName
	}
	return []apitypes.HealthProblem{problem}
}

// Last returns when the newest sound backup that this node knows of began, or the zero time.
func (w *Worker) Last() time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.isDamaged {
		return time.Time{}
	}
	return w.last
}

// metrics exports the worker's backup state.
type metrics struct{ w *Worker }

var (
	lastDesc = prometheus.NewDesc("grapevine_backup_last_success_timestamp_seconds",
		"When the newest verified backup known to this node started, or 0. Use the maximum over all nodes.", nil, nil)
	intervalDesc = prometheus.NewDesc("grapevine_backup_interval_seconds",
		"Time from one scheduled backup to the next.", nil, nil)
	sizeDesc = prometheus.NewDesc("grapevine_backup_size_bytes",
		"Bytes stored by the last backup that this node made since it started, or 0. Blocks shared with earlier backups are not counted.", nil, nil)
	failuresDesc = prometheus.NewDesc("grapevine_backup_failures_total",
		"Failed scheduled backups on this node.", nil, nil)
)

// Describe implements prometheus.Collector.
func (metrics) Describe(out chan<- *prometheus.Desc) {
	out <- lastDesc
	out <- intervalDesc
	out <- sizeDesc
	out <- failuresDesc
}

// Collect implements prometheus.Collector.
func (m metrics) Collect(out chan<- prometheus.Metric) {
	m.w.mu.Lock()
	defer m.w.mu.Unlock()
	if m.w.cfg.Storage == nil {
		return
	}
	last := 0.0
	if !m.w.last.IsZero() {
		last = float64(m.w.last.UnixMilli()) / float64(time.Second/time.Millisecond)
	}
	out <- prometheus.MustNewConstMetric(lastDesc, prometheus.GaugeValue, last)
	out <- prometheus.MustNewConstMetric(intervalDesc, prometheus.GaugeValue, m.w.cfg.Every.Seconds())
	out <- prometheus.MustNewConstMetric(sizeDesc, prometheus.GaugeValue, float64(m.w.size))
	out <- prometheus.MustNewConstMetric(failuresDesc, prometheus.CounterValue, float64(m.w.total))
}
