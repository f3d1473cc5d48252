package badgerdb

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"github.com/tidwall/btree/v2"

	"grapevine/store"
)

// bufferBytes is the size of a buffer, and of its journal. The first buffer has idleBytes, so that
// a node which writes little needs little memory.
const bufferBytes, idleBytes = 32 << 20, 2 << 20

// buffer holds the operations that will become one Badger version, in key order. It is append-only,
// so an entry count identifies a state of the buffer. There is one writer.
//
// Keys with the same first four bytes form a run. Most runs are short, and most new keys sort last
// in their run, so an insertion touches little memory. Entries contain no pointers for the garbage
// collector to follow. With a single B-tree of all keys, a durable post costs an eighth more.
type buffer struct {
	version uint64
	data    []byte // the content of its journal

	mu      sync.RWMutex
	entries []entry // in the order of writing
	runs    map[int64]*run
	heads   btree.Set[int64] // of the runs
}

// entry is an operation. With a fifth field, the compiler would not keep it in registers.
type entry struct {
	key, value, end uint32 // offsets in data; the value of a delete has the length -1
	before          int32  // the entry that it replaces, or none
}

func (e entry) deletes() bool { return e.end < e.value }

const none = -1

func newBuffer(version uint64, data []byte) *buffer {
	return &buffer{version: version, data: data, runs: map[int64]*run{}}
}

// appendOp encodes an operation: the length of its key; 0 for a delete, or one more than the
// length of its value; key and value.
func appendOp(b []byte, op store.BatchOp) []byte {
	b = binary.AppendUvarint(b, uint64(len(op.Key)))
	if op.Delete {
		return append(append(b, 0), op.Key...)
	}
	b = binary.AppendUvarint(b, uint64(len(op.Value))+1)
	return append(append(b, op.Key...), op.Value...)
}

// add indexes the operations encoded in data[from:to], and returns the new state.
func (b *buffer) add(from, to int) layer {
	b.mu.Lock()
	defer b.mu.Unlock()
	for from < to {
		key, n := binary.Uvarint(b.data[from:])
		value, m := binary.Uvarint(b.data[from+n:])
		e := entry{key: uint32(from + n + m), before: none}
		e.value = e.key + uint32(key)
		e.end = e.value + uint32(value) - 1
		b.insert(e)
		from = int(max(e.value, e.end))
	}
	return b.all()
}

// all returns the present state. Only the writer calls it.
func (b *buffer) all() layer { return layer{b, int32(len(b.entries))} }

func (b *buffer) insert(e entry) {
	key, number := b.key(e), int32(len(b.entries))
	head := headOf(key)
	r := b.runs[head]
	if r == nil {
		r = &run{prefix: key}
		b.runs[head] = r
		b.heads.Insert(head)
	}
	r.fitPrefix(key)
	if short := r.abbreviate(key); short > r.last {
		r.keys, r.last = append(growIfFull(r.keys), abbreviated{short, number}), short
	} else if at, found := b.search(r, key); found {
		e.before, r.keys[at].entry = r.keys[at].entry, number
	} else {
		r.keys = slices.Insert(growIfFull(r.keys), at, abbreviated{short, number})
	}
	b.entries = append(growIfFull(b.entries), e)
}

// growIfFull doubles the capacity of a full slice. The slower growth of append would copy it many
// more times.
func growIfFull[T any](s []T) []T {
	if len(s) < cap(s) {
		return s
	}
	return slices.Grow(s, len(s))
}

func (b *buffer) key(e entry) []byte   { return b.data[e.key:e.value:e.value] }
func (b *buffer) value(e entry) []byte { return slices.Clip(b.data[e.value:max(e.value, e.end)]) }

// headBytes is the length of a head: the leading bytes that all keys of a run share.
const headBytes = 4

// headOf returns the head of a key. The result type is wide enough for sentinels below and above
// all heads.
func headOf(key []byte) int64 {
	var head [headBytes]byte
	copy(head[:], key)
	return int64(binary.BigEndian.Uint32(head[:]))
}

// run holds the newest entry for each of its keys, in key order. Keys are scattered across the
// buffer, and reading one costs more than many comparisons. A search therefore compares
// abbreviations, and reads full keys only to break ties.
type run struct {
	prefix []byte // shared by all its keys
	keys   []abbreviated
	// With these copies, appending a key reads nothing but the run itself.
	last   uint64   // the abbreviation of its last key
	inline [40]byte // storage for the prefix, if it fits
}

type abbreviated struct {
	short uint64
	entry int32
}

// abbreviate returns the eight bytes of a key that follow the prefix.
func (r *run) abbreviate(key []byte) uint64 {
	if key = key[len(r.prefix):]; len(key) >= 8 {
		return binary.BigEndian.Uint64(key)
	}
	var short [8]byte
	copy(short[:], key)
	return binary.BigEndian.Uint64(short[:])
}

// fitPrefix shortens the prefix of a run until key begins with it.
func (r *run) fitPrefix(key []byte) {
	if bytes.HasPrefix(key, r.prefix) {
		return
	}
	shared := 0
	for shared < len(key) && key[shared] == r.prefix[shared] {
		shared++
	}
	var front [8]byte // the bytes cut from the prefix, which now start every abbreviation
	lost := copy(front[:], r.prefix[shared:])
	for i, k := range r.keys {
		r.last = binary.BigEndian.Uint64(front[:]) | k.short>>(8*lost)
		r.keys[i].short = r.last
	}
	if r.prefix = r.prefix[:shared]; shared <= len(r.inline) {
		r.prefix = append(r.inline[:0], r.prefix...)
	}
}

