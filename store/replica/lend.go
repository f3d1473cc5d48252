package replica

import (
	"context"
	"math/rand/v2"
	"sync"

	"grapevine/p2p"
	"grapevine/store"
)

// shelf is the rows of one family in one slot.
type shelf uint32

func shelfOf(slot store.Slot, family store.Family) shelf { return shelf(family)<<16 | shelf(slot) }

func (s shelf) slot() store.Slot     { return store.Slot(s) }
func (s shelf) family() store.Family { return store.Family(s >> 16) }

func shelfOfKey(k store.Key) shelf     { return shelfOf(k.Slot, k.Family) }
func shelfOfRange(r store.Range) shelf { return shelfOf(r.Slot, r.Family) }

// maxRecalls is how many recalls a lender remembers. Who has missed more starts afresh.
const maxRecalls = 1 << 16

// lender recalls a shelf at its first change after a peer has read it. So there are no more
// recalls than reads by peers, however much is written.
type lender struct {
	mu      sync.Mutex
	lent    [1 << 8]*[store.Slots / 64]uint64 // a bit for each slot, by family
	recalls []shelf                           // a ring
	first   uint64                            // the number of this process's first recall
	count   uint64
}

// newLender numbers its recalls so that no peer takes them for those of an earlier process.
func newLender() *lender { return &lender{first: 1<<62 | rand.Uint64()>>2} }

// lend must precede the read of a peer's queries.
func lend[Q any](l *lender, of func(Q) shelf, qs ...Q) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range qs {
		s := of(q)
		if l.lent[s.family()] == nil {
			l.lent[s.family()] = new([store.Slots / 64]uint64)
		}
		l.lent[s.family()][s.slot()/64] |= 1 << (s.slot() % 64)
	}
}

// changed is a store.Invalidator.
func (l *lender) changed(keys []store.Key) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range keys {
		slots, bit := l.lent[k.Family], uint64(1)<<(k.Slot%64)
		if slots == nil || slots[k.Slot/64]&bit == 0 {
			continue
		}
		slots[k.Slot/64] &^= bit
		if l.count < maxRecalls {
			l.recalls = append(l.recalls, 0)
		}
		l.recalls[l.count%maxRecalls] = shelfOfKey(k)
		l.count++
	}
}

// since returns the recalls from a number on, if it has them all, and the number of the next.
func (l *lender) since(from uint64) (recalled []shelf, next uint64, whole bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if next = l.first + l.count; next-from > uint64(len(l.recalls)) {
		return nil, next, false
	}
	for ; from != next; from++ {
		recalled = append(recalled, l.recalls[(from-l.first)%maxRecalls])
	}
	return recalled, next, true
}

// recallRequest asks a lender what has changed.
type recallRequest struct {
	From    uint64            `cbor:"1,keyasint"`
	Vectors []store.Partition `cbor:"2,keyasint,omitempty"` // whose vectors are wanted too
}

type recallReply struct {
	Recalled []shelf  `cbor:"1,keyasint,omitempty"`
	Next     uint64   `cbor:"2,keyasint"`
	Whole    bool     `cbor:"3,keyasint"` // otherwise anything may have changed
	Served   []byte   `cbor:"4,keyasint"` // a bit for each partition
	Vectors  [][]byte `cbor:"5,keyasint,omitempty"`
}

func (r *recallReply) serves(p store.Partition) bool {
	return int(p/8) < len(r.Served) && r.Served[p/8]>>(p%8)&1 == 1
}

func (s *Store) handleRecall(_ context.Context, _ p2p.NodeID, request recallRequest) (reply recallReply, err error) {
	if len(request.Vectors) > vectorChunk {
		return recallReply{}, errMalformed
	}
	for _, p := range request.Vectors { // first: what their dots have changed is recalled by then
		if int(p) >= len(s.partitions) {
			return recallReply{}, errMalformed
		}
		reply.Vectors = append(reply.Vectors, s.partitions[p].snapshot().Append(nil))
	}
	reply.Recalled, reply.Next, reply.Whole = s.lender.since(request.From)
	reply.Served = make([]byte, (len(s.partitions)+7)/8)
	for p := range s.partitions {
		if s.serves(store.Partition(p)) {
			reply.Served[p/8] |= 1 << (p % 8)
		}
	}
	return reply, nil
}
