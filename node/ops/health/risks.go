package health

import (
	"slices"
	"strings"

	"grapevine/node/apitypes"
)

// publicNode is a node with a --public-url, which means that strangers can reach it.
type publicNode apitypes.NodeReport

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

// Risk is a default or a setting that is harmless on a private node, but not on a public one.
type Risk struct {
	applies        func(publicNode) bool
	Name, What, Do string // Name is as in apitypes.AdminOverview.Lacks
}

// Applies reports whether a node has the risk.
func (r Risk) Applies(n apitypes.NodeReport) bool {
	return n.Settings != nil && r.applies(publicNode(n))
}

// Risks returns all of them.
func Risks() []Risk {
	const onEachNode = "; change every such node, and restart one at a time"
	without := func(setting string) func(publicNode) bool {
		return func(n publicNode) bool { return !n.has(setting) }
	}
	return []Risk{{
		func(n publicNode) bool {
			return strings.HasPrefix(n.Settings.PublicURL, "http:") && !apitypes.OnLoopback(n.Settings.PublicURL)
		},
		"https", "--public-url is not HTTPS: passwords and tokens cross the internet in clear text, and most apps refuse to connect",
		"use an https:// URL, with --acme to get a certificate or with a TLS proxy in front of the nodes" + onEachNode,
	}, {
		without("smtp"),
		"email", "there is no SMTP server: members get no email, and password reset codes are written to the log",
		"run `grapevine config set --smtp smtp://USER@HOST:587 --smtp-password-file PASSWORD-FILE --mail-from ADDRESS --secret-file FILE`",
	}, {
		without("backup-to"),
		"backups", "there are no scheduled backups: replicas do not protect against mistakes, or the loss of all machines",
		"run `grapevine config set --backup-to s3://BUCKET/PREFIX --secret-file FILE`, or name a directory on other storage",
	}, {
		func(n publicNode) bool { return n.has("backup-to") && !n.has("backup-recipients") },
		"backup_encryption", "scheduled backups are not encrypted: whoever can read them can read direct messages and email addresses",
		"make a key with `age-keygen -o backup-key.txt`, keep that file away from the nodes, and run `grapevine config set --backup-recipients PUBLIC-KEY --secret-file FILE`",
	}, {
		without("signups-per-minute"),
		"sign_up_limit", "there is no sign-up limit: one client can create any number of accounts",
		"run `grapevine config set --signups-per-minute 10 --secret-file FILE`, and restart one node at a time",
	}, {
		func(n publicNode) bool { return n.Settings.LacksFFmpeg },
		"ffmpeg", "ffmpeg is not installed: videos get no preview, and those of iPhones stay in HEVC, which some browsers cannot play",
		"install ffmpeg, as with `apt install ffmpeg`" + onEachNode,
	}, {
		publicNode.exposesOperations,
		"private_metrics", "/metrics and the cluster's status are open to everyone",
		"set --admin 127.0.0.1:7403, and have your monitoring scrape that address" + onEachNode,
	}, {
		func(n publicNode) bool { return n.behindProxy() && !n.has("trusted-proxies") },
		"trusted_proxy", "the TLS proxy is not trusted: all its clients share one rate limit, so one of them can lock out the others",
		"set --trusted-proxies to the proxy's address or, without a proxy, set --acme" + onEachNode,
	}}
}
