package blocks

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/store"
)

// metrics counts the blocks on this node's disk, by the first byte of their IDs, and operations on
// them.
type metrics struct {
	mu      sync.Mutex
	tallies [256]Tally

	fetched prometheus.Counter
	damaged prometheus.Counter
}

// Tally is a number of blocks, and their size.
type Tally struct{ Blocks, Bytes int64 }

func newMetrics(r prometheus.Registerer, missing func() int64) *metrics {
	m := &metrics{
		fetched: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_blocks_fetched_total", Help: "Missing file blocks that this node fetched from other owners.",
		}),
		damaged: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "grapevine_blocks_damaged_total", Help: "Damaged file blocks found on this node's disk.",
		}),
	}
	if r != nil {
		r.MustRegister(m.fetched, m.damaged,
			prometheus.NewGaugeFunc(prometheus.GaugeOpts{
				Name: "grapevine_blocks_missing", Help: "File blocks that this node owns but has not been able to fetch yet.",
			}, func() float64 { return float64(missing()) }),
			prometheus.NewGaugeFunc(prometheus.GaugeOpts{
				Name: "grapevine_blocks", Help: "File blocks on this node's disk.",
			}, func() float64 { return float64(m.total().Blocks) }),
			prometheus.NewGaugeFunc(prometheus.GaugeOpts{
				Name: "grapevine_blocks_bytes", Help: "Size of the file blocks on this node's disk.",
			}, func() float64 { return float64(m.total().Bytes) }))
	}
	return m
}

func (m *metrics) count(id store.BlockID, blocks, bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tallies[id[0]].Blocks += blocks
	m.tallies[id[0]].Bytes += bytes
}

// recount corrects the tally of the blocks whose IDs begin with the given byte.
func (m *metrics) recount(first byte, held []Held) {
	t := Tally{Blocks: int64(len(held))}
	for _, h := range held {
		t.Bytes += h.Bytes
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tallies[first] = t
}

func (m *metrics) total() (sum Tally) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.tallies {
		sum.Blocks += t.Blocks
		sum.Bytes += t.Bytes
	}
	return sum
}
