package node

import (
	"maps"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/services/platform/cache"
)

// cacheCollector is a Prometheus collector for the services' caches, by name. It reads their
// counters at each scrape.
type cacheCollector map[string]cache.Measured

// cachesOf returns the caches of services, whose names must be unique.
func cachesOf(services ...interface {
	Caches() map[string]cache.Measured
}) cacheCollector {
	all := cacheCollector{}
	for _, s := range services {
		maps.Copy(all, s.Caches())
	}
	return all
}

var (
	cacheHits      = cacheDesc("hits_total", "Cache hits.")
	cacheMisses    = cacheDesc("misses_total", "Cache misses.")
	cacheEvictions = cacheDesc("evictions_total", "Cache evictions.")
	cacheEntries   = cacheDesc("entries", "Values in a cache.")
	cacheBytes     = cacheDesc("bytes", "Total weight of the values in a cache.")
)

func cacheDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("grapevine_cache_"+name, help, []string{"cache"}, nil)
}

// Describe implements prometheus.Collector.
func (c cacheCollector) Describe(descs chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{cacheHits, cacheMisses, cacheEvictions, cacheEntries, cacheBytes} {
		descs <- d
	}
}

// Collect implements prometheus.Collector.
func (c cacheCollector) Collect(metrics chan<- prometheus.Metric) {
	for name, cache := range c {
		f := cache.Stats()
		counter := func(d *prometheus.Desc, v uint64) {
			metrics <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), name)
		}
		counter(cacheHits, f.Hits)
		counter(cacheMisses, f.Misses)
		counter(cacheEvictions, f.Evictions)
		metrics <- prometheus.MustNewConstMetric(cacheEntries, prometheus.GaugeValue, float64(f.Entries), name)
		metrics <- prometheus.MustNewConstMetric(cacheBytes, prometheus.GaugeValue, float64(f.Bytes), name)
	}
}
