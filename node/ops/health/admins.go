package health

import (
	"cmp"
	"slices"

	"grapevine/node/apitypes"
)

// LowDiskSpace is the free space below which a disk is reported, in bytes.
const LowDiskSpace = 2 << 30

// ForAdmins sums up the nodes' reports, without the activity.
func ForAdmins(all apitypes.Overview) apitypes.AdminOverview {
	out := apitypes.AdminOverview{Status: apitypes.HealthOK, Nodes: len(all.Nodes), Lacks: []string{}}
	if len(all.Problems) > 0 {
		out.Status = cmp.Or(all.Problems[0].Severity, apitypes.HealthDegraded)
	}
	for _, n := range all.Nodes {
		if n.Health != nil {
			out.Responding++
		}
		if n.LastBackup.After(out.LastBackup) {
			out.LastBackup = n.LastBackup
		}
	}
	check := func(name string, lacks func(apitypes.NodeReport) bool) {
		if slices.ContainsFunc(all.Nodes, lacks) {
			out.Lacks = append(out.Lacks, name)
		}
	}
	check("disk_space", func(n apitypes.NodeReport) bool {
		return n.Load != nil && n.Load.Disk.FreeBytes > 0 && n.Load.Disk.FreeBytes < max(LowDiskSpace, n.Load.Disk.ReserveBytes)
	})
	check("certificate", func(n apitypes.NodeReport) bool {
		c := n.Certificate
		return c != nil && (c.Failing || c.NotAfter.Sub(all.At) < c.NotAfter.Sub(c.NotBefore)/10)
	})
	for _, risk := range Risks() {
		check(risk.Name, risk.Applies)
	}
	return out
}
