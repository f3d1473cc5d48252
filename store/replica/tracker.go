package replica

import (
	"context"
	"math/rand/v2"
	"sync"

	"grapevine/p2p"
	"grapevine/store"
)

// rowGroup is the rows of one family in one slot.
type rowGroup uint32

func groupOf(slot store.Slot, family store.Family) rowGroup {
	return rowGroup(family)<<16 | rowGroup(slot)
}

func (s rowGroup) slot() store.Slot     { return store.Slot(s) }
func (s rowGroup) family() store.Family { return store.Family(s >> 16) }

func groupOfKey(k store.Key) rowGroup     { return groupOf(k.Slot, k.Family) }
func groupOfRange(r store.Range) rowGroup { return groupOf(r.Slot, r.Family) }

// maxInvalidations is how many invalidations a tracker remembers. A peer that
// has missed more drops what it has cached.
const maxInvalidations = 1 << 16

// tracker records an invalidation for the first change of a row group after a peer has read it. So
// there are no more invalidations than reads by peers, however much is written.
type tracker struct {
	mu            sync.Mutex
	tracked       [1 << 8]*[store.Slots / 64]uint64 // a bit for each slot, by family
	invalidations []rowGroup                        // a ring
	first         uint64                            // the number of this process's first invalidation
	count         uint64
}

// newTracker numbers its invalidations so that no peer takes them for those of an earlier process.
func newTracker() *tracker { return &tracker{first: 1<<62 | rand.Uint64()>>2} }

// track must precede the read of a peer's queries.
func track[Q any](l *tracker, of func(Q) rowGroup, qs ...Q) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range qs {
		s := of(q)
		if l.tracked[s.family()] == nil {
			l.tracked[s.family()] = new([store.Slots / 64]uint64)
		}
		l.tracked[s.family()][s.slot()/64] |= 1 << (s.slot() % 64)
	}
}

// changed is a store.Invalidator.
func (l *tracker) changed(keys []store.Key) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range keys {
		slots, bit := l.tracked[k.Family], uint64(1)<<(k.Slot%64)
		if slots == nil || slots[k.Slot/64]&bit == 0 {
			continue
		}
		slots[k.Slot/64] &^= bit
		if l.count < maxInvalidations {
			l.invalidations = append(l.invalidations, 0)
		}
		l.invalidations[l.count%maxInvalidations] = groupOfKey(k)
		l.count++
	}
}

// since returns the invalidations from a number on, if it has them all, and the number of the next.
func (l *tracker) since(from uint64) (invalidated []rowGroup, next uint64, whole bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if next = l.first + l.count; next-from > uint64(len(l.invalidations)) {
		return nil, next, false
	}
	for ; from != next; from++ {
		invalidated = append(invalidated, l.invalidations[(from-l.first)%maxInvalidations])
	}
	return invalidated, next, true
}

// invalidationRequest asks a tracker what has changed.
type invalidationRequest struct {
	From    uint64            `cbor:"1,keyasint"`
	Vectors []store.Partition `cbor:"2,keyasint,omitempty"` // whose vectors are wanted too
}

type invalidationReply struct {
	Invalidated []rowGroup `cbor:"1,keyasint,omitempty"`
	Next        uint64     `cbor:"2,keyasint"`
	Whole       bool       `cbor:"3,keyasint"` // otherwise anything may have changed
	Served      []byte     `cbor:"4,keyasint"` // a bit for each partition
	Vectors     [][]byte   `cbor:"5,keyasint,omitempty"`
}

func (r *invalidationReply) serves(p store.Partition) bool {
	return int(p/8) < len(r.Served) && r.Served[p/8]>>(p%8)&1 == 1
}

func (s *Store) handleInvalidations(_ context.Context, _ p2p.NodeID, request invalidationRequest) (reply invalidationReply, err error) {
	if len(request.Vectors) > vectorChunk {
		return invalidationReply{}, errMalformed
	}
	for _, p := range request.Vectors { // first: what their dots have changed is invalidated by then
		if int(p) >= len(s.partitions) {
			return invalidationReply{}, errMalformed
		}
		reply.Vectors = append(reply.Vectors, s.partitions[p].snapshot().Append(nil))
	}
	reply.Invalidated, reply.Next, reply.Whole = s.tracker.since(request.From)
	reply.Served = make([]byte, (len(s.partitions)+7)/8)
	for p := range s.partitions {
		if s.serves(store.Partition(p)) {
			reply.Served[p/8] |= 1 << (p % 8)
		}
	}
	return reply, nil
}
