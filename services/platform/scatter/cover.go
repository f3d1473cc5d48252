package scatter

import (
	"slices"

	"grapevine/store"
)

// Cover assigns each partition to one of its candidates, using few nodes: first this one, and then
// whichever can take the most remaining partitions (greedy set cover). It is deterministic.
// Partitions without a candidate are left out.
func Cover[Node ~string](self Node, partitions []store.Partition, candidates func(store.Partition) []Node) map[string][]store.Partition {
	nodes, number := []Node{self}, map[Node]int{self: 0}
	offers := [][]int{nil} // by node, the indexes of its partitions
	for i, p := range partitions {
		for _, node := range candidates(p) {
			n, known := number[node]
			if !known {
				n, number[node] = len(nodes), len(nodes)
				nodes, offers = append(nodes, node), append(offers, nil)
			}
			offers[n] = append(offers[n], i)
		}
	}
	assignment, taken := map[string][]store.Partition{}, make([]bool, len(partitions))
	for best := 0; ; {
		if len(offers[best]) > 0 {
			share := make([]store.Partition, len(offers[best]))
			for k, i := range offers[best] {
				share[k], taken[i] = partitions[i], true
			}
			assignment[string(nodes[best])] = share
		}
		for n := range offers {
			offers[n] = slices.DeleteFunc(offers[n], func(i int) bool { return taken[i] })
		}
		for n := range offers {
			if len(offers[n]) > len(offers[best]) {
				best = n
			}
		}
		if len(offers[best]) == 0 {
			return assignment
		}
	}
}

// Nearest returns those of a partition's candidates that are near, or all if none is. It modifies the
// slice. A query waits for its slowest node, so more near nodes are better than a few distant ones.
func Nearest[Node any](candidates []Node, near func(Node) bool) []Node {
	if !slices.ContainsFunc(candidates, near) {
		return candidates
	}
	return slices.DeleteFunc(candidates, func(n Node) bool { return !near(n) })
}
