package replica

import (
	"github.com/zeebo/xxh3"

	"grapevine/store"
)

// A generation of keyFilter takes 512 KiB and has a false positive rate of about 1 in 200.
const (
	filterWords = 1 << 16
	filterKeys  = 4 * filterWords
)

// keyFilter lets the applier skip the read before it writes a new row. A key is known to be absent
// from the engine if its stamp (Config.Stamp) is above the horizon of its partition and the key is
// not in a Bloom filter. When keys are evicted from the filter, the horizons are raised above their
// stamps. Only the applier uses it.
type keyFilter struct {
	horizon           []uint64 // by partition, so that a stamp from a wrong clock affects only one
	current, previous filterGeneration
}

type filterGeneration struct {
	filter  []uint64 // nil while it is empty
	highest []uint64 // stamp, by partition
	keys    int
}

// keySummary is the stamp and hash of a key. The stamp is 0 if the key has none.
type keySummary struct{ stamp, hash uint64 }

func (ap *applier) summarize(k store.Key) keySummary {
	summary := keySummary{hash: xxh3.HashStringSeed(k.Sort, uint64(k.Slot)<<8|uint64(k.Family))}
	if !k.Family.IsIndex() { // the filter does not see their rows
		summary.stamp = ap.cfg.Stamp(k)
	}
	return summary
}

// bits returns four bits within one word, so that a key costs one memory access.
func (t keySummary) bits() (word, bits uint64) {
	return t.hash >> 32 % filterWords, 1<<(t.hash%64) | 1<<(t.hash>>6%64) | 1<<(t.hash>>12%64) | 1<<(t.hash>>18%64)
}

func (g *filterGeneration) mayHave(p store.Partition, t keySummary) bool {
	word, bits := t.bits()
	return g.filter != nil && t.stamp <= g.highest[p] && g.filter[word]&bits == bits
}

// absent reports whether a key is definitely not in the engine.
func (y *keyFilter) absent(p store.Partition, t keySummary) bool {
	return t.stamp > y.horizon[p] && !y.current.mayHave(p, t) && !y.previous.mayHave(p, t)
}

// add must be called before a key is put into the engine.
func (y *keyFilter) add(p store.Partition, t keySummary) {
	if t.stamp <= y.horizon[p] {
		return
	}
	if y.current.filter == nil || y.current.keys == filterKeys {
		y.evict(&y.previous)
		y.previous, y.current = y.current, filterGeneration{filter: make([]uint64, filterWords), highest: make([]uint64, len(y.horizon))}
	}
	word, bits := t.bits()
	y.current.filter[word] |= bits
	y.current.highest[p] = max(y.current.highest[p], t.stamp)
	y.current.keys++
}

func (y *keyFilter) evict(g *filterGeneration) {
	for p, stamp := range g.highest {
		y.horizon[p] = max(y.horizon[p], stamp)
	}
	*g = filterGeneration{}
}
