package node

import (
	"cmp"
	"fmt"
	"runtime/debug"
	"slices"

	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/sweep"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Formats returns the format numbers of this build.
func Formats() apitypes.Formats {
	return apitypes.Formats{Data: DataFormat, Wire: replica.Wire, Rules: rules.Version}
}

// Version returns the module's version and, if known, the commit it was built from.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	v := info.Main.Version
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" && len(s.Value) >= 12 {
			v += " " + s.Value[:12]
		}
	}
	return v
}

// hasOlderNode reports whether a node of the previous release is alive, or is down and may return
// with its partitions.
func (n *Node) hasOlderNode() bool {
	return slices.ContainsFunc(n.deps.Members.Members(), func(m p2p.Member) bool {
		owners := n.store.Ring()
		if !m.Older || m.Alive || owners == nil {
			return m.Older
		}
		entry, listed := owners.View().Member(m.ID)
		return listed && entry.State != ring.Gone
	})
}

// isUpgraded reports whether all nodes are known to run this release. One that is down may not.
func (n *Node) isUpgraded() bool {
	return !n.hasOlderNode() && !slices.ContainsFunc(n.store.Ring().View().Members(), func(m ring.Member) bool {
		return m.State != ring.Gone && !n.deps.Members.Alive(m.Node)
	})
}

// sweep runs a task on the rows of earlier releases, once all nodes are upgraded.
func (n *Node) sweep(task sweep.Task) {
	sweeper := &sweep.Sweeper{Task: task, View: n.store.View, Partitions: n.partitions, Leads: n.store.Leads, Upgraded: n.isUpgraded, Logger: n.log}
	n.parts.add("the sweep of "+task.Name, n.onceServing(sweeper.Run))
}

// withRefusedNodes adds a problem for each running node that is too old to be a member.
func (n *Node) withRefusedNodes(others func() []apitypes.HealthProblem) func() []apitypes.HealthProblem {
	return func() []apitypes.HealthProblem {
		problems := others()
		for _, m := range n.deps.Members.Members() {
			if m.Refused {
				problems = append(problems, apitypes.HealthProblem{
					What: fmt.Sprintf("node %s at %s is too old for this version, and is refused", cmp.Or(m.Name, m.ID.Short()), m.Addrs.Gossip),
					Do:   p2p.UpgradeAdvice, Severity: apitypes.HealthDegraded,
				})
			}
		}
		return problems
	}
}
