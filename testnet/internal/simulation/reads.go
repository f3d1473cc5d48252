package simulation

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// seenBirths records the births that were read from a peer's disk: true if the last read found the
// birth, false if it no longer did.
type seenBirths map[birthKey]bool

type birthKey struct {
	key store.Key
	dot causal.Dot
}

// forgetSeenBirths discards what was read from a peer's disk, after that disk was replaced, rolled
// back or forgotten.
func (w *world) forgetSeenBirths(p *peer) { clear(p.seenBirths) }

// checkOwners reads all ordinary rows on every owner that has caught up, like a client without a
// token. A birth that a write has ended must not reappear there.
func (w *world) checkOwners() {
	for _, p := range w.peers {
		n, _ := p.running()
		if n == nil {
			continue
		}
		p.member = p.member || n.Active()
		for _, s := range n.Store().Status() {
			if s.CaughtUp && slices.Contains(s.Owners, p.id) {
				w.checkOwner(p, n.Store(), s.ID)
			}
		}
	}
}

func (w *world) checkOwner(p *peer, at store.Rows, id store.Partition) {
	for i := range rows {
		k := key(i + 1)
		if w.partitionOf(k.Slot) != id {
			continue
		}
		found, err := at.GetMany(context.Background(), []store.Key{k})
		if err != nil {
			continue
		}
		for _, b := range found[0].Births {
			if there, known := p.seenBirths[birthKey{k, b.Dot}]; known && !there {
				if _, certainly := w.ledger.ended(k, b.Dot); certainly {
					w.trace.fail(DeletedStaysDeleted, "%s shows birth %v %.12q of %s again", p.id, b.Dot, b.Value, k.Sort)
				}
			}
			p.seenBirths[birthKey{k, b.Dot}] = true
		}
		for s, there := range p.seenBirths {
			if s.key == k && there && birth(found[0], s.dot) == nil {
				p.seenBirths[s] = false
			}
		}
	}
}

// partitionOf returns the partition of a slot.
func (w *world) partitionOf(s store.Slot) store.Partition {
	return store.Partition(s >> (16 - partitionBits))
}

// stableBefore is how long the network must have been without faults, and all other nodes
// up, before a new node must answer with complete data.
const stableBefore = 5 * time.Second

// justStarted reports whether a node has started within the last second.
func (p *peer) justStarted() bool {
	_, life := p.running()
	return life != nil && time.Since(life.began) < time.Second
}

// checkNewlyStarted reads on nodes that have just started and can reach all others. Their answers
// must contain everything that all owners had before.
func (w *world) checkNewlyStarted() {
	for _, p := range w.peers {
		n, _ := p.running()
		if n == nil || !p.justStarted() || !w.stableFor(p) {
			continue
		}
		for i := range rows {
			k := key(i + 1)
			found, err := n.Store().GetMany(context.Background(), []store.Key{k})
			if err != nil || !w.stableFor(p) {
				continue
			}
			if lost := w.ledger.secured(k, found[0]); lost != nil {
				w.trace.fail(ReadsCaughtUp, "%s, which has just started, answers without birth %v %.12q of %s", p.id, lost.Dot, lost.Value, k.Sort)
			}
		}
	}
}

// stableFor reports whether a node has been able to reach all others for stableBefore.
func (w *world) stableFor(p *peer) bool {
	if w.faulty || time.Since(w.disturbed) < stableBefore {
		return false
	}
	for _, o := range w.peers {
		if _, life := o.running(); o != p && !o.gone && (life == nil || time.Since(life.began) < stableBefore) {
			return false
		}
	}
	return true
}
