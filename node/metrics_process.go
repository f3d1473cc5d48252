//go:build !wasip1

package node

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/procfs"
)

// processMetrics returns Deps.Process and Deps.Usage.
func processMetrics() (all, usage prometheus.Gatherers) {
	many, few := prometheus.NewRegistry(), prometheus.NewRegistry()
	process := collectors.NewProcessCollector(collectors.ProcessCollectorOpts{})
	many.MustRegister(collectors.NewGoCollector(), process)
	if self, err := procfs.Self(); err == nil {
		many.MustRegister(storageMetrics{self})
	}
	few.MustRegister(process)
	return prometheus.Gatherers{many}, prometheus.Gatherers{few}
}

// storageMetrics exports Linux's count of the process's storage I/O. The kernel counts
// pages, including those of memory-mapped files, which Badger writes; reads from the page
// cache are not counted. Without this count in the kernel, nothing is exported.
type storageMetrics struct{ process procfs.Proc }

var (
	storageReadDesc = prometheus.NewDesc("grapevine_process_storage_read_bytes_total",
		"Bytes that the process read from storage.", nil, nil)
	storageWrittenDesc = prometheus.NewDesc("grapevine_process_storage_written_bytes_total",
		"Bytes that the process wrote to storage.", nil, nil)
)

// Describe implements prometheus.Collector.
func (storageMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- storageReadDesc
	out <- storageWrittenDesc
}

// Collect implements prometheus.Collector.
func (m storageMetrics) Collect(out chan<- prometheus.Metric) {
	io, err := m.process.IO()
	if err != nil {
		return
	}
	out <- prometheus.MustNewConstMetric(storageReadDesc, prometheus.CounterValue, float64(io.ReadBytes))
	out <- prometheus.MustNewConstMetric(storageWrittenDesc, prometheus.CounterValue, float64(io.WriteBytes))
}
