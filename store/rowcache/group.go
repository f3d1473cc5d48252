package rowcache

import (
	"slices"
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

	// Estimates of the memory that a group and a span take.
	groupBytes, spanBytes = 320, 192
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
	rows     packed // all existing rows in known, and those that were read one by one
	known    spans  // the examined keys, plus all keys after the last row that existed at the first read
	examined spans  // the keys that scans have examined, and those that were found absent
	hasLast  bool   // known extends to infinity
	added    int    // rows that changes have added
}

// get returns a row, and whether it is known. A row counts as absent only if a read found it
// absent: a caller that learns of a new row in another way, such as from a timeline, may request it
// before its change arrives.
func (c *content) get(key string) (crdt.Row, bool) {
	if i, found := c.rows.search(key); found {
		return c.rows.row(i), true
	}
	return crdt.Row{}, c.examined.has(key)
}

// scan returns the positions of the rows of a range, and whether they are known.
func (c *content) scan(r store.Range) (from, to int, known bool) {
	s := spanOf(r)
	from, to = c.rows.within(s)
	switch {
	case to-from < r.Limit:
	case r.Reverse:
		from = to - r.Limit
		s.lo = string(c.rows.key(from))
	default:
		to = from + r.Limit
		s.hi = next(string(c.rows.key(to - 1)))
	}
	return from, to, c.known.covers(s)
}

// addResult adds the result of a read.
func (c *content) addResult(read store.Read, result Result) {
	if result.HasLast && !c.hasLast {
		c.known, c.hasLast = c.known.with(span{next(result.Last), infinity}), true
	}
	if result.Count != len(result.Entries) {
		return
	}
	s, rows := only(read.Prefix), result.Entries
	if read.Kind != store.ReadRow {
		s = examined(read.Range, rows)
	}
	if read.Reverse {
		rows = slices.Clone(rows)
		slices.Reverse(rows)
	}
	from, to := c.rows.within(s)
	c.rows.replace(from, to, rows...)
	if read.Kind != store.ReadRow || len(rows) == 0 {
		c.examine(s)
	}
}

func (c *content) examine(s span) {
	c.known, c.examined = c.known.with(s), c.examined.with(s)
}

// change applies the new state of a row, if the row is cached or would be.
func (c *content) change(k store.Key, state func() crdt.Row) {
	i, found := c.rows.search(k.Sort)
	if !found && !c.known.has(k.Sort) {
		return
	}
	switch e := (store.Entry{Key: k, Row: state()}); {
	case e.Row.Exists() && found:
		c.rows.replace(i, i+1, e)
	case e.Row.Exists():
		c.rows.replace(i, i, e)
		c.added++
	case found:
		c.rows.replace(i, i+1)
		c.examine(only(k.Sort))
		c.added--
	}
}

func (c *content) size() int { return groupBytes + c.rows.size() + spanBytes*len(c.examined) }

func (c *content) overgrown() bool {
	return c.size() > maxGroupBytes || c.added > max(minGrowth, c.rows.len()/2)
}
