package badgerdb

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"sync"
	"unsafe"

	"github.com/tidwall/btree"

	"grapevine/store"
)

// bufferBytes is the size of a buffer, and of its journal. The first buffer has idleBytes, so that
// a node which writes little needs little memory.
const bufferBytes, idleBytes = 32 << 20, 2 << 20

// buffer holds the operations that will become one version of Badger, in the order of their
// keys. It only grows, so a state of it is a number of entries. There is one writer.
type buffer struct {
	version uint64
	data    []byte // what its journal has

	mu      sync.RWMutex
	entries []entry                  // in the order of writing
	newest  btree.Map[string, int32] // the last entry of each key
}

// entry is an operation.
type entry struct {
	key, value, end uint32 // offsets in data; the value of a delete has the length -1
	before          int32  // the entry that it replaces, or none
}

func (e entry) deletes() bool { return e.end < e.value }

const none = -1

func newBuffer(version uint64, data []byte) *buffer {
	return &buffer{version: version, data: data}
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

// add enters the operations that are encoded in data[from:to], and returns the new state.
func (b *buffer) add(from, to int) layer {
	b.mu.Lock()
	defer b.mu.Unlock()
	for from < to {
		key, n := binary.Uvarint(b.data[from:])
		value, m := binary.Uvarint(b.data[from+n:])
		e := entry{key: uint32(from + n + m), before: none}
		e.value = e.key + uint32(key)
		e.end = e.value + uint32(value) - 1
		if before, ok := b.newest.Set(asString(b.key(e)), int32(len(b.entries))); ok {
			e.before = before
		}
		b.entries = append(b.entries, e)
		from = int(max(e.value, e.end))
	}
	return b.all()
}

// all returns the present state. Only the writer calls it.
func (b *buffer) all() layer { return layer{b, int32(len(b.entries))} }

// asString returns bytes that do not change as a string, without a copy.
func asString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

func (b *buffer) key(e entry) []byte   { return b.data[e.key:e.value:e.value] }
func (b *buffer) value(e entry) []byte { return slices.Clip(b.data[e.value:max(e.value, e.end)]) }

// layer is a buffer as it was when it had n entries. The zero layer is empty.
type layer struct {
	*buffer
	n int32
}

// seen returns what the layer has of the key of an entry. The caller holds mu.
func (l layer) seen(number int32) (entry, bool) {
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
	if number, ok := l.newest.Get(asString(key)); ok {
		return l.seen(number)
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

func (c *cursor) valid() bool { return c.at < c.end }
func (c *cursor) now() entry  { return c.read[c.at] }

func (c *cursor) next() {
	if c.at++; c.at == len(c.read) {
		c.fill(c.key(c.read[c.at-1]), false)
	}
}

// fill reads the entries that follow a key. In reverse, nil stands after all keys.
func (c *cursor) fill(from []byte, inclusive bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	c.at, c.end = 0, 0
	visit := func(key string, number int32) bool {
		if !inclusive && key == string(from) {
			return true
		}
		if !strings.HasPrefix(key, asString(c.prefix)) {
			return false
		}
		if e, ok := c.seen(number); ok {
			c.read[c.end] = e
			c.end++
		}
		return c.end < len(c.read)
	}
	switch {
	case c.step > 0:
		c.newest.Ascend(asString(from), visit)
	case from != nil:
		c.newest.Descend(asString(from), visit)
	default:
		inclusive = true
		c.newest.Reverse(visit)
	}
}

// before passes fn the rows that come before a key of a lower layer, and the row of that key if
// this layer has replaced it. More is false once fn has said so.
func (c *cursor) before(key []byte, fn func(key, value []byte) bool) (replaced, more bool) {
	for c.valid() && !replaced {
		order := bytes.Compare(c.key(c.now()), key)
		if order == c.step {
			break
		}
		if replaced = order == 0; !c.pass(fn) {
			return replaced, false
		}
	}
	return replaced, true
}

// pass gives fn the current entry, unless that is a delete, and moves on.
func (c *cursor) pass(fn func(key, value []byte) bool) (more bool) {
	e := c.now()
	c.next()
	return e.deletes() || fn(c.key(e), c.value(e))
}
