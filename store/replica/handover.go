package replica

import (
	"slices"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// PeerIsPrepared implements membership.Node.
func (h memberHost) PeerIsPrepared(peer p2p.NodeID, ps []store.Partition) bool {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		answer, err := h.antiEntropy.askVectors(h.ctx, peer, vecsRequest{Partitions: chunk, Prepared: true})
		lags := func(p store.Partition) bool { return !answer.keeps(p) }
		if err != nil || answer.reply.Unprepared || slices.ContainsFunc(chunk, lags) {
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
	proofs, err := h.antiEntropy.proofs(held)
	return err == nil && len(proofs) == len(held)
}
