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

// HandedOver asks all owners whether they have everything that is stored here, as before a copy is dropped.
func (h memberHost) HandedOver() bool {
	var held []store.Partition
	for i, p := range h.partitions {
		if h.stores(store.Partition(i)) {
			return false
		}
		if !p.empty() {
			held = append(held, store.Partition(i))
		}
	}
	proofs, err := h.proofs(held)
	return err == nil && len(proofs) == len(held)
}
