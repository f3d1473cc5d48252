package main

import (
	"slices"

	"github.com/alecthomas/kong"
)

// sharedFlags is the key of the group of flags that many commands have.
const sharedFlags = "shared"

// maxUngrouped is the number of a command's own flags that its help lists without sections.
const maxUngrouped = 10

// flagSection lists the flags for one topic.
type flagSection struct {
	title string
	flags []string
}

// flagSections has the topics of the node's and the community's settings, the most needed first.
func flagSections() []flagSection {
	return []flagSection{
		{"Joining a cluster", []string{"join-token", "join", "secret-file", "edge"}},
		{"Addresses", []string{"http", "admin", "p2p", "gossip", "advertise", "s3", "dns", "dns-name"}},
		{"HTTPS and proxies", []string{
			"public-url", "acme", "acme-directory", "acme-email", "public-https", "public-http", "tls-cert", "tls-key",
			"trusted-proxies",
		}},
		{"Email", []string{"smtp", "smtp-password-file", "mail-from", "mail-templates"}},
		{"Backups", []string{
			"backup-to", "backup-every", "backup-keep", "backup-without-files", "backup-recipients", "backup-unencrypted",
		}},
		{"Copies of the data", []string{"copies", "min-copies", "zone", "weight", "replace-after", "partition-bits"}},
		{"Caches", []string{"cache-mb", "file-cache", "remote-media-mb"}},
		{"Limits", []string{
			"signups-per-minute", "posts-per-minute", "max-upload-mb", "max-megapixels", "max-in-flight", "max-streams",
		}},
		{"Requests to other servers", []string{"link-previews", "webhook-allow-private"}},
		{"Restarts and upgrades", []string{"drain-seconds", "hold-upgrade"}},
		{"Logs, traces and tests", []string{"log-level", "log-format", "otlp-endpoint", "unsafe-faults", "unsafe-log-mail"}},

		{"Who can read and join", []string{
			"sign-up", "members-only", "require-email", "proof-of-work", "approval-when-unattended",
		}},
		{"New accounts", []string{"newcomer-days", "newcomer-posts"}},
		{"Moderation", []string{"restrict-moderators", "require-staff-two-factor", "ip-days"}},
		{"Federation", []string{
			"federation", "signed-fetches", "remote-days", "publish-peers", "publish-blocks", "publish-block-reasons",
		}},
	}
}

// withFlagsInOrder returns a copy of a command that has its flags in the order of its help: its own, in sections if
// there are many, and then the shared ones. kong would begin with the groups of the command's parents.
func withFlagsInOrder(command *kong.Node) *kong.Node {
	var own, shared []*kong.Flag
	for _, f := range slices.Concat(command.AllFlags(true)...) {
		if f.Group != nil && f.Group.Key == sharedFlags {
			shared = append(shared, f)
		} else {
			own = append(own, f)
		}
	}
	if len(own) > maxUngrouped {
		own = inSections(own)
	}
	shown := withoutFlags(command)
	shown.Flags = slices.Concat(own, shared)
	return shown
}

// inSections returns the flags that have no section, followed by copies of the others in their sections.
func inSections(flags []*kong.Flag) []*kong.Flag {
	var grouped []*kong.Flag
	for _, s := range flagSections() {
		for _, name := range s.flags {
			if i := slices.IndexFunc(flags, func(f *kong.Flag) bool { return f.Name == name }); i >= 0 {
				f := *flags[i]
				f.Group = &kong.Group{Key: s.title, Title: s.title + ":"}
				grouped, flags = append(grouped, &f), slices.Delete(flags, i, i+1)
			}
		}
	}
	return slices.Concat(flags, grouped)
}

// withoutFlags returns a copy of a command in which neither it nor its parents have flags.
func withoutFlags(command *kong.Node) *kong.Node {
	if command == nil {
		return nil
	}
	bare := *command
	bare.Flags, bare.Parent = nil, withoutFlags(command.Parent)
	return &bare
}
