package concurrency_test

import (
	"fmt"
	"slices"
	"testing"

	"grapevine/node"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
)

func TestPatchesOnTwoSidesOfASplitMerge(t *testing.T) {
	t.Parallel()
	withCluster(t, 0, func(c *cluster) {
		for _, test := range []struct{ path, first, second string }{
			{"/v1/posts/$post", `{"text":"changed"}`, `{"content_warning":"careful"}`},
			{"/v1/posts/$post", `{"language":"de"}`, `{"text":"changed"}`},
			{"/v1/filters/$filter", `{"title":"changed"}`, `{"contexts":["thread"]}`},
			{"/v1/lists/$list", `{"title":"changed"}`, `{"exclusive":true}`},
			{"/v1/users/$me", `{"bio":"changed"}`, `{"display_name":"Ada"}`},
		} {
			c.play(fmt.Sprint(test), func(s *scene) {
				first, second := s.prepare("PATCH "+test.path+" "+test.first), s.prepare("PATCH "+test.path+" "+test.second)
				ring := s.nodes[0].Store().Ring()
				owners := ring.Owners(ring.PartitionOf(schema.User(s.expand("$me")).Slot))
				owner := func(i int) *node.Node {
					return s.nodes[slices.IndexFunc(s.nodes, func(n *node.Node) bool { return n.ID() == owners[i] })]
				}
				var rest []p2p.NodeID
				for _, n := range s.nodes {
					if n != owner(0) {
						rest = append(rest, n.ID())
					}
				}
				s.network.Partition(owners[:1], rest)
				replies := []reply{send(owner(0), first), send(owner(1), second)}
				s.network.Heal()
				s.settle()
				if after := s.read("GET " + test.path); !s.shows(after, test.first) || !s.shows(after, test.second) {
					s.fail("the patches got %s, and the result is %s", replies, after)
				}
			})
		}
	})
}
