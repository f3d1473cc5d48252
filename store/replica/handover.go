package replica

import (
	"slices"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// PeerCaughtUp asks a peer whether it stores partitions and has caught up with them.
func (h memberHost) PeerCaughtUp(peer p2p.NodeID, ps []store.Partition) bool {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		answer, err := h.exchangeVectors(h.ctx, peer, chunk)
		if err != nil || slices.ContainsFunc(chunk, func(p store.Partition) bool { return !answer.keeps(p) }) {
			return false
		}
	}
	return true
}

// HandedOver asks the reachable owners whether they have everything that is stored here. Earlier
// answers may be out of date: an owner may since have lost its disk or been restored from a backup.
// The request contains this node's vectors, so an owner that lacks something fetches it.
func (h memberHost) HandedOver() bool {
	place, asked := h.placement.Load(), map[p2p.NodeID][]store.Partition{}
	for i, p := range h.partitions {
		if p.empty() {
			continue
		}
		owners := slices.DeleteFunc(slices.Clone(place.sets[i].owners), func(o p2p.NodeID) bool { return !h.alive(o) })
		if place.hold[i] || len(owners) == 0 || slices.ContainsFunc(owners, p.peerMayLack) {
			return false // known already, without a request
		}
		for _, o := range owners {
			asked[o] = append(asked[o], store.Partition(i))
		}
	}
	for owner, ps := range asked {
		if !h.covers(owner, ps) {
			return false
		}
	}
	return true
}

// covers asks a peer whether it has everything that this node has of some partitions.
func (h memberHost) covers(peer p2p.NodeID, ps []store.Partition) bool {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		answer, err := h.exchangeVectors(h.ctx, peer, chunk)
		if err != nil {
			return false
		}
		for i, p := range chunk {
			if !answer.vectors[i].Covers(h.partitions[p].snapshot()) {
				return false
			}
		}
	}
	return true
}
