package simulation

import (
	"cmp"
	"slices"
	"strings"

	"grapevine/store/ring"
)

// leave makes a node leave, unless there are fewer than two others, or all of them are leaving.
func (w *world) leave(a Action) {
	p := w.peer(a.Node)
	n, _ := p.running()
	if n == nil || w.others(p) < 2 || w.staying(p) == 0 {
		return
	}
	p.leaving = true
	if err := n.Store().Leave(); err != nil {
		w.trace.event("  %s does not leave: %v", p.id, err)
	}
}

// watch announces a node on departures once it has left the cluster.
func (w *world) watch(p *peer) {
	n, life := p.running()
	w.watchers.Go(func() {
		select {
		case <-n.Store().Left():
			w.departures <- p
		case <-life.Done():
		}
	})
}

// removeDeparted stops the nodes that have left and discards their disks.
func (w *world) removeDeparted() {
	for {
		select {
		case p := <-w.departures:
			if n, _ := p.running(); n != nil && hasLeft(n.Store().Left()) { // after a restart, it joins again
				w.trace.event("  %s has left", p.id)
				if owners := len(n.Store().Ring().Owners(0)); owners < cmp.Or(w.shrunkTo, copies) {
					w.shrunkTo = owners
				}
				w.stop(p)
				w.peersMu.Lock()
				p.gone = true
				w.peersMu.Unlock()
			}
		default:
			return
		}
	}
}

func hasLeft(left <-chan struct{}) bool {
	select {
	case <-left:
		return true
	default:
		return false
	}
}

// forget makes a node forget another that is down. That excuses no loss, since its disk returns by the next check.
func (w *world) forget(a Action) {
	p := w.peer(a.Peer)
	n, _ := w.peer(a.Node).running()
	if n == nil || p == nil || p.up() || w.others(p) == 0 {
		return
	}
	w.forgetSeenBirths(p)
	if w.shrunkTo == 1 || cmp.Or(w.forgotten, p) != p {
		w.objects.loosen()
	}
	w.forgotten = p
	if err := n.Store().Forget(p.id); err != nil {
		w.trace.event("  %s is not forgotten: %v", p.id, err)
	}
}

// reweigh restarts a node with another weight, and so another share of the data. A weight of 0 is given only if
// enough nodes remain for all copies.
func (w *world) reweigh(a Action) {
	if p := w.peer(a.Node); p != nil && p.up() && (a.N > 0 || w.staying(p) >= copies) {
		w.stop(p)
		p.weight = uint32(max(a.N, 0))
		w.start(p)
	}
}

// staying returns the number of other peers that store data and were not told to leave.
func (w *world) staying(than *peer) (n int) {
	for _, p := range w.peers {
		if p != than && p.member && p.weight > 0 && !p.gone && !p.leaving {
			n++
		}
	}
	return n
}

// rezone restarts a node in another zone, or in none.
func (w *world) rezone(a Action) {
	if p := w.peer(a.Node); p != nil && p.up() {
		w.stop(p)
		p.zone = strings.Repeat("z", max(a.N, 0))
		w.start(p)
	}
}

// setCopies changes the number of copies, but not to fewer than at the start.
func (w *world) setCopies(a Action) {
	if n, _ := w.peer(a.Node).running(); n != nil {
		if err := n.Store().SetCopies(max(a.N, copies)); err != nil {
			w.trace.event("  the copies do not change: %v", err)
		}
	}
}

// forgetDeparted forgets the nodes that have left, if all that knew of it have lost their disks, as an operator would.
func (w *world) forgetDeparted() {
	if w.faults.weight.Load() == w.faults.atCheck {
		return
	}
	for _, p := range w.peers {
		if !p.gone || slices.ContainsFunc(w.peers, func(o *peer) bool { return o.seesAsGone(p) }) {
			continue
		}
		for _, o := range w.peers {
			if n, _ := o.running(); n != nil && n.Store().Forget(p.id) == nil {
				w.trace.event("  %s forgets %s", o.id, p.id)
			}
		}
	}
}

func (p *peer) seesAsGone(other *peer) bool {
	n, _ := p.running()
	if n == nil || n.Store().RingView() == nil {
		return false
	}
	m, _ := n.Store().RingView().Member(other.id)
	return m.State == ring.Gone
}
