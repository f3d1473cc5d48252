package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"grapevine/node/client"
)

// ParseGroups reads groups of node names such as A,B|C,D. Each node that is not named joins the smallest group.
func (s State) ParseGroups(text string) ([][]int, error) {
	var groups [][]int
	seen := map[int]bool{}
	for part := range strings.SplitSeq(text, "|") {
		var group []int
		for name := range strings.SplitSeq(part, ",") {
			node, err := s.Find(strings.TrimSpace(name))
			if err != nil {
				return nil, err
			}
			if seen[node.Index] {
				return nil, fmt.Errorf("cluster: %q lists node %d twice", text, node.Index)
			}
			seen[node.Index] = true
			group = append(group, node.Index)
		}
		groups = append(groups, group)
	}
	if len(groups) < 2 {
		return nil, fmt.Errorf("cluster: %q must have at least two groups, such as %s", text, s.ExampleSplit())
	}
	for _, n := range s.Nodes {
		if !seen[n.Index] {
			smallest := slices.MinFunc(groups, func(a, b []int) int { return len(a) - len(b) })
			i := slices.IndexFunc(groups, func(g []int) bool { return g[0] == smallest[0] })
			groups[i] = append(smallest, n.Index)
		}
	}
	return groups, nil
}

// ExampleSplit returns groups that cut half of the nodes off, as in 1,2|3,4.
func (s State) ExampleSplit() string {
	var names []string
	for _, n := range s.Nodes {
		names = append(names, strconv.Itoa(n.Index))
	}
	majority := len(names) - len(names)/2
	return strings.Join(names[:majority], ",") + "|" + strings.Join(names[majority:], ",")
}

// CutFrom returns the nodes that a node is cut off from, by index.
func (s State) CutFrom(index int) []int {
	own := slices.IndexFunc(s.Groups, func(g []int) bool { return slices.Contains(g, index) })
	if own < 0 {
		return nil
	}
	return slices.Concat(slices.Delete(slices.Clone(s.Groups), own, own+1)...)
}

func (s State) ids(indices []int) []string {
	out := make([]string, len(indices))
	for i, index := range indices {
		out[i] = s.Nodes[index-1].ID
	}
	return out
}

// Partition cuts all links between groups of nodes, given by index. Without groups it
// restores all links. It also ends the limits of uplinks.
func (c *Cluster) Partition(ctx context.Context, groups [][]int) error {
	err := c.update(func(s *State) error {
		s.Groups = groups
		return nil
	})
	return errors.Join(err, c.cut(ctx))
}

// cut sends every running node the list of nodes that it is cut off from.
func (c *Cluster) cut(ctx context.Context) error {
	s, err := c.State()
	if err != nil {
		return err
	}
	for _, node := range s.RunningNodes() {
		api, failed := c.Operator(node)
		if failed != nil {
			return failed
		}
		err = errors.Join(err, api.SetFaults(ctx, client.Faults{Block: s.ids(s.CutFrom(node.Index))}))
		api.Close()
	}
	return err
}
