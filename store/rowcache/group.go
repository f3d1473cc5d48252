package rowcache

import (
	"slices"
	"sort"
	"sync"

	"grapevine/crdt"
	"grapevine/store"
)

const (
	// maxUnread is the maximum number of changes applied to a group between two reads. Applying
	// that many costs about as much as reading the rows again, so a group that is mostly written is
	// dropped.
	maxUnread = 64
	// minGrowth is the minimum number of rows that changes may add to a group before it is emptied.
	// Without emptying, a timeline whose first page alone is read would grow for ever.
	minGrowth = 64
	// maxGroupBytes is the maximum size of a group. It also limits the cost of inserting a row.
	maxGroupBytes = 1 << 20

	// Estimates of the memory that a group, a row and a span take besides their keys and values.
	groupBytes, rowBytes, fieldBytes, spanBytes = 320, 224, 80, 192
)

// group is the cached rows of one family in one slot.
type group struct {
	version uint64

	mu      sync.Mutex
	changed uint64 // the position of the last change
	unread  int    // changes since the last read
	weighed int    // size in bytes last reported to the cache
	content
}

// content is the cached data of a group.
type content struct {
	rows     []store.Entry // all existing rows in known, ascending
	known    spans         // the examined keys, plus all keys after the last row that existed at the first read
	examined spans         // the keys that reads have examined
	hasLast  bool          // known extends to infinity
	bytes    int
	added    int // rows that changes have added
}

func sizeOf(e store.Entry) int {
	n := rowBytes + len(e.Key.Sort)
	for _, b := range e.Row.Births {
		n += len(b.Value)
	}
	for _, f := range e.Row.Fields {
		n += fieldBytes + len(f.Value)
	}
	return n
}

// index returns the position of the first row whose key is not less than key.
func (c *content) index(key string) int {
	return sort.Search(len(c.rows), func(i int) bool { return c.rows[i].Key.Sort >= key })
}

// get returns a row, and whether it is known. A row counts as absent only if a read found it
// absent: a caller that learns of a new row in another way, such as from a timeline, may request it
// before its change arrives.
func (c *content) get(key string) (crdt.Row, bool) {
	if i := c.index(key); i < len(c.rows) && c.rows[i].Key.Sort == key {
		return c.rows[i].Row, true
	}
	return crdt.Row{}, c.examined.has(key)
}

// scan returns the rows of a range in ascending order, without copying them, and whether they are known.
func (c *content) scan(r store.Range) ([]store.Entry, bool) {
	s := spanOf(r)
	rows := c.rows[c.index(s.lo):c.index(max(s.lo, s.hi))]
	switch {
	case len(rows) < r.Limit:
	case r.Reverse:
		rows = rows[len(rows)-r.Limit:]
		s.lo = rows[0].Key.Sort
	default:
		rows = rows[:r.Limit]
		s.hi = next(rows[len(rows)-1].Key.Sort)
	}
	return rows, c.known.covers(s)
}

// replace replaces the rows in a span. rows must be in ascending order.
func (c *content) replace(s span, rows ...store.Entry) {
	from, to := c.index(s.lo), c.index(max(s.lo, s.hi))
	for _, e := range c.rows[from:to] {
		c.bytes -= sizeOf(e)
	}
	for _, e := range rows {
		c.bytes += sizeOf(e)
	}
	c.rows = slices.Replace(c.rows, from, to, rows...)
}

// addResult adds the result of a read.
func (c *content) addResult(read store.Read, result Result) {
	if result.HasLast && !c.hasLast {
		c.known, c.hasLast = c.known.with(span{next(result.Last), infinity}), true
	}
	if result.Count != len(result.Entries) {
		return
	}
	s, rows := span{read.Prefix, next(read.Prefix)}, result.Entries
	if read.Kind != store.ReadRow {
		s = examined(read.Range, rows)
	}
	if read.Reverse {
		rows = slices.Clone(rows)
		slices.Reverse(rows)
	}
	c.replace(s, rows...)
	c.known, c.examined = c.known.with(s), c.examined.with(s)
}

// change applies the new state of a row whose key is known.
func (c *content) change(e store.Entry) {
	s, before := span{e.Key.Sort, next(e.Key.Sort)}, len(c.rows)
	if e.Row.Exists() {
		c.replace(s, e)
	} else {
		c.replace(s)
	}
	c.added += len(c.rows) - before
}

func (c *content) size() int { return groupBytes + c.bytes + spanBytes*len(c.examined) }

func (c *content) overgrown() bool {
	return c.size() > maxGroupBytes || c.added > max(minGrowth, len(c.rows)/2)
}
