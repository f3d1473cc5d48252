package health

import "slices"

// OwnsLost is the problem that a node reports if it owns lost partitions. Of lists them for the whole cluster instead.
const OwnsLost = "it owns lost partitions: no reachable node has a complete copy, so requests that need them get 503"

// hasLost reports whether a node has found lost partitions.
func (s Reports) hasLost() bool {
	return slices.ContainsFunc(s.Nodes, func(v View) bool { return v.Health.Partitions.Lost > 0 })
}

// AfterLoss returns what the operator has to do once lost partitions have started empty.
func AfterLoss(settingsAreLost bool) []string {
	steps := []string{"Sign-up is closed, because anybody could take the usernames of lost and deleted " +
		"accounts. To open it, see `grapevine community set --help`."}
	if settingsAreLost {
		steps = append(steps, "The community's settings were lost, so it is members-only and does not federate. "+
			"Before you open it, make these again: its description and rules, roles of staff, word filters, rules for "+
			"sign-ups and other servers, relays, block lists, single sign-on, emoji, announcements and application keys.")
	}
	return steps
}
