package badgerdb

import (
	"encoding/binary"
	"slices"
	"sort"
)

// headBytes is the length of a head: what the keys of a run begin with.
const headBytes = 4

// headOf returns the head of a key. It is wide enough for what lies before and after all heads.
func headOf(key []byte) int64 {
	var head [headBytes]byte
	copy(head[:], key)
	return int64(binary.BigEndian.Uint32(head[:]))
}

// heads is an ordered set. A buffer may have a head for every family in every slot, so they lie in
// pages, of which an insertion moves one.
type heads [][]int64

const pageHeads = 256

// page returns the only page in which a head can be.
func (hs heads) page(head int64) int {
	return sort.Search(len(hs)-1, func(p int) bool { return head < hs[p+1][0] })
}

// with returns the set with a new head, in the same memory.
func (hs heads) with(head int64) heads {
	if len(hs) == 0 {
		return heads{{head}}
	}
	p := hs.page(head)
	at, _ := slices.BinarySearch(hs[p], head)
	if hs[p] = slices.Insert(hs[p], at, head); len(hs[p]) < pageHeads {
		return hs
	}
	return slices.Replace(hs, p, p+1, hs[p][:pageHeads/2], slices.Clone(hs[p][pageHeads/2:]))
}

// nearest returns the first head from one on, upwards or (if step is -1) downwards, or none.
func (hs heads) nearest(from int64, step int) int64 {
	if len(hs) == 0 {
		return none
	}
	p := hs.page(from)
	switch at, found := slices.BinarySearch(hs[p], from); {
	case found, step > 0 && at < len(hs[p]):
		return hs[p][at]
	case step > 0 && p+1 < len(hs):
		return hs[p+1][0]
	case step < 0 && at > 0:
		return hs[p][at-1]
	default:
		return none
	}
}
