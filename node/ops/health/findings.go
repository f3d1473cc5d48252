package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// foreignNodes finds nodes that have the same secret but created or joined another cluster. --join
// does not move them to this one. The smaller of two clusters is assumed to be the wrong one.
func (s Reports) foreignNodes() (found []finding.Finding) {
	here := 0
	others := map[string][]View{}
	for _, v := range s.Nodes {
		switch {
		case s.foreign(v):
			others[v.Cluster] = append(others[v.Cluster], v)
		case InRing(v.Member):
			here++
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(others)) {
		there, are := others[cluster], "is in contact, but is a member"
		if len(there) > 1 {
			are = "are in contact, but are members"
		}
		f := finding.ForeignNode.Found("%s %s of another cluster, %s", listed(there), are, cluster)
		join := s.address()
		if here < len(there) {
			f = finding.OwnCluster.Found("the queried node is in its own cluster, %s, not in the cluster of its peers, %s: %s",
				s.Ring.Cluster, cluster, listed(there))
			join = cmp.Or(there[0].Member.Gossip, "HOST:PORT")
		}
		found = append(found, f.With("HOST:PORT", join))
	}
	return found
}

// address returns the address at which others join the queried node.
func (s Reports) address() string {
	for _, v := range s.Nodes {
		if v.Member.Self && v.Member.Gossip != "" {
			return v.Member.Gossip
		}
	}
	return "HOST:PORT"
}

// ringMismatch finds nodes with different views of the ring.
func (s Reports) ringMismatch() []finding.Finding {
	sides := map[string][]string{}
	for _, v := range s.Nodes {
		if v.Err == nil && v.Digest != "" && !s.foreign(v) {
			sides[v.Digest] = append(sides[v.Digest], short(v))
		}
	}
	if len(sides) < 2 {
		return nil
	}
	var parts []string
	for _, ids := range sides {
		parts = append(parts, strings.Join(ids, " "))
	}
	slices.Sort(parts)
	return []finding.Finding{
		finding.RingMismatch.Found("nodes disagree on who is in the ring: %s", strings.Join(parts, " | ")),
	}
}

// complaints returns the problems that nodes report themselves, each once, with all nodes
// that report it.
func (s Reports) complaints() (found []finding.Finding) {
	by := map[apitypes.HealthProblem][]string{}
	causes := map[apitypes.HealthProblem]string{}
	var first []apitypes.HealthProblem
	for _, v := range s.Nodes {
		for _, p := range v.Health.Problems {
			if s.explained(v, p) || p.What == OwnsLost {
				continue
			}
			if by[p] == nil {
				first = append(first, p)
			}
			by[p], causes[p] = append(by[p], short(v)), cmp.Or(causes[p], v.lastError(p.Task))
		}
	}
	for _, p := range first {
		who := "node"
		if len(by[p]) > 1 {
			who = "nodes"
		}
		found = append(found, finding.Finding{
			Code: p.Code, Severity: p.Severity,
			What: fmt.Sprintf("%s %s: %s", who, strings.Join(by[p], ", "), p.What), Cause: causes[p], Do: p.Do,
		})
	}
	for _, v := range s.Nodes {
		if InRing(v.Member) && v.Err == nil && v.Health.Status != apitypes.HealthOK && len(v.Health.Problems) == 0 {
			status := cmp.Or(v.Health.Status, "nothing")
			found = append(found, finding.NodeUnhealthy.Found("node %s reports that it is %s", short(v), status))
		}
	}
	return found
}

// lastError returns that of one of the node's tasks, or "".
func (v View) lastError(task string) string {
	for _, t := range v.Tasks {
		if t.Name == task {
			return t.LastError
		}
	}
	return ""
}

// underReplicated finds the partitions that have fewer complete copies than they should.
func (s Reports) underReplicated() (found []finding.Finding) {
	want := min(s.Ring.Copies, s.active())
	silent := s.silentNodes()
	var none, few []int
	for id, owners := range s.Owners {
		switch n := s.completeCopies(id); {
		case n == 0 && s.lostTo(id, silent): // a consequence of nodes that do not answer
		case n == 0:
			none = append(none, id)
		case n < want && !s.lackedBySilent(id, owners):
			few = append(few, id)
		}
	}
	if len(none) > 0 {
		code := finding.PartitionsUnavailable
		switch {
		case s.active() == 0:
			code = finding.NoStorage
		case s.hasLost():
			code = finding.PartitionsLost
		}
		found = append(found, code.Found("no reachable node has a complete copy of %s: %s",
			Count(len(none), "partition"), firstFew(none)))
	}
	if len(few) > 0 {
		found = append(found, finding.CopiesMissing.Found("%s with fewer than %s: %s",
			Count(len(few), "partition"), Count(want, "complete copy"), firstFew(few)))
	}
	return found
}

// completeCopies counts the owners with a complete copy of a partition, according to Holds.
func (s Reports) completeCopies(partition int) (n int) {
	for _, owner := range s.Owners[partition] {
		if s.Holds(owner, partition) {
			n++
		}
	}
	return n
}

// Holds reports whether a node has a complete copy of a partition. One that does not
// report its copies is assumed to have one.
func (s Reports) Holds(id string, partition int) bool {
	return slices.ContainsFunc(s.Nodes, func(v View) bool {
		switch {
		case v.Member.ID != id || s.foreign(v), v.Err != nil:
			return false
		}
		return v.Whole == nil || partition < len(v.Whole) && v.Whole[partition]
	})
}

// lackedBySilent reports whether all owners without a complete copy are nodes that do not
// answer, or have a full disk. Both are reported separately.
func (s Reports) lackedBySilent(partition int, owners []string) bool {
	return len(owners) > 0 && !slices.ContainsFunc(owners, func(owner string) bool {
		isFull := slices.ContainsFunc(s.Nodes, func(v View) bool { return v.Member.ID == owner && v.Health.Engine.ReadOnly })
		return !s.Holds(owner, partition) && s.answers(owner) && !isFull
	})
}

func firstFew(ids []int) string {
	const few = 8
	shown := make([]string, 0, few)
	for _, id := range ids[:min(few, len(ids))] {
		shown = append(shown, fmt.Sprint(id))
	}
	if len(ids) > few {
		return strings.Join(shown, ", ") + ", …"
	}
	return strings.Join(shown, ", ")
}
