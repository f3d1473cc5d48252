package simulation

import (
	"slices"

	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/testnet/internal/people"
)

// lose records the loss of a peer's disk, which must be down. Whatever another disk has must survive it, even if that
// was never promised. If it may be the last disk of a shrunken ring, nothing else must.
func (w *world) lose(lost *peer) {
	losses := 1
	if w.shrunkTo == 1 {
		losses = copies
	}
	w.shrunkTo = max(w.shrunkTo-1, 0)
	for range losses {
		w.ledger.lose()
		w.crowd.Journal.Add(people.Entry{Action: people.DiskLost})
	}
	others := slices.DeleteFunc(slices.Clone(w.peers), func(p *peer) bool { return p == lost || p.gone })
	for _, p := range others {
		if n, _ := p.running(); n != nil {
			p.noteVectors(n)
		}
	}
	lost.vectors = nil
	w.ledger.keep(func(write store.Seen) bool {
		return slices.ContainsFunc(others, func(p *peer) bool {
			return p.vectors != nil && p.vectors[write.Partition].Contains(write.Dot)
		})
	})
	for first := range 256 {
		held, _ := lost.blocks.List(byte(first)) // it is in memory
		w.lostBlocks = w.lostBlocks || slices.ContainsFunc(held, func(h blocks.Held) bool {
			return !slices.ContainsFunc(others, func(p *peer) bool { return p.blocks.Has(h.ID) })
		})
	}
}

// noteVectors records which writes are on the peer's disk.
func (p *peer) noteVectors(n *node.Node) {
	var vectors []*causal.Vector
	for id := range store.Partition(1 << partitionBits) {
		_, vector, err := n.Store().Held(id, nil)
		if err != nil { // it has not joined
			return
		}
		vectors = append(vectors, vector)
	}
	p.vectors = vectors
}
