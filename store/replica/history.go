package replica

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/fxamacker/cbor/v2"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// history is what a node knows of the earlier owners of a partition. See "Strong consistency" in DESIGN.md.
type history struct {
	// Since is the view in which this copy last got its vote, and with it all writes that earlier owners had confirmed.
	Since ring.Height `cbor:"1,keyasint,omitzero"`
	// Past has the owners in this node's views since then.
	Past []pastOwners `cbor:"2,keyasint,omitempty"`
	// IsWiped means that the node may have had a vote on an earlier disk, and has had none on this one.
	IsWiped bool `cbor:"3,keyasint,omitempty"`
}

// pastOwners is a set of owners, and the last view in which a node has seen it.
type pastOwners struct {
	Nodes []p2p.NodeID `cbor:"1,keyasint"` // ascending
	Until ring.Height  `cbor:"2,keyasint"`
}

// allowsVote reports whether an owner with this history counts for a majority.
func (h history) allowsVote() bool { return len(h.Past) == 0 && !h.IsWiped }

// names reports whether a node is among the past owners.
func (h history) names(node p2p.NodeID) bool {
	return slices.ContainsFunc(h.Past, func(past pastOwners) bool { return slices.Contains(past.Nodes, node) })
}

// with returns the history with a further set of owners, or with the later view for one that it has.
func (h history) with(past pastOwners) history {
	isSame := func(o pastOwners) bool { return slices.Equal(o.Nodes, past.Nodes) }
	h.Past = append(slices.DeleteFunc(slices.Clone(h.Past), isSame), past)
	return h
}

// ownersOf returns the owners of a partition as a history would record them.
func (pl *placement) ownersOf(p store.Partition) pastOwners {
	return pastOwners{slices.Sorted(slices.Values(pl.ring.Owners(p))), pl.height}
}

// histories has this node's history of each partition. The zero history is not stored.
type histories struct {
	changing chan struct{} // full until a change is durable, and its placement installed
	all      atomic.Pointer[map[store.Partition]history]
}

func (hs *histories) lock() (unlock func()) {
	hs.changing <- struct{}{}
	return func() { <-hs.changing }
}

func (hs *histories) of(p store.Partition) history { return (*hs.all.Load())[p] }

func (hs *histories) load(snapshot store.Snapshot) (failed error) {
	all, prefix := map[store.Partition]history{}, metaKey(metaHistory)
	err := snapshot.Scan(prefix, nil, false, func(key, value []byte) bool {
		var h history
		if len(key) != len(prefix)+2 || decoding.Unmarshal(value, &h) != nil {
			failed = fmt.Errorf("earlier owners: %w", wire.ErrMalformed)
			return false
		}
		all[store.Partition(binary.BigEndian.Uint16(key[len(prefix):]))] = h
		return true
	})
	hs.all.Store(&all)
	return cmp.Or(err, failed)
}

// commit stores some histories together with a batch. The caller holds the lock.
func (hs *histories) commit(
	ctx context.Context, engine store.Engine, changed map[store.Partition]history, b store.Batch,
) error {
	b.Essential = true
	for p, h := range changed {
		b.Put(binary.BigEndian.AppendUint16(metaKey(metaHistory), uint16(p)), must(cbor.Marshal(h)))
	}
	if err := engine.Commit(ctx, &b); err != nil {
		return err
	}
	all := maps.Clone(*hs.all.Load())
	maps.Copy(all, changed)
	hs.all.Store(&all)
	return nil
}

// after returns the histories that change with a new placement. previous is nil on a new disk.
// A node that has run before may have been a member even if its first view does not say so.
func (hs *histories) after(previous, next *placement, isRestarted bool) map[store.Partition]history {
	changed := map[store.Partition]history{}
	if _, wasMember := next.ring.View().Member(next.self); previous == nil && !wasMember && !isRestarted {
		return changed
	}
	for i, owns := range next.own {
		switch p := store.Partition(i); {
		case previous == nil:
			changed[p] = history{IsWiped: true}
		case owns || previous.own[p] || hs.of(p).names(next.self):
			if past := previous.ownersOf(p); !slices.Equal(past.Nodes, next.ownersOf(p).Nodes) {
				changed[p] = hs.of(p).with(past)
			}
		}
	}
	return changed
}
