// Package health evaluates the health of a cluster from the reports of its nodes. It does no I/O. Its findings are what
// `grapevine status` and `doctor`, the dashboard, the admins' overview and the metrics show.
package health

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// Reports holds the reports of all nodes from about the same time.
type Reports struct {
	Ring   apitypes.Ring // as the queried node sees it
	Owners [][]string    // of each partition, the first owner first, as the queried node sees them
	Nodes  []View        // by id
}

// View is what is known about one node: how the queried node sees it and, if it responds, how it
// sees itself and the others.
type View struct {
	Member apitypes.Member // as the queried node sees it
	// Err is the reason why the node does not answer, worded as the end of a sentence
	// that begins with the node's name; nil if it answers.
	Err error

	Health  apitypes.Health
	Tasks   []apitypes.Task
	Cluster string    // the cluster it is in, "" if unknown
	Digest  string    // of its ring view, "" if unknown
	Sees    []Contact // the other members of the ring
	// Whole is set for each partition of which the node has a complete copy. It is nil if
	// that is unknown.
	Whole []bool
}

// Contact is how one node sees another member of the ring.
type Contact = apitypes.Contact

// ViewOf extracts the health information from a node's report.
func ViewOf(r apitypes.NodeReport) View {
	v := View{Member: r.Member, Sees: r.Sees, Tasks: r.Tasks}
	if r.Health == nil {
		v.Err = errors.New(cmp.Or(r.Error, "it does not answer"))
		return v
	}
	v.Health = *r.Health
	return v
}

// ReportsOf converts an overview to the input of Of, as far as the overview has the data.
func ReportsOf(o apitypes.Overview) Reports {
	s := Reports{Ring: o.Ring}
	for _, r := range o.Nodes {
		s.Nodes = append(s.Nodes, ViewOf(r))
	}
	return s
}

// Contacts converts a node's list of members to its contacts: the other members of its
// ring.
func Contacts(members []apitypes.Member) []Contact {
	out := []Contact{}
	for _, m := range members {
		if !m.Self && InRing(m) {
			out = append(out, Contact{ID: m.ID, Alive: m.Alive, Reachable: m.Reachable})
		}
	}
	return out
}

// Gone is the ring state of a node that has left or was forgotten.
const Gone = "gone"

// InRing reports whether a node is a member of the ring, so that its absence matters.
func InRing(m apitypes.Member) bool { return m.RingState != Gone && m.RingState != "" }

// Of returns the health of a cluster, with the findings of Review. Its released lists are never nil.
func Of(s Reports, reviewed ...apitypes.Finding) apitypes.ClusterHealth {
	v := apitypes.ClusterHealth{
		Problems: []apitypes.Finding{}, Notes: s.notes(), UnderWay: s.underWay(), Upgrade: s.upgrade(),
		WhyNot: s.restartBlockers(),
	}
	found := slices.Concat(
		s.silent(), s.foreignNodes(), s.brokenLinks(), s.ringMismatch(), s.complaints(), s.underReplicated(),
	)
	for _, f := range found {
		v.Problems = append(v.Problems, f.OfCluster())
	}
	s.applyNames(&v)
	for _, f := range reviewed {
		if finding.IsProblem(f.Severity) {
			v.Problems = append(v.Problems, f)
		} else {
			v.Advice = append(v.Advice, f)
		}
	}
	worstFirst := func(a, b apitypes.Finding) int { return rank(a) - rank(b) }
	slices.SortStableFunc(v.Problems, worstFirst)
	slices.SortStableFunc(v.Advice, worstFirst)
	v.Well = len(v.Problems) == 0
	v.SafeToRestartNext = len(v.WhyNot) == 0
	return v
}

// rank returns the sort order of a finding, the worst first.
func rank(f apitypes.Finding) int {
	order := []string{apitypes.HealthFailing, apitypes.HealthDegraded, apitypes.HealthWarning, apitypes.HealthAdvice}
	return slices.Index(order, f.Severity)
}

func (s Reports) notes() []string {
	notes := []string{}
	if n := s.active(); n > 0 && n < s.Ring.Copies {
		notes = append(notes, fmt.Sprintf("%s cannot keep %d copies: to survive the loss of a disk, add nodes with `grapevine join-token --secret-file FILE`.", Count(n, "node"), s.Ring.Copies))
	}
	if mix := s.Mixed(); len(mix) > 0 {
		notes = append(notes, "version mix: "+strings.Join(mix, "; ")+
			". Continue the upgrade, one node at a time.")
	}
	if u := s.upgrade(); u != nil && !u.Finalized {
		notes = append(notes, upgradeNote(*u))
	}
	for _, v := range s.Nodes {
		if v.Err == nil && v.Health.Overdue {
			return append(notes, "work that came due before a restore is on hold: see it with `grapevine overdue --secret-file FILE`, then release or drop it.")
		}
	}
	return notes
}

// Mixed returns each build in use with its nodes, or nil if all nodes run the same one.
func (s Reports) Mixed() []string {
	builds := map[string][]string{}
	for _, v := range s.Nodes {
		if v.Err == nil && InRing(v.Member) {
			build := fmt.Sprintf("%s (formats: %s)", cmp.Or(v.Health.Version, "-"), Numbers(v.Health.Formats))
			builds[build] = append(builds[build], short(v))
		}
	}
	if len(builds) < 2 {
		return nil
	}
	var parts []string
	for _, build := range slices.Sorted(maps.Keys(builds)) {
		parts = append(parts, fmt.Sprintf("%s on %s", build, strings.Join(builds[build], ", ")))
	}
	return parts
}

// short returns a node's short id, the last eight characters.
func short(v View) string { return shortID(v.Member.ID) }

func shortID(id string) string { return id[max(0, len(id)-8):] }

// Alive reports whether a node responds to the queried node, or at least one other node considers
// it alive.
func (s Reports) Alive(id string) bool {
	return slices.ContainsFunc(s.Nodes, func(v View) bool {
		return v.Err == nil && v.Member.ID == id ||
			slices.ContainsFunc(v.Sees, func(c Contact) bool { return c.ID == id && c.Alive })
	})
}

// IsSilent reports whether Of has a finding for this node because it does not
// answer.
func (s Reports) IsSilent(id string) bool {
	return slices.ContainsFunc(s.Nodes, func(v View) bool { return v.Member.ID == id && s.isSilent(v) })
}

func (s Reports) isSilent(v View) bool { return v.Err != nil && InRing(v.Member) }

func (s Reports) answers(id string) bool {
	return slices.ContainsFunc(s.Nodes, func(v View) bool { return v.Member.ID == id && v.Err == nil })
}

// foreign reports whether a node that answers is a member of another cluster.
func (s Reports) foreign(v View) bool {
	return v.Err == nil && v.Cluster != "" && s.Ring.Cluster != "" && v.Cluster != s.Ring.Cluster
}

// active counts the nodes that own data.
func (s Reports) active() (n int) {
	for _, m := range s.Ring.Members {
		if m.Weight > 0 && (m.State == "active" || m.State == "leaving") {
			n++
		}
	}
	return n
}
