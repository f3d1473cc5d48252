package wire

import (
	"encoding/binary"
	"math/bits"
	"strings"

	"grapevine/store"
)

// AppendKey encodes a key: slot, family, length, sort.
func AppendKey(b []byte, k store.Key) []byte { return new(KeyList).Append(b, k) }

// ConsumeKey decodes a key of AppendKey, and returns the bytes after it.
func ConsumeKey(b []byte) (store.Key, []byte, error) { return new(KeyList).Consume(b) }

// KeyList encodes or decodes a sequence of keys. The zero KeyList encodes each key independently,
// as most messages do.
//
// Logs and some messages pack their lists, since the keys of a write are mostly one post in several
// lists, or many posts in one. In place of its length, a packed key has packedMark plus
// the length of the prefix that its sort key shares with the previous one; then the length of the
// shared suffix; then the length and the bytes of the part in between.
type KeyList struct {
	Packs  bool   // omit the prefix and suffix shared with the previous key
	before string // the previous sort key, if Packs is set
	// sorts holds the most recently decoded sort keys, several per allocation.
	sorts strings.Builder
}

// sortsRoom is the amount of memory that one decoded key can keep alive.
const sortsRoom = 512

// packedMark exceeds the length of any sort key, so that the packed decoder also reads unpacked
// lists.
const packedMark = store.MaxSort + 1

// Packed returns a list that packs its keys.
func Packed() *KeyList { return &KeyList{Packs: true} }

// Append encodes the next key.
func (l *KeyList) Append(b []byte, k store.Key) []byte {
	b = append(binary.BigEndian.AppendUint16(b, uint16(k.Slot)), byte(k.Family))
	middle := k.Sort
	if head, tail := shared(l.before, k.Sort); head+tail > 3 {
		b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(packedMark+head)), uint64(tail))
		middle = middle[head : len(middle)-tail]
	}
	if l.Packs {
		l.before = k.Sort
	}
	return append(binary.AppendUvarint(b, uint64(len(middle))), middle...)
}

// shared returns the lengths of the common prefix and common suffix of two strings. The two do not
// overlap.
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

// Consume decodes the next key, and returns the bytes after it.
func (l *KeyList) Consume(b []byte) (store.Key, []byte, error) {
	head, tail, middle, rest, err := CutKey(b)
	if err != nil || head+tail > len(l.before) {
		return store.Key{}, nil, ErrMalformed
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
	if l.Packs {
		l.before = sort
	}
	return store.Key{Slot: store.Slot(binary.BigEndian.Uint16(b)), Family: store.Family(b[2]), Sort: sort}, rest, nil
}

// CutKey returns the parts of an encoded key's sort key, and the bytes after the key.
func CutKey(b []byte) (head, tail int, middle, rest []byte, err error) {
	if len(b) < 3 {
		return 0, 0, nil, nil, ErrMalformed
	}
	size, rest := cutLength(b[3:])
	if size >= packedMark {
		head = size - packedMark
		tail, rest = cutLength(rest)
		size, rest = cutLength(rest)
	}
	if size < 0 || head+tail+size > store.MaxSort || size > len(rest) {
		return 0, 0, nil, nil, ErrMalformed
	}
	return head, tail, rest[:size], rest[size:], nil
}

// cutLength returns a small number and the remaining bytes, or -1 and nil.
func cutLength(b []byte) (int, []byte) {
	length, n := binary.Uvarint(b)
	if n <= 0 || length > packedMark+store.MaxSort {
		return -1, nil
	}
	return int(length), b[n:]
}

// AppendAll encodes the number of keys, then the keys.
func (l *KeyList) AppendAll(b []byte, ks []store.Key) []byte {
	b = binary.AppendUvarint(b, uint64(len(ks)))
	for _, k := range ks {
		b = l.Append(b, k)
	}
	return b
}

// ConsumeAll decodes the keys of AppendAll, and returns the bytes after them.
func (l *KeyList) ConsumeAll(b []byte) (ks []store.Key, rest []byte, err error) {
	count, rest, err := ConsumeCount(b)
	if err != nil || count == 0 {
		return nil, rest, err
	}
	ks = make([]store.Key, min(count, len(rest)/4+1)) // a key takes at least four bytes
	for i := range ks {
		if ks[i], rest, err = l.Consume(rest); err != nil {
			return nil, nil, err
		}
	}
	return ks, rest, nil
}
