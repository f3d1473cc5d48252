package membership

import (
	"slices"

	"grapevine/store/ring"
)

// Drain makes the store refuse reads and writes from peers, as long as all other members
// are reachable and can serve them. Requests that were still in progress when the store
// closes would fail with an unknown outcome. The store continues to apply, acknowledge
// and hand over writes, and to serve requests made on this node.
func (mg *Manager) Drain() { mg.draining.Store(true) }

// Redirects reports whether this node is draining and peers can ask another owner instead.
func (mg *Manager) Redirects() bool {
	if !mg.draining.Load() {
		return false
	}
	view := mg.View()
	return view != nil && !slices.ContainsFunc(view.Members(), func(m ring.Member) bool {
		return m.State != ring.Gone && !mg.node.Alive(m.Node)
	})
}
