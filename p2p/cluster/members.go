package cluster

import (
	"context"
	"slices"
	"time"

	"grapevine/p2p"
)

const (
	// protoID asks a node for the ID of its cluster. The reply is empty if it has none yet.
	protoID = "cluster/id/6"
	// askTimeout allows for a far node without a connection, whose answer takes five round trips.
	askTimeout = 3 * time.Second
	// askAgain is the time between two questions to a member that has not shown that it is in this cluster.
	askAgain = time.Second
)

// peer is what is known of another node.
type peer struct {
	p2p.Member
	cluster   string // its last answer; "" if there was none, or it had no cluster
	confirmed bool   // it has named this cluster since it last came alive
	stranger  bool   // as subscribers were last told
	asking    bool
}

func (n *Network) peer(id p2p.NodeID) peer {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.peers[id]
}

func (n *Network) change(id p2p.NodeID, change func(*peer)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	p := n.peers[id]
	change(&p)
	n.peers[id] = p
}

// isStranger reports whether a node is known to be in another cluster.
func (n *Network) isStranger(id p2p.NodeID) bool {
	theirs, ours := n.peer(id).cluster, n.ID()
	return theirs != "" && ours != "" && theirs != ours
}

// ask asks a node for its cluster, and remembers the answer.
func (n *Network) ask(ctx context.Context, id p2p.NodeID) (theirs string, err error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	reply, err := n.cfg.Transport.Call(ctx, id, protoID, nil)
	theirs = string(reply)
	if err != nil {
		return "", err
	}
	isNews := false
	n.change(id, func(p *peer) {
		isNews = p.cluster != theirs
		p.cluster, p.confirmed = theirs, theirs != "" && theirs == n.ID()
	})
	if isNews {
		if n.isStranger(id) {
			n.cfg.Log.Warn("ignoring a node that has this cluster's secret, but is in another cluster, such as a restored copy", "peer", id, "addrs", n.peer(id).Addrs, "cluster", theirs)
		}
		signal(n.wake)
	}
	return theirs, nil
}

// watch asks the members for their clusters, and passes changes on to subscribers, until ctx ends.
func (n *Network) watch(ctx context.Context, updates <-chan struct{}) {
	var again <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-again:
			again = nil
		case <-updates:
			n.readMembers()
			n.notify()
		case <-n.wake:
			if n.readMembers() {
				n.notify()
			}
		}
		if n.askUnconfirmed(ctx) && again == nil {
			again = time.After(askAgain)
		}
	}
}

// readMembers records the members as they are now, and reports whether the strangers among them have changed.
func (n *Network) readMembers() (changed bool) {
	for _, m := range n.cfg.Members.Members() {
		stranger := n.isStranger(m.ID)
		n.change(m.ID, func(p *peer) {
			changed = changed || p.stranger != stranger
			p.Member, p.confirmed, p.stranger = m, p.confirmed && p.Member == m, stranger
		})
	}
	return changed
}

func (n *Network) notify() {
	n.mu.RLock()
	defer n.mu.RUnlock()
	for c := range n.subscribers {
		signal(c)
	}
}

// askUnconfirmed starts asking the living members that are not confirmed, and reports whether there are any.
func (n *Network) askUnconfirmed(ctx context.Context) (found bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for id, p := range n.peers {
		if n.ID() == "" || id == n.cfg.Transport.Self() || !p.Alive || p.confirmed {
			continue
		}
		if found = true; !p.asking {
			p.asking = true
			n.peers[id] = p
			n.done.Go(func() {
				_, _ = n.ask(ctx, id) // it is asked again
				n.change(id, func(p *peer) { p.asking = false })
			})
		}
	}
	return found
}

// Members returns the members without those that are known to be in another cluster.
func (n *Network) Members() p2p.Members { return members{n} }

// Strangers returns the members that Members leaves out.
func (n *Network) Strangers() []p2p.Member {
	return slices.DeleteFunc(n.cfg.Members.Members(), func(m p2p.Member) bool { return !n.isStranger(m.ID) })
}

type members struct{ n *Network }

func (m members) Members() []p2p.Member {
	return slices.DeleteFunc(m.n.cfg.Members.Members(), func(member p2p.Member) bool { return m.n.isStranger(member.ID) })
}

func (m members) Alive(id p2p.NodeID) bool { return m.n.cfg.Members.Alive(id) && !m.n.isStranger(id) }

func (m members) Updates() (<-chan struct{}, func()) {
	c := make(chan struct{}, 1)
	m.n.mu.Lock()
	defer m.n.mu.Unlock()
	m.n.subscribers[c] = true
	return c, func() {
		m.n.mu.Lock()
		defer m.n.mu.Unlock()
		delete(m.n.subscribers, c)
	}
}

func (m members) Close() error { return m.n.cfg.Members.Close() }