// search returns the index at which a key is, or would be, in a run. It searches near the end
// first.
func (b *buffer) search(r *run, key []byte) (at int, found bool) {
	from, to := 0, len(r.keys)
	switch bytes.Compare(key[:min(len(key), len(r.prefix))], r.prefix) {
	case -1:
		return from, false
	case 1:
		return to, false
	}
	for short, step := r.abbreviate(key), 1; from < to; step = min(4*step, to) {
		at := max(to-step, (from+to)/2)
		order := cmp.Compare(r.keys[at].short, short)
		if order == 0 {
			order = bytes.Compare(b.key(b.entries[r.keys[at].entry]), key)
		}
		switch order {
		case 0:
			return at, true
		case -1:
			from = at + 1
		default:
			to = at
		}
	}
	return from, false
}

// layer is a buffer as it was when it had n entries. The zero layer is empty.
type layer struct {
	*buffer
	n int32
}

// visible returns the layer's entry for the same key as the given entry, if any. The caller holds
// mu.
func (l layer) visible(number int32) (entry, bool) {
	for number >= l.n {
		number = l.entries[number].before
	}
	if number == none {
		return entry{}, false
	}
	return l.entries[number], true
}

// get returns the last operation on a key.
func (l layer) get(key []byte) (entry, bool) {
	if l.n == 0 {
		return entry{}, false
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	if r := l.runs[headOf(key)]; r != nil {
		if at, found := l.search(r, key); found {
			return l.visible(r.keys[at].entry)
		}
	}
	return entry{}, false
}

// cursor visits the entries of a layer that have a prefix. It reads a few at a time, and holds
// no lock in between.
type cursor struct {
	layer
	prefix  []byte
	step    int // 1 or -1
	read    [32]entry
	at, end int // in read
}

// seek moves to the first entry of a scan, as store.Snapshot defines it.
func (c *cursor) seek(from []byte) {
	within := len(from) > 0 && bytes.HasPrefix(from, c.prefix)
	switch {
	case c.n == 0:
	case within || len(from) > 0 && bytes.Compare(from, c.prefix) == c.step:
		c.fill(from, true)
	case c.step > 0:
		c.fill(c.prefix, true)
	default:
		c.fill(successor(c.prefix), false)
	}
}

func (c *cursor) valid() bool    { return c.at < c.end }
func (c *cursor) current() entry { return c.read[c.at] }

func (c *cursor) next() {
	if c.at++; c.at == len(c.read) {
		c.fill(c.key(c.read[c.at-1]), false)
	}
}

// fill reads the entries that follow a key. In a reverse scan, nil sorts after all keys.
func (c *cursor) fill(from []byte, inclusive bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	c.at, c.end = 0, 0
	first := headOf(from)
	if c.step < 0 && from == nil {
		first = math.MaxUint32 + 1 // above all heads
	}
	for head, r := c.runFrom(first); r != nil; head, r = c.runFrom(head + int64(c.step)) {
		i := 0
		if head == first {
			at, found := c.search(r, from)
			i = c.start(at, found, inclusive)
		} else if c.step < 0 {
			i = len(r.keys) - 1
		}
		for ; i >= 0 && i < len(r.keys); i += c.step {
			if c.end == len(c.read) || !bytes.HasPrefix(c.key(c.entries[r.keys[i].entry]), c.prefix) {
				return
			}
			if e, ok := c.visible(r.keys[i].entry); ok {
				c.read[c.end] = e
				c.end++
			}
		}
	}
}

// runFrom returns the first run at or after a head, in the cursor's direction. It may skip runs
// that have no key with the prefix, and returns nil at the end.
func (c *cursor) runFrom(from int64) (head int64, r *run) {
	if head = headOf(c.prefix); len(c.prefix) < headBytes {
		var found bool
		if c.step > 0 {
			head, found = c.heads.Seek(from)
		} else {
			head, found = c.heads.SeekPrev(from + 1)
		}
		if !found {
			head = none
		}
	} else if cmp.Compare(from, head) == c.step {
		head = none
	}
	return head, c.runs[head]
}

// start turns the result of a search into the first index in the cursor's direction.
func (c *cursor) start(at int, found, inclusive bool) int {
	if found && !inclusive || !found && c.step < 0 {
		return at + c.step
	}
	return at
}

// emitUpTo calls fn with the rows that precede a key of a lower layer, and with that key's row if
// this layer has replaced it. more is false once fn has returned false.
func (c *cursor) emitUpTo(key []byte, fn func(key, value []byte) bool) (replaced, more bool) {
	for c.valid() && !replaced {
		order := bytes.Compare(c.key(c.current()), key)
		if order == c.step {
			break
		}
		if replaced = order == 0; !c.emit(fn) {
			return replaced, false
		}
	}
	return replaced, true
}

// emit calls fn with the current entry, unless it is a delete, and advances.
func (c *cursor) emit(fn func(key, value []byte) bool) (more bool) {
	e := c.current()
	c.next()
	return e.deletes() || fn(c.key(e), c.value(e))
}
