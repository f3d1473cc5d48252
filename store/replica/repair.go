package replica

import (
	"context"
	"encoding/binary"
	"errors"
	"sync"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// Rows may be ahead of the vector: a page has the present state of a row, including the
// effects of writes whose dots are fetched later. If every disk that logged such a write
// is lost before that, its effect remains on some owners, and the vectors do not show the
// difference. The same holds for as long as those disks are unreachable. So when a member's
// disk is lost or a fetch is interrupted, owners with equal vectors also compare their rows,
// and merge each other's where these differ. A birth that is not in the causal contexts is
// then added, and one that is in them but absent on one side is removed.

// compareRequest asks whether the rows of a partition are equal. Vector is the digest of
// the vector that belongs to them.
type compareRequest struct {
	Partition store.Partition `cbor:"1,keyasint"`
	Vector    uint64          `cbor:"2,keyasint"`
	Rows      uint64          `cbor:"3,keyasint"`
}

// compareReply reports whether the vectors are equal, and whether the rows are equal.
type compareReply struct {
	Comparable bool `cbor:"1,keyasint,omitempty"`
	Same       bool `cbor:"2,keyasint,omitempty"`
}

// errUnsettled is returned while writes or a snapshot are arriving.
var errUnsettled = errors.New("replica: the partition has writes in progress")

// handleCompare compares the rows. If they differ, this node starts a repair too.
func (ae *antiEntropy) handleCompare(_ context.Context, _ p2p.NodeID, request compareRequest) (compareReply, error) {
	if int(request.Partition) >= len(ae.partitions) {
		return compareReply{}, wire.ErrMalformed
	}
	if !ae.stores(request.Partition) {
		return compareReply{}, wire.ErrNotServing
	}
	if ae.partitions[request.Partition].vectorDigest() != request.Vector {
		return compareReply{}, nil
	}
	vector, rows, err := ae.fingerprint(request.Partition)
	if errors.Is(err, errUnsettled) || err == nil && vector != request.Vector {
		return compareReply{}, nil
	}
	if err == nil && rows != request.Rows {
		ae.partitions[request.Partition].setSuspect(true)
	}
	return compareReply{Comparable: true, Same: rows == request.Rows}, err
}

// lastDigest is the digest of a partition's rows. All owners compare at about the same time, so one scan serves all.
type lastDigest struct {
	mu      sync.Mutex // held during the scan
	rows    uint64
	commits uint64 // partition.commits before the scan
	at      time.Time
}

// digestLifetime lets a later repair find what has changed on the disk without a commit.
const digestLifetime = 10 * time.Second

// fingerprint returns the digests of a partition's vector and of the rows that belong to
// it.
func (ae *antiEntropy) fingerprint(id store.Partition) (vector, rows uint64, err error) {
	p := ae.partitions[id]
	last := &p.lastDigest
	last.mu.Lock()
	defer last.mu.Unlock()
	commits := p.commits.Load()
	vector = p.vectorDigest()
	if last.commits != commits || time.Since(last.at) > digestLifetime {
		if rows, _, err = ae.copies.Digest(id); err != nil {
			return 0, 0, err
		}
		last.rows, last.commits, last.at = rows, commits, time.Now()
	}
	if p.record().snapshot != nil || vector != p.vectorDigest() || commits != p.commits.Load() {
		return 0, 0, errUnsettled
	}
	return vector, last.rows, nil
}

func (p *partition) setSuspect(is bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.suspect = is
}

func (p *partition) isSuspect() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.suspect
}

// repair compares the rows of a partition with those of every reachable owner. Rows can
// only be compared while the vectors are equal; otherwise repair is called again later.
func (ae *antiEntropy) repair(id store.Partition) error {
	vector, rows, err := ae.fingerprint(id)
	if err != nil {
		return err
	}
	for _, peer := range ae.placement.Load().sets[id].peers {
		if !ae.net.alive(peer) {
			continue
		}
		ctx, cancel := context.WithTimeout(ae.ctx, syncTimeout)
		var reply compareReply
		err = ae.net.call(ctx, peer, protoCompare, compareRequest{Partition: id, Vector: vector, Rows: rows}, &reply)
		cancel()
		if err != nil || !reply.Comparable {
			return err
		}
		if reply.Same {
			continue
		}
		ae.log.Info("rows differ despite equal version vectors; copying the peer's rows",
			"peer", peer.Short(), "partition", id)
		ae.metrics.repairs.Inc()
		return ae.takeRows(ae.ctx, peer, id) // and compare again later
	}
	ae.partitions[id].setSuspect(false)
	return nil
}

// takeRows merges the rows of a peer as in a snapshot, but without its base.
func (ae *antiEntropy) takeRows(ctx context.Context, peer p2p.NodeID, id store.Partition) error {
	for after := []byte(nil); ; {
		w, err := ae.snapshotPage(ctx, peer, snapshotRequest{Partition: id, After: after})
		if err != nil {
			return err
		}
		w.rowsOnly = true
		if err := ae.applier.do(ctx, w); err != nil || len(w.reached) == 0 {
			return err
		}
		after = w.reached
	}
}

// Digest reads a partition's rows as stored here and returns their number and a hash,
// which is equal if and only if all keys and values are.
func (lc *localCopies) Digest(p store.Partition) (digest uint64, rows int, err error) {
	pl := lc.placement.Load()
	if pl == nil {
		return 0, 0, store.ErrUnavailable
	}
	first, last := pl.ring.Slots(p)
	h := xxh3.New()
	err = lc.engine.View(func(snapshot store.Snapshot) error {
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

// Repair compares this node with all reachable members: the vectors immediately, and the
// rows of each partition as soon as no writes arrive for it.
func (ae *antiEntropy) Repair() {
	for _, p := range ae.partitions {
		p.setSuspect(true)
	}
	ae.kicks.all()
}
