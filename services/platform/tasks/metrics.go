package tasks

import "github.com/prometheus/client_golang/prometheus"

var (
	successDesc = prometheus.NewDesc("grapevine_task_last_success_timestamp_seconds",
		"When a periodic task last succeeded on this node, in Unix seconds; 0 if it has not.", []string{"task"}, nil)
	failuresDesc = prometheus.NewDesc("grapevine_task_failures_total",
		"Failed runs of a periodic task.", []string{"task"}, nil)
	busyDesc = prometheus.NewDesc("grapevine_task_run_seconds_total",
		"Time that the runs of a periodic task have taken.", []string{"task"}, nil)
)

// Describe implements prometheus.Collector.
func (*Runner) Describe(out chan<- *prometheus.Desc) {
	out <- successDesc
	out <- failuresDesc
	out <- busyDesc
}

// Collect implements prometheus.Collector.
func (r *Runner) Collect(out chan<- prometheus.Metric) {
	for _, s := range r.Status() {
		succeeded := float64(max(s.LastSuccess.Unix(), 0))
		out <- prometheus.MustNewConstMetric(successDesc, prometheus.GaugeValue, succeeded, s.Name)
		out <- prometheus.MustNewConstMetric(failuresDesc, prometheus.CounterValue, float64(s.Failures), s.Name)
		out <- prometheus.MustNewConstMetric(busyDesc, prometheus.CounterValue, s.Busy.Seconds(), s.Name)
	}
}
