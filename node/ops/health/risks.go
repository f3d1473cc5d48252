package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/node/ops/finding"
)

// publicNode is a node as strangers would find it.
type publicNode apitypes.NodeReport

func (n publicNode) has(setting string) bool { return slices.Contains(n.Settings.Common, setting) }

// behindProxy reports whether something other than the node terminates TLS.
func (n publicNode) behindProxy() bool {
	return strings.HasPrefix(n.Settings.PublicURL, "https:") && !n.has("tls-cert") && !n.has("acme")
}

// risk is a default or a setting that is harmless on a private node, but not on a public one.
type risk struct {
	found   finding.Finding
	applies func(publicNode) bool
}

func risks() []risk {
	without := func(setting string) func(publicNode) bool {
		return func(n publicNode) bool { return !n.has(setting) }
	}
	return []risk{{
		finding.NoHTTPS.Found("--public-url is not HTTPS: passwords and tokens cross the internet in clear text, " +
			"and most apps refuse to connect"),
		func(n publicNode) bool {
			return strings.HasPrefix(n.Settings.PublicURL, "http:") && !apitypes.OnLoopback(n.Settings.PublicURL)
		},
	}, {
		finding.NoEmail.Found("there is no SMTP server: members get no email, " +
			"and cannot reset their passwords by themselves"),
		without("smtp"),
	}, {
		finding.NoBackups.Found("there are no scheduled backups: replicas do not protect against mistakes, " +
			"or the loss of all machines"),
		without("backup-to"),
	}, {
		finding.BackupsUnencrypted.Found("scheduled backups are not encrypted: " +
			"whoever can read them can read direct messages and email addresses"),
		func(n publicNode) bool { return n.has("backup-to") && n.has("backup-unencrypted") },
	}, {
		finding.NoSignUpLimit.Found("there is no sign-up limit: one client can create any number of accounts"),
		func(n publicNode) bool { return n.Settings.LacksSignUpLimit },
	}, {
		finding.NoFFmpeg.Found("ffmpeg is not installed: GIFs are not converted to video, videos get no preview, " +
			"and those of iPhones stay in HEVC, which some browsers cannot play"),
		func(n publicNode) bool { return n.Settings.LacksFFmpeg },
	}, {
		finding.ProxyUntrusted.Found("the TLS proxy is not trusted: all its clients share one rate limit, " +
			"so one of them can lock out the others"),
		func(n publicNode) bool { return n.behindProxy() && !n.has("trusted-proxies") },
	}}
}

// unfitForPublic reports each risk once, with the nodes that have it. It is only advice unless one of them is public.
func (o review) unfitForPublic() (found []finding.Finding) {
	for _, r := range risks() {
		f := r.found
		f.Severity = apitypes.HealthAdvice
		var at []string
		for _, n := range o.Nodes {
			if n.Settings == nil || !r.applies(publicNode(n)) {
				continue
			}
			if at = append(at, shortID(n.Member.ID)); n.Settings.PublicURL != "" {
				f.Severity = r.found.Severity
			}
		}
		if len(at) < len(o.where(func(n apitypes.NodeReport) bool { return n.Settings != nil })) {
			f.What = "on " + strings.Join(at, ", ") + ", " + f.What
		}
		if len(at) > 0 {
			found = append(found, f)
		}
	}
	return found
}

func (o review) differentPublicURLs() []finding.Finding {
	public := o.where(func(n apitypes.NodeReport) bool { return n.Settings != nil && n.Settings.PublicURL != "" })
	byURL := grouped(public, func(n apitypes.NodeReport) string { return n.Settings.PublicURL })
	if len(byURL) < 2 {
		return nil
	}
	var uses []string
	for _, url := range slices.Sorted(maps.Keys(byURL)) {
		uses = append(uses, fmt.Sprintf("%s on %s", url, strings.Join(byURL[url], ", ")))
	}
	return []finding.Finding{finding.PublicURLsDiffer.Found(
		"links depend on the node that made them, because --public-url is %s", strings.Join(uses, " and "))}
}
