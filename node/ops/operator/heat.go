package operator

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/node/apitypes"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	// heatWindow is the length of a counting window. The results cover the current window
	// and the one before it.
	heatWindow = 30 * time.Second
	// heatKeys is the maximum number of keys that are counted in a window. A key with more than
	// 1/heatKeys of all writes is always among them.
	heatKeys = 256
	// heatTop is the maximum number of partitions, and of keys, that are reported.
	heatTop = 10
)

// Heat counts the writes that this node coordinates, by partition and by key.
type Heat struct {
	mu           sync.Mutex
	current, old *heatCount
}

// heatCount is one window. Its keys are counted by Space-Saving (Metwally, Agrawal
// and El Abbadi, "Efficient Computation of Frequent and Top-k Elements", 2005).
type heatCount struct {
	since      time.Time // by the monotonic clock
	partitions map[store.Partition]int
	keys       map[heatKey]heatTally
	floor      int // a lower bound on the counts, so the search for the minimum can stop at a key with this count
}

// heatKey stands for all rows of one family that belong to one owner. The second half of
// a row's key is not stored: it would reveal who blocks whom.
type heatKey struct {
	family    store.Family
	owner     string
	partition store.Partition
}

type heatTally struct{ writes, over int }

// NewHeat returns an empty Heat.
func NewHeat() *Heat { return &Heat{current: newHeatCount()} }

func newHeatCount() *heatCount {
	return &heatCount{since: time.Now(), partitions: map[store.Partition]int{}, keys: map[heatKey]heatTally{}}
}

// Record counts one write.
func (h *Heat) Record(p store.Partition, rows []store.Entry) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rotate()
	h.current.partitions[p]++
	for len(rows) > 0 {
		k, n := rows[0].Key, 1 // the entries of one home timeline are adjacent
		owner, _, _ := strings.Cut(k.Sort, "/")
		for under := owner + "/"; n < len(rows) && rows[n].Key.Family == k.Family && strings.HasPrefix(rows[n].Key.Sort, under); {
			n++
		}
		once := k.Family == schema.FamilyPost && rows[0].Row.Exists() // a new post would only evict keys that may be hot
		if rows = rows[n:]; !once && !schema.KindOf(k.Family).Private {
			h.current.count(heatKey{k.Family, owner, p}, n)
		}
	}
}

// rotate starts a new window if the current one is over.
func (h *Heat) rotate() {
	age := time.Since(h.current.since)
	if age < heatWindow {
		return
	}
	h.old = h.current
	if age >= 2*heatWindow {
		h.old = nil // there were no writes in the preceding window
	}
	h.current = newHeatCount()
}

// count increments the counter of a key. If the table is full, the key replaces the one
// with the fewest writes.
func (c *heatCount) count(k heatKey, writes int) {
	t, known := c.keys[k]
	if !known && len(c.keys) >= heatKeys {
		var least heatKey
		fewest := heatTally{writes: -1}
		for key, tally := range c.keys {
			if fewest.writes < 0 || tally.writes < fewest.writes {
				least, fewest = key, tally
			}
			if fewest.writes == c.floor {
				break
			}
		}
		c.floor = fewest.writes
		delete(c.keys, least)
		t = heatTally{writes: fewest.writes, over: fewest.writes}
	}
	t.writes += writes
	c.keys[k] = t
}

// top returns the hottest partitions and keys.
func (h *Heat) top() apitypes.Hot {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rotate()
	partitions, keys := map[store.Partition]int{}, map[heatKey]heatTally{}
	out := apitypes.Hot{Partitions: []apitypes.HotPartition{}, Keys: []apitypes.HotKey{}, Seconds: time.Since(h.current.since).Seconds()}
	for _, c := range []*heatCount{h.current, h.old} {
		if c == nil {
			continue
		}
		out.Seconds = time.Since(c.since).Seconds()
		for p, n := range c.partitions {
			partitions[p] += n
		}
		for k, t := range c.keys {
			keys[k] = heatTally{keys[k].writes + t.writes, keys[k].over + t.over}
		}
	}
	for p, n := range partitions {
		out.Partitions = append(out.Partitions, apitypes.HotPartition{Partition: int(p), Writes: n})
	}
	for k, t := range keys {
		out.Keys = append(out.Keys, apitypes.HotKey{
			Kind: familyName(k.family), Owner: k.owner, Partition: int(k.partition), Writes: t.writes, Over: t.over,
		})
	}
	out.Partitions = hottest(out.Partitions, func(a, b apitypes.HotPartition) int {
		return cmp.Or(b.Writes-a.Writes, a.Partition-b.Partition)
	})
	out.Keys = hottest(out.Keys, func(a, b apitypes.HotKey) int {
		return cmp.Or(b.Writes-a.Writes, cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Kind, b.Kind))
	})
	return out
}

func hottest[T any](list []T, order func(a, b T) int) []T {
	slices.SortFunc(list, order)
	return list[:min(len(list), heatTop)]
}
