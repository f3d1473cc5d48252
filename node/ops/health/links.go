package health

import (
	"fmt"
	"slices"
	"strings"

	"grapevine/node/ops/finding"
)

// Broken links between responding nodes are reported as one problem if they split the cluster into
// sides, and otherwise as one problem per pair of nodes.

// brokenLinks returns findings for nodes that respond to the queried node but cannot reach each
// other.
func (s Reports) brokenLinks() (found []finding.Finding) {
	if sides := s.sides(); len(sides) > 1 {
		var names []string
		for _, side := range sides {
			names = append(names, strings.Join(side, " "))
		}
		f := finding.Split.Found("the network is split into groups that cannot reach each other: %s",
			strings.Join(names, " | "))
		return []finding.Finding{f.Causing(s.falseDownReports(s.Nodes, s.Nodes)...)}
	}
	for i, a := range s.Nodes {
		for _, b := range s.Nodes[i+1:] {
			if what := s.describeLink(a, b); what != "" {
				pair := []View{a, b}
				found = append(found, finding.LinkBroken.Found("%s", what).Causing(s.falseDownReports(pair, pair)...))
			}
		}
	}
	return found
}

// cannotReach reports whether one node cannot reach another, although both respond to the queried
// node.
func (s Reports) cannotReach(from, to View) bool {
	return from.Err == nil && to.Err == nil && slices.ContainsFunc(from.Sees, func(c Contact) bool {
		return c.ID == to.Member.ID && (!c.Alive || !c.Reachable)
	})
}

// LinkBroken reports whether the link between two nodes is broken in at least one direction.
func (s Reports) LinkBroken(a, b string) bool {
	return slices.ContainsFunc(s.Nodes, func(v View) bool {
		return v.Member.ID == a && slices.ContainsFunc(s.Nodes, func(w View) bool {
			return w.Member.ID == b && (s.cannotReach(v, w) || s.cannotReach(w, v))
		})
	})
}

// describeLink describes the broken link between two nodes, or returns "" if the link works.
func (s Reports) describeLink(a, b View) string {
	switch there, back := s.cannotReach(a, b), s.cannotReach(b, a); {
	case there && back:
		return fmt.Sprintf("nodes %s and %s cannot reach each other", short(a), short(b))
	case there:
		return fmt.Sprintf("node %s cannot reach node %s, but the reverse direction works", short(a), short(b))
	case back:
		return fmt.Sprintf("node %s cannot reach node %s, but the reverse direction works", short(b), short(a))
	}
	return ""
}

// sides groups the responding members into connected components.
func (s Reports) sides() (sides [][]string) {
	var left []View
	for _, v := range s.Nodes {
		if v.Err == nil && InRing(v.Member) && !s.foreign(v) {
			left = append(left, v)
		}
	}
	for len(left) > 0 {
		side := left[:1:1]
		left = left[1:]
		for at := 0; at < len(side); at++ {
			for i := len(left) - 1; i >= 0; i-- {
				if s.describeLink(side[at], left[i]) == "" {
					side = append(side, left[i])
					left = slices.Delete(slices.Clone(left), i, i+1)
				}
			}
		}
		var names []string
		for _, v := range side {
			names = append(names, short(v))
		}
		slices.Sort(names)
		sides = append(sides, names)
	}
	return sides
}

// falseDownReports returns the problems that nodes report about peers that respond to the queried
// node but that they cannot reach.
func (s Reports) falseDownReports(by, of []View) (out []string) {
	for _, v := range by {
		for _, p := range v.Health.Problems {
			for _, o := range of {
				if what, about := strings.CutPrefix(p.What, downPrefix(short(o))); about && s.cannotReach(v, o) {
					out = append(out, fmt.Sprintf("node %s considers %s down: %s", short(v), short(o), what))
				}
			}
		}
	}
	return out
}
