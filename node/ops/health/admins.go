package health

import (
	"slices"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// ForAdmins sums up the nodes' reports, without the activity.
func ForAdmins(all apitypes.Overview) apitypes.AdminOverview {
	out := apitypes.AdminOverview{Status: apitypes.HealthOK, Nodes: len(all.Nodes), Lacks: []string{}}
	if len(all.Problems) > 0 {
		out.Status = all.Problems[0].Severity
	}
	for _, n := range all.Nodes {
		if n.Health != nil {
			out.Responding++
		}
		if n.LastBackup.After(out.LastBackup) {
			out.LastBackup = n.LastBackup
		}
	}
	for _, f := range slices.Concat(all.Problems, all.Advice) {
		if lack := finding.Code(f.Code).Kind().Lack; lack != "" && !slices.Contains(out.Lacks, lack) {
			out.Lacks = append(out.Lacks, lack)
		}
		if finding.IsProblem(f.Severity) && !slices.Contains(out.Problems, f.Code) {
			out.Problems = append(out.Problems, f.Code)
		}
	}
	return out
}
