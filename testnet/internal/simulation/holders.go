package simulation

import (
	"slices"

	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/services/platform/schema"
	"grapevine/store"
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
	others := slices.DeleteFunc(slices.Clone(w.peers), func(p *peer) bool { return p == lost || p.gone })
	for _, p := range others {
		if n, _ := p.running(); n != nil {
			p.noteVectors(n)
		}
	}
	lost.vectors = nil
	w.objects.loosen()
	harmed := w.ledger.lose(losses, func(write store.Seen) bool {
		return slices.ContainsFunc(others, func(p *peer) bool {
			return p.vectors != nil && p.vectors[write.Partition].Contains(write.Dot)
		})
	})
	w.trace.event("  writes to %v may be lost", harmed)
	w.harmed = append(w.harmed, harmed...)
	for range losses {
		w.crowd.Journal.Add(people.Entry{Action: people.DiskLost, Spared: w.spared(harmed)})
	}
	for first := range 256 {
		held, _ := lost.blocks.List(byte(first)) // it is in memory
		for _, h := range held {
			if !slices.ContainsFunc(others, func(p *peer) bool { return p.blocks.Has(h.ID) }) {
				w.lostBlocks[h.ID] = true
			}
		}
	}
}

// spared returns the people whose slots have none of the harmed rows.
func (w *world) spared(harmed []store.Key) (ids []string) {
	for _, p := range w.crowd.Everybody() {
		slot := schema.User(p.ID).Slot
		if !slices.ContainsFunc(harmed, func(k store.Key) bool { return k.Slot == slot }) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// mustExist reports whether what was acknowledged with a promise must still exist. Even after the loss of that many
// disks it must, unless a write to one of its rows was on no other.
func (w *world) mustExist(p promise, rows ...store.Key) bool {
	return w.ledger.holds(p) || !slices.ContainsFunc(rows, w.ledger.hasLost)
}

// hasLostBlock reports whether the last disk with a part of some content was lost.
func (w *world) hasLostBlock(content string) bool {
	return slices.ContainsFunc(blocksOf(content), func(id store.BlockID) bool { return w.lostBlocks[id] })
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
