package simcluster

import (
	"slices"

	"grapevine/node"
)

// Formed reports whether all nodes are active and have the same ring view. A node is active before the
// others know it, and until they do, two nodes can lead the same partition.
func Formed(nodes ...*node.Node) bool {
	return !slices.ContainsFunc(nodes, func(n *node.Node) bool {
		return !n.Active() || n.Store().Ring().Digest() != nodes[0].Store().Ring().Digest()
	})
}
