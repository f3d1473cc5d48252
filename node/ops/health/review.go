package health

import (
	"slices"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// review looks at the settings, measurements and certificates in the nodes' reports.
type review struct {
	apitypes.Overview
	seen Reports
}

// Review returns the findings that need more of the reports than Of has, with the names of nodes. Most of them leave
// the cluster healthy, and need details that only the operator gets.
func Review(overview apitypes.Overview) (found []apitypes.Finding) {
	o := review{overview, ReportsOf(overview)}
	names := o.seen.names()
	for _, f := range slices.Concat(
		o.lowDisks(), o.certificates(), o.clocks(), o.links(), o.versions(), o.zones(), o.loopbacks(), o.oneCopy(),
		o.oneCopyConfirms(), o.mismatchedSettings(), o.unfitForPublic(), o.differentPublicURLs(), o.workOnHold(),
		o.backlogs(), o.unconfirmed(),
	) {
		found = append(found, names.InFinding(f.OfCluster()))
	}
	return found
}

// where returns the reports that meet a condition.
func (o review) where(holds func(apitypes.NodeReport) bool) []apitypes.NodeReport {
	return slices.DeleteFunc(slices.Clone(o.Nodes), func(r apitypes.NodeReport) bool { return !holds(r) })
}

// answering returns the reports of the members of the ring that answer.
func (o review) answering() []apitypes.NodeReport {
	return o.where(func(r apitypes.NodeReport) bool { return r.Health != nil && InRing(r.Member) })
}

// grouped returns the short ids of the nodes by value.
func grouped(nodes []apitypes.NodeReport, value func(apitypes.NodeReport) string) map[string][]string {
	out := map[string][]string{}
	for _, v := range nodes {
		out[value(v)] = append(out[value(v)], shortID(v.Member.ID))
	}
	return out
}

func (o review) workOnHold() []finding.Finding {
	if len(o.where(func(r apitypes.NodeReport) bool { return r.Health != nil && r.Health.Overdue })) == 0 {
		return nil
	}
	return []finding.Finding{finding.WorkOnHold.Found("work that came due before a restore is on hold")}
}
