package health

import (
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

func (o review) versions() []finding.Finding {
	mix := o.seen.Mixed()
	if len(mix) == 0 {
		return nil
	}
	return []finding.Finding{finding.BuildsDiffer.Found("the nodes run different builds: %s", strings.Join(mix, "; "))}
}

func (o review) zones() (found []finding.Finding) {
	zones := grouped(o.answering(), func(v apitypes.NodeReport) string { return v.Member.Zone })
	if without := zones[""]; len(without) > 0 && len(zones) > 1 {
		found = append(found, finding.ZoneMissing.Found(
			"node %s has no zone, but others do: its copies may share a failure domain with theirs",
			strings.Join(without, ", ")))
	}
	if n := len(zones); n > 1 && zones[""] == nil && n < o.Ring.Copies {
		found = append(found, finding.TooFewZones.Found(
			"there are %s for %d copies of each row: the loss of one zone can take two copies",
			Count(n, "zone"), o.Ring.Copies))
	}
	return found
}

func (o review) oneCopy() []finding.Finding {
	if o.Ring.Copies != 1 || len(o.answering()) < 2 {
		return nil
	}
	return []finding.Finding{
		finding.OneCopy.Found("the cluster keeps one copy of each row: the loss of any disk loses data"),
	}
}

// oneCopyConfirms finds a minimum of one copy in a ring that would otherwise wait for two.
func (o review) oneCopyConfirms() []finding.Finding {
	members := o.where(func(v apitypes.NodeReport) bool { return InRing(v.Member) })
	isSet := func(v apitypes.NodeReport) bool {
		return v.Settings != nil && slices.Contains(v.Settings.Common, "min-copies")
	}
	if o.Ring.Copies == 1 || len(members) < 3 || !slices.ContainsFunc(o.Nodes, isSet) {
		return nil
	}
	return []finding.Finding{finding.OneCopyConfirms.Found(
		"--min-copies is 1: a node that is cut off confirms writes, which are lost with its disk")}
}

// loopbacks finds nodes that advertise a loopback address although others are on other machines. They often do not
// answer, for that reason.
func (o review) loopbacks() (found []finding.Finding) {
	members := o.where(func(v apitypes.NodeReport) bool { return InRing(v.Member) && v.Member.P2P != "" })
	for _, v := range members {
		if apitypes.OnLoopback(apitypes.URL(v.Member.P2P)) {
			found = append(found, finding.LoopbackAdvertised.Found(
				"node %s advertises %s, a loopback address that other machines cannot reach",
				shortID(v.Member.ID), v.Member.P2P))
		}
	}
	if len(found) == len(members) { // all are on one machine
		return nil
	}
	return found
}

// SharedSetting is a setting that all nodes should have in common, with the consequence if only
// some have it.
type SharedSetting struct{ Setting, Consequence string }

// SharedSettings returns all of them.
func SharedSettings() []SharedSetting {
	return []SharedSetting{
		{"admin", "the others accept the operator token on their public API"},
		{"acme", "the others serve no HTTPS, and fail the certificate authority's challenges"},
		{"tls-cert", "passwords and tokens go to the others in clear text"},
		{"s3", "S3 clients cannot use the others"},
		{"trusted-proxies", "the others rate-limit all clients behind a proxy as one"},
		{"signups-per-minute", "the sign-up limit depends on the node that a client reaches"},
		{"webhook-allow-private", "whether a webhook can reach a private address depends on which node sends it"},
		{"link-previews", "the others serve no link previews"},
		{"backup-recipients", "which key opens a backup depends on the node that takes it"},
		{"backup-unencrypted", "whether a backup is encrypted depends on the node that takes it"},
		{"min-copies", "the others refuse writes that get no second copy"},
		{"drain-seconds", "the others reject requests while they restart"},
		{"otlp-endpoint", "traces are missing the work of the others"},
		{"unsafe-faults", "it is only for testing network splits, and lets the operator cut these nodes off"},
	}
}

// mismatchedSettings finds settings that only some nodes have. It ignores nodes that do not report
// their settings.
func (o review) mismatchedSettings() (found []finding.Finding) {
	for _, u := range SharedSettings() {
		var with, without []string
		for _, r := range o.Nodes {
			switch {
			case r.Settings == nil:
			case slices.Contains(r.Settings.Common, u.Setting):
				with = append(with, shortID(r.Member.ID))
			default:
				without = append(without, shortID(r.Member.ID))
			}
		}
		if len(with) > 0 && len(without) > 0 {
			found = append(found, finding.SettingsDiffer.Found("--%s is set on %s and not on %s: %s",
				u.Setting, strings.Join(with, ", "), strings.Join(without, ", "), u.Consequence))
		}
	}
	return found
}
