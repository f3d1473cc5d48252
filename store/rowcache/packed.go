package rowcache

import (
	"bytes"
	"slices"
	"sort"

	"grapevine/crdt"
	"grapevine/store"
)

// packed is a sorted list of encoded rows. It has three pointers however long it is, so a large
// cache adds little to the work of the garbage collector.
type packed struct {
	keys, rows []byte
	ends       []offsets
}

// offsets is a position in packed.keys and in packed.rows.
type offsets struct{ key, row uint32 }

func (p *packed) len() int { return len(p.ends) }

func (p *packed) size() int { return cap(p.keys) + cap(p.rows) + 8*cap(p.ends) }

func (p *packed) start(i int) offsets {
	if i == 0 {
		return offsets{}
	}
	return p.ends[i-1]
}

func (p *packed) key(i int) []byte { return p.keys[p.start(i).key:p.ends[i].key] }

// search returns the position of the first row whose key is not less than key, and whether it is equal.
func (p *packed) search(key string) (int, bool) {
	i := sort.Search(p.len(), func(i int) bool { return string(p.key(i)) >= key })
	return i, i < p.len() && string(p.key(i)) == key
}

// within returns the positions of the rows in a span.
func (p *packed) within(s span) (from, to int) {
	from, _ = p.search(s.lo)
	to, _ = p.search(max(s.lo, s.hi))
	return from, to
}

// replace replaces the rows at some positions. entries must be in ascending order.
func (p *packed) replace(from, to int, entries ...store.Entry) {
	lo, hi := p.start(from), p.start(to)
	var added packed
	for _, e := range entries {
		added.keys, added.rows = append(added.keys, e.Key.Sort...), e.Row.Append(added.rows)
		added.ends = append(added.ends, offsets{lo.key + uint32(len(added.keys)), lo.row + uint32(len(added.rows))})
	}
	for i := to; i < p.len(); i++ {
		p.ends[i].key += lo.key + uint32(len(added.keys)) - hi.key
		p.ends[i].row += lo.row + uint32(len(added.rows)) - hi.row
	}
	p.keys = slices.Replace(p.keys, int(lo.key), int(hi.key), added.keys...)
	p.rows = slices.Replace(p.rows, int(lo.row), int(hi.row), added.rows...)
	p.ends = slices.Replace(p.ends, from, to, added.ends...)
}

// row returns a copy of the row at a position.
func (p *packed) row(i int) crdt.Row {
	row, _, _ := crdt.ConsumeRow(bytes.Clone(p.rows[p.start(i).row:p.ends[i].row])) // encoded by replace
	return row
}

// entries returns copies of the rows at some positions, as entries of a range's slot and family.
func (p *packed) entries(r store.Range, from, to int) []store.Entry {
	if from == to {
		return nil
	}
	lo, hi := p.start(from), p.start(to)
	keys, rows := string(p.keys[lo.key:hi.key]), bytes.Clone(p.rows[lo.row:hi.row])
	all := make([]store.Entry, to-from)
	for i := range all {
		all[i].Key = store.Key{Slot: r.Slot, Family: r.Family, Sort: keys[p.start(from+i).key-lo.key : p.ends[from+i].key-lo.key]}
		all[i].Row, rows, _ = crdt.ConsumeRow(rows) // encoded by replace
	}
	return all
}
