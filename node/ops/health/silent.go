package health

import (
	"fmt"
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// Nodes that do not answer are one problem. Its consequences, such as complaints of other
// nodes and missing copies, are listed under it.

// silent finds the nodes that do not respond. If they are the majority, the queried node is
// probably cut off itself; if they are exactly half, it is impossible to tell which half is cut
// off.
func (s Reports) silent() []finding.Finding {
	members := 0
	var asked *View
	for i, v := range s.Nodes {
		if v.Member.Self {
			asked = &s.Nodes[i]
		}
		if InRing(v.Member) {
			members++
		}
	}
	silent := s.silentNodes()
	reached := members - len(silent)
	if asked == nil || 2*reached > members || len(silent) == 0 {
		return s.silentFindings(silent)
	}
	var f finding.Finding
	switch {
	case members == 2:
		other := short(silent[0])
		f = finding.HalfUnreachable.Found("nodes %s and %s cannot reach each other: one of them is down or cut off, "+
			"and with only two nodes it is impossible to tell which", short(*asked), other)
		f.Do = "check whether " + other + " is running: start it if not, or else fix the network between the two. " +
			"Both keep accepting writes, which are merged afterwards. A third node would show which one has failed"
	case 2*reached == members:
		f = finding.HalfUnreachable.Found("the queried node, %s, reaches only half of the %d nodes: "+
			"it cannot tell which half is down or cut off", short(*asked), members)
	default:
		f = finding.CutOff.Found("the queried node, %s, reaches only %d of %d nodes: it is probably cut off itself",
			short(*asked), reached, members)
	}
	if members > 2 {
		f = f.Causing("it cannot reach " + listed(silent))
	}
	f = f.Causing(s.consequences(silent)...)
	f.Do += s.movedAdvice(silent)
	if i := slices.IndexFunc(asked.Health.Problems, isRefusal); i >= 0 {
		f = f.Causing(RefusesWrites)
		f.Do += ". " + strings.Replace(asked.Health.Problems[i].Do, "it", "It", 1)
	}
	return []finding.Finding{f}
}

// movedAdvice returns advice for nodes that the queried node has not seen since it started: they
// may all be running without knowing one another's new addresses.
func (s Reports) movedAdvice(silent []View) string {
	if !slices.ContainsFunc(silent, func(v View) bool { return v.Member.Gossip == "" }) || s.address() == "HOST:PORT" {
		return ""
	}
	return fmt.Sprintf(". Nodes whose addresses have changed can find the cluster with --join %s", s.address())
}

// silentNodes returns the members that do not answer.
func (s Reports) silentNodes() (out []View) {
	for _, v := range s.Nodes {
		if s.isSilent(v) {
			out = append(out, v)
		}
	}
	return out
}

// silentFindings returns one finding for all nodes that are down, and one for each node that others
// can reach although the queried node cannot.
func (s Reports) silentFindings(silent []View) (found []finding.Finding) {
	var down []View
	for _, v := range silent {
		if !s.Alive(v.Member.ID) {
			down = append(down, v)
			continue
		}
		f := finding.NodeSilent.Found("node %s is alive, but %v", short(v), v.Err)
		found = append(found, f.Causing(s.consequences([]View{v})...))
	}
	if len(down) == 0 {
		return found
	}
	f := finding.NodeDown.Found("%s is down or cut off", listed(down)).With("NODE", short(down[0]))
	if len(down) > 1 {
		plural := strings.NewReplacer("start it", "start them", "it is", "they are", "to it", "to them",
			"it then catches", "they then catch", "If it", "If one")
		f = finding.NodeDown.Found("%s are down or cut off", listed(down))
		f.Do = plural.Replace(f.Do)
	}
	f = f.Causing(s.consequences(down)...)
	f.Do += s.movedAdvice(down)
	if s.lost(down) != "" {
		f.Severity = apitypes.HealthFailing
	}
	return append([]finding.Finding{f}, found...)
}

// consequences returns the consequences of the absence of nodes.
func (s Reports) consequences(silent []View) []string {
	out := s.complaintsAbout(silent)
	if lost := s.lost(silent); lost != "" {
		out = append(out, lost)
	} else if s.countMembers(silent) > 1 {
		if s.ownsAny(silent) {
			out = append(out, "Mastodon apps get 503 for lists with new posts, since those nodes may be accepting others")
		}
		out = append(out, "S3 and federated sign-ups get 503 for the partitions that two of those nodes have had, "+
			"until one returns or both are forgotten")
	}
	return slices.Concat(out, s.missingCopies(silent), s.placeInRing(silent))
}

// countMembers returns how many of some nodes are in the ring. Two can be a side of a split that accepts writes.
func (s Reports) countMembers(nodes []View) (n int) {
	for _, m := range s.Ring.Members {
		if m.State != Gone && slices.ContainsFunc(nodes, func(v View) bool { return v.Member.ID == m.ID }) {
			n++
		}
	}
	return n
}

func (s Reports) ownsAny(nodes []View) bool {
	return slices.ContainsFunc(nodes, func(v View) bool {
		return slices.ContainsFunc(s.Owners, func(ids []string) bool { return slices.Contains(ids, v.Member.ID) })
	})
}

// placeInRing returns a note on each silent node that holds up a change of the ring, or is not needed.
func (s Reports) placeInRing(silent []View) (out []string) {
	for _, m := range s.Ring.Members {
		switch {
		case !slices.ContainsFunc(silent, func(v View) bool { return v.Member.ID == m.ID }):
		case m.Incoming > 0 && m.State == "active":
			out = append(out, "a change of the ring waits for node "+shortID(m.ID))
		case m.Weight == 0:
			out = append(out, "node "+shortID(m.ID)+" owns no partitions: the other nodes have taken them over")
		}
	}
	return out
}

// listed names nodes: "node a", "nodes a, b".
func listed(nodes []View) string {
	names := make([]string, len(nodes))
	for i, v := range nodes {
		names[i] = short(v)
	}
	if len(names) == 1 {
		return "node " + names[0]
	}
	return "nodes " + strings.Join(names, ", ")
}

// Down returns the text of the health problem that a node reports about one that is down.
// Of parses it, to list the reasons under the finding for that node.
func Down(short string, why ...string) string { return downPrefix(short) + strings.Join(why, ", and ") }

func downPrefix(short string) string { return "node " + short + " is down: " }

// explained reports whether a node's complaint about another is covered by a finding: the other
// does not respond to the queried node either, or the link between them is broken.
func (s Reports) explained(by View, p apitypes.HealthProblem) bool {
	if isRefusal(p) {
		return by.Member.Self && InRing(by.Member) // it is cut off
	}
	unserved := strings.HasPrefix(p.What, unservedPrefix)
	return slices.ContainsFunc(s.Nodes, func(v View) bool {
		return (unserved || strings.HasPrefix(p.What, downPrefix(short(v)))) && (s.isSilent(v) || s.cannotReach(by, v))
	})
}

// RefusesWrites is the text of the health problem that a node reports while it is alone.
const RefusesWrites = "it refuses writes, because it reaches no second storage node to hold their copies"

func isRefusal(p apitypes.HealthProblem) bool { return p.Code == string(finding.WritesRefused) }

// BlocksLeave is the reason passed to Down when a node that is down prevents another from leaving
// the ring.
const BlocksLeave = "a leaving node is waiting to hand data over to it"

// Unserved returns the text of the health problem that a node reports if it reaches no
// owner of some partitions.
func Unserved(partitions int) string {
	return fmt.Sprintf("%s%s can be reached: this node stores new writes as hints", unservedPrefix, Count(partitions, "partition"))
}

const unservedPrefix = "no owner of "

// complaintsAbout returns the complaints of other nodes about silent ones, with the nodes that
// report them.
func (s Reports) complaintsAbout(silent []View) (out []string) {
	by := map[string][]string{}
	var first []string
	for _, v := range s.Nodes {
		for _, p := range v.Health.Problems {
			for _, o := range silent {
				what, about := strings.CutPrefix(p.What, downPrefix(short(o)))
				if !about {
					continue
				}
				for part := range strings.SplitSeq(what, ", and ") {
					if by[part] == nil {
						first = append(first, part)
					}
					if !slices.Contains(by[part], short(v)) {
						by[part] = append(by[part], short(v))
					}
				}
			}
		}
	}
	for _, what := range first {
		text := what
		if len(silent) > 1 {
			text = strings.NewReplacer("its copies", "their copies", "wait for it", "wait for them").Replace(what)
		}
		out = append(out, fmt.Sprintf("%s (seen by %s)", text, strings.Join(by[what], ", ")))
	}
	return out
}

// missingCopies returns a note on the partitions that lack the copies of silent nodes.
func (s Reports) missingCopies(silent []View) []string {
	want := min(s.Ring.Copies, s.active())
	var few []int
	for id, owners := range s.Owners {
		lacks := slices.ContainsFunc(silent, func(v View) bool { return slices.Contains(owners, v.Member.ID) })
		if n := s.completeCopies(id); n > 0 && n < want && lacks {
			few = append(few, id)
		}
	}
	if len(few) == 0 {
		return nil
	}
	whose := "its copy"
	if len(silent) > 1 {
		whose = "their copies"
	}
	return []string{fmt.Sprintf("%s lack %s and have fewer than %s: %s", Count(len(few), "partition"), whose, Count(want, "complete copy"), firstFew(few))}
}

// lost returns a note on the partitions of which only silent nodes have complete copies, or "" if
// there are none.
func (s Reports) lost(silent []View) string {
	var none []int
	for id := range s.Owners {
		if s.lostTo(id, silent) {
			none = append(none, id)
		}
	}
	if len(none) == 0 {
		return ""
	}
	return fmt.Sprintf("the data of %s cannot be read here: %s", Count(len(none), "partition"), firstFew(none))
}

// lostTo reports whether no responding node has a complete copy of a partition, and one of the
// silent nodes may have one.
func (s Reports) lostTo(partition int, silent []View) bool {
	return s.completeCopies(partition) == 0 && slices.ContainsFunc(silent, func(v View) bool {
		return slices.Contains(s.Owners[partition], v.Member.ID)
	})
}
