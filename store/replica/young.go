package replica

import (
	"github.com/zeebo/xxh3"

	"grapevine/store"
)

// A generation of young takes 512 KiB, and errs about one key in 200.
const (
	youngWords = 1 << 16
	youngKeys  = 4 * youngWords
)

// young spares the applier the read before it writes a new row. It knows that a key is not in
// the engine if the key's stamp (Config.Stamp) is above the horizon of its partition, and the key
// is not in a Bloom filter. When keys are dropped from the filter, the horizons rise above them.
// Only the applier uses it.
type young struct {
	horizon     []uint64 // by partition, so that a stamp from a wrong clock harms only one
	now, before generation
}

type generation struct {
	filter  []uint64 // nil while it is empty
	highest []uint64 // stamp, by partition
	keys    int
}

// trace is what young keeps of a key. The stamp is 0 if it has none.
type trace struct{ stamp, hash uint64 }

func (s *Store) traceOf(k store.Key) trace {
	return trace{s.cfg.Stamp(k), xxh3.HashStringSeed(k.Sort, uint64(k.Slot)<<8|uint64(k.Family))}
}

// bits returns four bits of one word, so that a key costs one access to memory.
func (t trace) bits() (word, bits uint64) {
	return t.hash >> 32 % youngWords, 1<<(t.hash%64) | 1<<(t.hash>>6%64) | 1<<(t.hash>>12%64) | 1<<(t.hash>>18%64)
}

func (g *generation) mayHave(p store.Partition, t trace) bool {
	word, bits := t.bits()
	return g.filter != nil && t.stamp <= g.highest[p] && g.filter[word]&bits == bits
}

// lacks reports whether a key is surely not in the engine.
func (y *young) lacks(p store.Partition, t trace) bool {
	return t.stamp > y.horizon[p] && !y.now.mayHave(p, t) && !y.before.mayHave(p, t)
}

// add must be called before a key is put into the engine.
func (y *young) add(p store.Partition, t trace) {
	if t.stamp <= y.horizon[p] {
		return
	}
	if y.now.filter == nil || y.now.keys == youngKeys {
		y.forget(&y.before)
		y.before, y.now = y.now, generation{filter: make([]uint64, youngWords), highest: make([]uint64, len(y.horizon))}
	}
	word, bits := t.bits()
	y.now.filter[word] |= bits
	y.now.highest[p] = max(y.now.highest[p], t.stamp)
	y.now.keys++
}

func (y *young) forget(g *generation) {
	for p, stamp := range g.highest {
		y.horizon[p] = max(y.horizon[p], stamp)
	}
	*g = generation{}
}
