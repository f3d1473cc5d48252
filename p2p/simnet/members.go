package simnet

import (
	"cmp"
	"slices"
	"time"

	"grapevine/p2p"
)

// members implements p2p.Members for a Node.
type members Node

// belief is one node's view of whether another is alive.
type belief struct {
	met       bool      // they were once connected in both directions
	downSince time.Time // zero while they are connected
	suspected bool      // falsely believed dead
}

// belief returns the belief of one node about another, and creates it at first use.
func (n *Network) belief(from, of p2p.NodeID) *belief {
	d := direction{from, of}
	s := n.beliefs[d]
	if s == nil {
		s = &belief{}
		n.beliefs[d] = s
	}
	return s
}

// observe updates which nodes see each other. It notifies the nodes at once, and again
// after DetectAfter, when lost nodes are considered dead. The caller holds n.mu.
func (n *Network) observe() {
	for _, a := range n.order {
		for _, b := range n.order {
			if a != b && !a.paused {
				n.updateBelief(a, b)
			}
		}
	}
	n.notify()
	if !n.closed {
		time.AfterFunc(n.opts.DetectAfter, func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.notify()
		})
	}
}

// updateBelief updates a's belief about b.
func (n *Network) updateBelief(a, b *Node) {
	s := n.belief(a.id, b.id)
	up := !a.left && !b.left && !b.paused && !n.link(a.id, b.id).cut && !n.link(b.id, a.id).cut
	switch {
	case up:
		s.met, s.downSince = true, time.Time{}
	case s.downSince.IsZero():
		s.downSince = time.Now()
	}
}

// notify signals all subscribers of membership updates. The caller holds n.mu.
func (n *Network) notify() {
	for _, node := range n.order {
		for _, w := range node.watchers {
			select {
			case w <- struct{}{}:
			default: // already signalled
			}
		}
	}
}

func (m *members) Members() []p2p.Member {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	seen := []p2p.Member{{ID: m.id, Name: string(m.id), Addrs: m.addrs, Alive: true}}
	for _, node := range m.net.order {
		if node.id != m.id && m.net.belief(m.id, node.id).met {
			seen = append(seen, p2p.Member{ID: node.id, Name: string(node.id), Addrs: node.addrs, Alive: m.alive(node.id)})
		}
	}
	slices.SortFunc(seen, func(a, b p2p.Member) int { return cmp.Compare(a.ID, b.ID) })
	return seen
}

func (m *members) Alive(id p2p.NodeID) bool {
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	return m.alive(id)
}

func (m *members) alive(id p2p.NodeID) bool {
	if id == m.id {
		return true
	}
	s := m.net.beliefs[direction{m.id, id}]
	if s == nil || !s.met || s.suspected {
		return false
	}
	return s.downSince.IsZero() || time.Since(s.downSince) < m.net.opts.DetectAfter
}

func (m *members) Updates() (<-chan struct{}, func()) {
	updates := make(chan struct{}, 1)
	m.net.mu.Lock()
	defer m.net.mu.Unlock()
	m.watchers = append(m.watchers, updates)
	return updates, func() {
		m.net.mu.Lock()
		defer m.net.mu.Unlock()
		m.watchers = slices.DeleteFunc(m.watchers, func(w chan struct{}) bool { return w == updates })
	}
}

func (m *members) Close() error {
	m.net.change(func() { m.left = true })
	return nil
}
