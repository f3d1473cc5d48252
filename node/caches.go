package node

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/config"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// smallCacheMB is the memory for caches of an assembled node whose Config has none, as in a simulation.
const smallCacheMB = 128

// cacheSizes has the size limit of each cache, in bytes.
type cacheSizes struct {
	blocks uint64 // of the engine's tables
	rows   uint64
	values uint64 // computed from rows; only these have many pointers for the garbage collector to follow
}

// cacheSizesOf divides --cache-mb among the caches.
func cacheSizesOf(cfg config.Config) cacheSizes {
	total := uint64(cmp.Or(cfg.CacheMB, smallCacheMB)) << 20
	return cacheSizes{blocks: total / 4, rows: total * 3 / 8, values: total * 3 / 8}
}

// openCache creates the cache that the services share.
func (n *Node) openCache(metrics prometheus.Registerer) (err error) {
	if n.cache, err = schema.NewCache(n.store, cacheSizesOf(n.cfg).values); err != nil {
		return fmt.Errorf("cache: %w", err)
	}
	n.invalidators.add(n.cache.Invalidate)
	return metrics.Register(cacheCollector(n.cacheStats))
}

// cacheStats returns the statistics of the caches by name.
func (n *Node) cacheStats() map[string]store.CacheStats {
	all := n.cache.Stats()
	all[apitypes.RowCache] = n.store.CacheStats()
	return all
}

// callbacks are functions that the store calls. It starts before they exist.
type callbacks[T any] struct{ all atomic.Pointer[[]func(T)] }

// add registers a function. It is only for use during startup.
func (c *callbacks[T]) add(fn func(T)) {
	all := []func(T){fn}
	if earlier := c.all.Load(); earlier != nil {
		all = slices.Concat(*earlier, all)
	}
	c.all.Store(&all)
}

func (c *callbacks[T]) call(v T) {
	if all := c.all.Load(); all != nil {
		for _, fn := range *all {
			fn(v)
		}
	}
}

// cacheCollector is a Prometheus collector for caches. It reads their counters at each scrape.
type cacheCollector func() map[string]store.CacheStats

var (
	cacheHits      = cacheDesc("hits_total", "Cache hits.")
	cacheMisses    = cacheDesc("misses_total", "Cache misses.")
	cacheEvictions = cacheDesc("evictions_total", "Cache evictions.")
	cacheEntries   = cacheDesc("entries", "Values in a cache.")
	cacheBytes     = cacheDesc("bytes", "Estimated memory of the values in a cache.")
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
	for name, f := range c() {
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
