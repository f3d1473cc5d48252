package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/node/client"
)

// publicNode is a node with a --public-url, which means that strangers can reach it.
type publicNode client.NodeReport

func (n publicNode) has(setting string) bool { return slices.Contains(n.Settings.Common, setting) }

// behindProxy reports whether something other than the node terminates TLS.
func (n publicNode) behindProxy() bool {
	return strings.HasPrefix(n.Settings.PublicURL, "https:") && !n.has("tls-cert") && !n.has("acme")
}

// exposesOperations reports whether the public reaches the listener that serves metrics. With
// --acme the public has a listener of its own.
func (n publicNode) exposesOperations() bool {
	return !n.has("admin") && (!n.has("acme") || !n.Settings.Loopback)
}

// publicRisk is a default or a setting that is harmless on a private node, but not on a public one.
type publicRisk struct {
	applies  func(publicNode) bool
	what, do string
}

func publicRisks() []publicRisk {
	const onEachNode = "; change every such node, and restart one at a time"
	without := func(setting string) func(publicNode) bool {
		return func(n publicNode) bool { return !n.has(setting) }
	}
	return []publicRisk{{
		func(n publicNode) bool {
			return strings.HasPrefix(n.Settings.PublicURL, "http:") && !client.OnLoopback(n.Settings.PublicURL)
		},
		"--public-url is not HTTPS: passwords and tokens cross the internet in clear text, and most apps refuse to connect",
		"use an https:// URL, with --acme to get a certificate or with a TLS proxy in front of the nodes" + onEachNode,
	}, {
		without("smtp"),
		"there is no SMTP server: members get no email, and password reset codes are written to the log",
		"run `grapevine config set --smtp smtp://USER@HOST:587 --smtp-password-file PASSWORD-FILE --mail-from ADDRESS --secret-file FILE`",
	}, {
		without("backup-to"),
		"there are no scheduled backups: replicas do not protect against mistakes, or the loss of all machines",
		"run `grapevine config set --backup-to s3://BUCKET/PREFIX --secret-file FILE`, or name a directory on other storage",
	}, {
		func(n publicNode) bool { return n.has("backup-to") && !n.has("backup-recipients") },
		"scheduled backups are not encrypted: whoever can read them can read direct messages and email addresses",
		"make a key with `age-keygen -o backup-key.txt`, keep that file away from the nodes, and run `grapevine config set --backup-recipients PUBLIC-KEY --secret-file FILE`",
	}, {
		without("signups-per-minute"),
		"there is no sign-up limit: one client can create any number of accounts",
		"run `grapevine config set --signups-per-minute 10 --secret-file FILE`, and restart one node at a time",
	}, {
		func(n publicNode) bool { return n.Settings.LacksFFmpeg },
		"ffmpeg is not installed: videos get no preview, and those of iPhones stay in HEVC, which some browsers cannot play",
		"install ffmpeg, as with `apt install ffmpeg`" + onEachNode,
	}, {
		publicNode.exposesOperations,
		"/metrics and the cluster's status are open to everyone",
		"set --admin 127.0.0.1:7403, and have your monitoring scrape that address" + onEachNode,
	}, {
		func(n publicNode) bool { return n.behindProxy() && !n.has("trusted-proxies") },
		"the TLS proxy is not trusted: all its clients share one rate limit, so one of them can lock out the others",
		"set --trusted-proxies to the proxy's address or, without a proxy, set --acme" + onEachNode,
	}}
}

// publicNodes returns the nodes that report a --public-url.
func (x examination) publicNodes() (nodes []client.NodeReport) {
	for _, r := range x.overview.Nodes {
		if r.Settings != nil && r.Settings.PublicURL != "" {
			nodes = append(nodes, r)
		}
	}
	return nodes
}

// unfitForPublic finds what public nodes lack. It reports each risk once, with the nodes that have it.
func (x examination) unfitForPublic() (found []client.Finding) {
	nodes := x.publicNodes()
	for _, risk := range publicRisks() {
		var at []string
		for _, n := range nodes {
			if risk.applies(publicNode(n)) {
				at = append(at, short(n.Member.ID))
			}
		}
		switch {
		case len(at) == 0:
		case len(at) == len(x.overview.Nodes):
			found = append(found, client.Finding{What: risk.what, Do: risk.do})
		default:
			found = append(found, client.Finding{What: "on " + strings.Join(at, ", ") + ", " + risk.what, Do: risk.do})
		}
	}
	return append(found, differentPublicURLs(nodes)...)
}

func differentPublicURLs(nodes []client.NodeReport) []client.Finding {
	byURL := grouped(nodes, func(n client.NodeReport) string { return n.Settings.PublicURL })
	if len(byURL) < 2 {
		return nil
	}
	var uses []string
	for _, url := range slices.Sorted(maps.Keys(byURL)) {
		uses = append(uses, fmt.Sprintf("%s on %s", url, strings.Join(byURL[url], ", ")))
	}
	return []client.Finding{{
		What: "links depend on the node that made them, because --public-url is " + strings.Join(uses, " and "),
		Do:   "give all nodes the same --public-url, restarting one at a time",
	}}
}
