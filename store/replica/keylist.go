package replica

import (
	"encoding/binary"
	"math/bits"
	"strings"

	"grapevine/store"
)

// appendKey encodes a key: slot, family, length, sort.
func appendKey(b []byte, k store.Key) []byte { return new(keyList).append(b, k) }

func consumeKey(b []byte) (store.Key, []byte, error) { return new(keyList).consume(b) }

// keyList encodes or decodes keys one after another. The zero keyList takes each by itself, as
// most messages have them.
//
// The logs and messages pack their lists: the keys of a write are mostly one post in many homes, or many posts
// in one. In place of its length, a packed key has packedMark plus the number of bytes with which
// its sort begins like the one before; then the number with which it ends like that; then the
// length and the bytes of what lies between.
type keyList struct {
	packs  bool
	before string // the last sort, if it packs
	// sorts has those that were decoded last, several in one allocation.
	sorts strings.Builder
}

// sortsRoom is the memory that one decoded key can keep in use.
const sortsRoom = 512

// packedMark is longer than any sort, so that a list that is not packed reads like one that is.
const packedMark = store.MaxSort + 1

func packed() *keyList { return &keyList{packs: true} }

func (l *keyList) append(b []byte, k store.Key) []byte {
	b = append(binary.BigEndian.AppendUint16(b, uint16(k.Slot)), byte(k.Family))
	middle := k.Sort
	if head, tail := shared(l.before, k.Sort); head+tail > 3 {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(packedMark+head)), uint64(tail))
		middle = middle[head : len(middle)-tail]
	}
	if l.packs {
		l.before = k.Sort
	}
	return append(binary.AppendUvarint(b, uint64(len(middle))), middle...)
}

// shared returns with how many bytes two strings begin alike, and with how many others they end so.
func shared(a, b string) (head, tail int) {
	n := min(len(a), len(b))
	for ; head+8 <= n; head += 8 {
		if differ := wordAt(a, head) ^ wordAt(b, head); differ != 0 {
			head += bits.TrailingZeros64(differ) / 8
			break
		}
	}
	for head < n && a[head] == b[head] {
		head++
	}
	for head+tail+8 <= n && wordAt(a, len(a)-tail-8) == wordAt(b, len(b)-tail-8) {
		tail += 8
	}
	for head+tail < n && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	return head, tail
}

func wordAt(s string, at int) uint64 { return binary.LittleEndian.Uint64([]byte(s[at : at+8])) }

func (l *keyList) consume(b []byte) (store.Key, []byte, error) {
	head, tail, middle, rest, err := cutKey(b)
	if err != nil || head+tail > len(l.before) {
		return store.Key{}, nil, errMalformed
	}
	if size := head + len(middle) + tail; l.sorts.Cap()-l.sorts.Len() < size {
		room := min(4*l.sorts.Cap(), sortsRoom)
		l.sorts.Reset()
		l.sorts.Grow(max(size, room))
	}
	at := l.sorts.Len()
	l.sorts.WriteString(l.before[:head])
	l.sorts.Write(middle)
	l.sorts.WriteString(l.before[len(l.before)-tail:])
	sort := l.sorts.String()[at:]
	if l.packs {
		l.before = sort
	}
	return store.Key{Slot: store.Slot(binary.BigEndian.Uint16(b)), Family: store.Family(b[2]), Sort: sort}, rest, nil
}

// cutKey returns the parts of the sort of an encoded key, and what follows the key.
func cutKey(b []byte) (head, tail int, middle, rest []byte, err error) {
	if len(b) < 3 {
		return 0, 0, nil, nil, errMalformed
	}
	size, rest := cutLength(b[3:])
	if size >= packedMark {
		head = size - packedMark
		tail, rest = cutLength(rest)
		size, rest = cutLength(rest)
	}
	if size < 0 || head+tail+size > store.MaxSort || size > len(rest) {
		return 0, 0, nil, nil, errMalformed
	}
	return head, tail, rest[:size], rest[size:], nil
}

// cutLength returns a small number and the rest, or -1 and nothing.
func cutLength(b []byte) (int, []byte) {
	length, n := binary.Uvarint(b)
	if n <= 0 || length > packedMark+store.MaxSort {
		return -1, nil
	}
	return int(length), b[n:]
}

func (l *keyList) appendAll(b []byte, ks []store.Key) []byte {
	b = binary.AppendUvarint(b, uint64(len(ks)))
	for _, k := range ks {
		b = l.append(b, k)
	}
	return b
}

func (l *keyList) consumeAll(b []byte) (ks []store.Key, rest []byte, err error) {
	count, rest, err := consumeCount(b)
	if err != nil || count == 0 {
		return nil, rest, err
	}
	ks = make([]store.Key, min(count, len(rest)/4+1)) // no key is shorter
	for i := range ks {
		if ks[i], rest, err = l.consume(rest); err != nil {
			return nil, nil, err
		}
	}
	return ks, rest, nil
}
