package replica

import (
	"encoding/binary"
	"fmt"

	"github.com/zeebo/xxh3"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// PartitionStatus describes one partition as this node sees it.
type PartitionStatus struct {
	ID         store.Partition
	First      store.Slot
	Last       store.Slot
	Owners     []p2p.NodeID // in order of preference
	Coming     []p2p.NodeID
	Leader     p2p.NodeID   // the first reachable owner, or empty
	Stored     bool         // this node is to store a copy
	CaughtUp   bool         // and serves reads from it
	Incomplete bool         // this copy has never been complete
	Hint       bool         // kept for the owners, as a hint
	Moved      bool         // others own it now; kept until every owner has proved its own copy
	Writes     uint64       // dots applied
	Rows       int          // stored here, including invisible ones
	Bytes      int64        // of these rows
	Log        int          // writes that some owner may still lack
	HeldBack   []p2p.NodeID // the members that may lack them
	Transfer   *Transfer    // in progress to this node, or nil
	VectorSum  uint64       // equal for equal version vectors
}

// Totals sums up what this node stores in addition to the rows of its own partitions.
type Totals struct {
	LogEntries int64 // writes that some owner may still lack
	Marks      int64 // rows with recorded removals
	Hints      int64 // partitions kept as hints
	HintBytes  int64 // of the writes accepted as hints
	Moved      int64 // partitions that others own now and that are not dropped yet
	MovedBytes int64 // of their rows
}

// Totals returns the sums over all partitions.
func (s *Store) Totals() (t Totals) {
	pl := s.placement.Load()
	if pl == nil {
		return t
	}
	for i, p := range s.partitions {
		p.mu.Lock()
		t.LogEntries += int64(p.tally.logged)
		t.Marks += int64(p.tally.marks)
		if extra := p.tally.rows > 0 || !p.vector.Empty(); extra && !pl.hold[i] {
			if p.rec.hinted > 0 {
				t.Hints++
				t.HintBytes += p.rec.hinted
			} else {
				t.Moved++
				t.MovedBytes += p.tally.bytes
			}
		}
		p.mu.Unlock()
	}
	return t
}

// Hinted reports whether this node stores a partition for its owners, as a hint.
func (s *Store) Hinted(p store.Partition) bool {
	return !s.stores(p) && s.partitions[p].record().hinted > 0
}

// Applied reports whether a write is durable here. It returns false until this node knows
// the ring, since nothing has been read from its disk before.
func (s *Store) Applied(seen store.Seen) bool {
	if s.placement.Load() == nil || int(seen.Partition) >= len(s.partitions) {
		return false
	}
	return s.partitions[seen.Partition].has(seen.Dot)
}

// View returns a copy of this node's ring view, or nil before it has joined.
func (s *Store) View() *ring.View { return s.viewNow() }

// Ring returns the placement that follows from the ring view, or nil before this node has
// joined.
func (s *Store) Ring() *ring.Ring {
	if pl := s.placement.Load(); pl != nil {
		return pl.ring
	}
	return nil
}

// Status describes all partitions. It returns nil before this node has joined.
func (s *Store) Status() []PartitionStatus {
	pl := s.placement.Load()
	if pl == nil {
		return nil
	}
	out := make([]PartitionStatus, len(s.partitions))
	for i, p := range s.partitions {
		id := store.Partition(i)
		st := PartitionStatus{ID: id, Owners: pl.ring.Owners(id), Coming: pl.ring.Coming(id), Stored: pl.hold[i]}
		st.First, st.Last = pl.ring.Slots(id)
		for _, o := range st.Owners {
			if s.alive(o) {
				st.Leader = o
				break
			}
		}
		s.describePartition(&st, p)
		out[i] = st
	}
	return out
}

// describePartition fills in the fields that depend on the copy on this node.
func (s *Store) describePartition(st *PartitionStatus, p *partition) {
	if p.empty() && !st.Stored {
		return
	}
	st.VectorSum = p.vectorDigest()
	p.mu.Lock()
	defer p.mu.Unlock()
	st.CaughtUp = st.Stored && p.ready()
	st.Incomplete = st.Stored && !p.rec.complete
	st.Hint = !st.Stored && p.rec.hinted > 0
	st.Moved = !st.Stored && !st.Hint
	st.Writes, st.Rows, st.Bytes, st.Log = p.vector.Len(), p.tally.rows, p.tally.bytes, p.tally.logged
	for _, peer := range s.placement.Load().sets[st.ID].peers {
		if theirs := p.theirs[peer]; st.Stored && st.Log > 0 && (theirs == nil || !theirs.Covers(p.vector)) {
			st.HeldBack = append(st.HeldBack, peer)
		}
	}
	if p.transfer != nil {
		st.Transfer = p.transfer.show()
	}
}

// Digest reads a partition's rows as stored here and returns their number and a hash,
// which is equal if and only if all keys and values are.
func (s *Store) Digest(p store.Partition) (digest uint64, rows int, err error) {
	pl := s.placement.Load()
	if pl == nil {
		return 0, 0, store.ErrUnavailable
	}
	first, last := pl.ring.Slots(p)
	h := xxh3.New()
	err = s.engine.View(func(snapshot store.Snapshot) error {
		from := dataPrefix(nil, first, 0)
		return snapshot.Scan([]byte{spaceData}, from, false, func(key, value []byte) bool {
			if store.Slot(binary.BigEndian.Uint16(key[1:])) > last {
				return false
			}
			rows++
			var size [8]byte
			binary.BigEndian.PutUint32(size[:], uint32(len(key)))
			binary.BigEndian.PutUint32(size[4:], uint32(len(value)))
			_, _ = h.Write(size[:]) // hashes never return errors
			_, _ = h.Write(key)
			_, _ = h.Write(value)
			return true
		})
	})
	return h.Sum64(), rows, err
}

// Held returns rows of one partition as they are on this node's disk, whether or not the
// node owns the partition and has caught up, and the dots that it has applied there. The
// dots are read first, so no row is older than they say. An absent row is the zero Row.
// Held returns store.ErrUnavailable before this node has joined, and another error if a
// key belongs to another partition.
func (s *Store) Held(p store.Partition, keys []store.Key) ([]crdt.Row, *causal.Vector, error) {
	place := s.placement.Load()
	if place == nil || int(p) >= len(s.partitions) {
		return nil, nil, store.ErrUnavailable
	}
	for _, k := range keys {
		if s.partitionOf(k.Slot) != p {
			return nil, nil, fmt.Errorf("replica: key %s is not in partition %d", k, p)
		}
	}
	seen := s.partitions[p].snapshot()
	rows, err := s.getLocal(keys)
	return rows, seen, err
}
