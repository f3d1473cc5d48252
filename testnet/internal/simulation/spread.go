package simulation

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/store"
)

// spreadTime is how long a node may serve a deleted row although it has a link to an owner with the deletion.
const spreadTime = 5 * time.Second

// spread removes a row that all nodes have cached, and checks how long they keep serving it. Links
// that are cut stay cut, and nodes that are down stay down. All other faults end, since they can
// cause unbounded delays.
func (w *world) spread(a Action) {
	defer w.speedUp()()
	for _, p := range w.peers {
		w.net.Resume(p.id)
		for _, other := range w.peers {
			w.net.Suspect(p.id, other.id, false)
		}
	}
	time.Sleep(max(time.Until(w.disturbed), 0)) // nodes ignore the senders of garbage
	w.awaitClients()
	time.Sleep(spreadTime)
	w.removeDeparted()

	k := key(a.Row)
	var births []crdt.Birth
	for _, p := range w.peers {
		births = append(births, served(p, k).Births...)
	}
	w.remove(a)
	w.awaitClients()
	ended := map[*peer][]crdt.Birth{}
	for _, p := range w.peers {
		ended[p] = w.endedAt(p, k, births)
	}
	for began := time.Now(); time.Since(began) < spreadTime; time.Sleep(cacheLease / 2) {
		for _, p := range w.peers {
			served(p, k) // reading keeps its cache lease alive
		}
	}
	for _, p := range w.peers {
		row := served(p, k)
		for _, owner := range w.peers {
			for _, b := range ended[owner] {
				if birth(row, b.Dot) != nil && w.net.Connected(p.id, owner.id) && sameRing(p, owner) {
					w.trace.fail(DeletionsSpread, "%s serves birth %v of %s, which %s deleted %v ago", p.id, b.Dot, k.Sort, owner.id, spreadTime)
				}
			}
		}
	}
}

// served returns a row as a request without a session reads it on a node, and no row if that fails.
func served(p *peer, k store.Key) crdt.Row {
	n, _ := p.running()
	if n == nil {
		return crdt.Row{}
	}
	ctx, cancel := context.WithTimeout(store.WithRequest(context.Background(), &store.Request{Brief: true}), cacheLease/4)
	defer cancel()
	row, _ := n.Store().Get(ctx, k)
	return row
}

// endedAt returns the births that a node, as an owner that has caught up, has seen and no longer
// has.
func (w *world) endedAt(p *peer, k store.Key, births []crdt.Birth) []crdt.Birth {
	n, _ := p.running()
	if n == nil {
		return nil
	}
	applied, _, owns := n.Store().Copy(w.partitionOf(k.Slot))
	if !owns {
		return nil
	}
	found, err := n.Store().GetMany(context.Background(), []store.Key{k})
	return slices.DeleteFunc(slices.Clone(births), func(b crdt.Birth) bool {
		return err != nil || !applied.Contains(b.Dot) || birth(found[0], b.Dot) != nil
	})
}

// sameRing reports whether two nodes run and agree on who the owners are.
func sameRing(a, b *peer) bool {
	m, _ := a.running()
	n, _ := b.running()
	return m != nil && n != nil && m.Store().Ring().Digest() == n.Store().Ring().Digest()
}
