package main

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

type doctorVerb struct {
	operator `embed:""`

	Timeout time.Duration `default:"5s" help:"Time to wait for each answer. (${default})"`
	Bundle  string        `type:"path" placeholder:"FILE" help:"Write the findings and diagnostic data to a .tar.gz file that you can share for support."`
}

// Help implements kong.HelpProvider.
func (doctorVerb) Help() string {
	return `Checks what status checks, and also: clock differences, one-way links, slow or nearly full disks,
missing or expiring certificates, mixed versions, inconsistent zones, addresses and settings, and
growing backlogs. With a --public-url, it also checks for email, backups, a sign-up limit and open
metrics. If the community federates, it visits that URL as another server would.
It also says in how many days each disk will be full, from its growth in the last week.
Each finding says what to do. Exit code 0 means that nothing was found.

  grapevine doctor --secret-file secret
  grapevine doctor --secret-file secret --bundle help.tar.gz
  grapevine doctor -o json | jq -r '.findings[] | "\(.check): \(.what)"'

Clocks, links, settings and public access are checked only with the operator token. Disk speed is measured
over three seconds, from the writes that happen in that time: run this while the cluster is in use.

The support bundle contains the status and metrics of all nodes. It has no secrets, tokens, posts or
usernames, but it does include node addresses, so review it before you share it.`
}

func (v *doctorVerb) Run(c *console) error {
	c, operates, err := v.withToken(c)
	if err != nil {
		return err
	}
	x, err := examine(c, v.Timeout, operates)
	if err != nil {
		return c.withAdvice(err)
	}
	r := x.diagnose()
	if v.Bundle != "" {
		if err := writeBundle(c, v.Bundle, x, r); err != nil {
			return err
		}
		r.Bundle = v.Bundle
	}
	for i := range r.Findings {
		c.nameLostFiles(&r.Findings[i].Finding)
		r.Findings[i].Do = c.adaptAdvice(r.Findings[i].Do, v.operator)
	}
	if c.json {
		err = c.encode(r)
	} else {
		r.print(c)
	}
	if err == nil && len(r.Findings) > 0 {
		return errQuiet
	}
	return err
}

// examination holds the nodes' reports, which are the input of the checks.
type examination struct {
	overview client.Overview
	links    []answer[client.Links] // nil without the operator token
	loads    []answer[client.Load]
	// earlier is the previous measurement of loads. The counters start with the node, so
	// only the difference shows the current load.
	earlier []answer[client.Load]
	// federation is what a visit through the public URL has found.
	federation []client.Finding
	// growth says how fast each node's disk is filling, by node ID.
	growth map[string]diskGrowth
}

func examine(c *console, wait time.Duration, operates bool) (examination, error) {
	before, err := fetchOverview(c, wait, operates)
	if err != nil {
		return examination{}, err
	}
	if isTerminal(c.err) {
		fmt.Fprintf(c.err, "monitoring the nodes for %s\n", sampleInterval)
	}
	if !pause(c.ctx, sampleInterval) {
		return examination{}, c.ctx.Err()
	}
	x := examination{earlier: reportParts(before, loadOf)}
	if x.overview, err = fetchOverview(c, wait, operates); err != nil {
		return x, err
	}
	x.loads = reportParts(x.overview, loadOf)
	if operates {
		x.links = reportParts(x.overview, linksOf)
	}
	x.federation, x.growth = checkFederation(c, wait), measureGrowth(c, wait)
	return x, nil
}

// diagnosis is the output of doctor.
type diagnosis struct {
	Well      bool           `json:"well"`
	Cluster   string         `json:"cluster"`
	Findings  []checkFinding `json:"findings"`
	Checks    []string       `json:"checks"`        // checks that found nothing
	Skipped   []string       `json:"not_looked_at"` // checks skipped without the operator token
	Unchecked []string       `json:"not_seen"`      // nodes that were not checked because they do not respond
	Disks     []diskForecast `json:"disks"`
	Notes     []string       `json:"notes,omitempty"`
	Bundle    string         `json:"bundle,omitempty"`
}

// checkFinding is a finding with the name of the check that produced it.
type checkFinding struct {
	Check string `json:"check"`
	client.Finding
}

// check looks for one kind of problem.
type check struct {
	name string
	look func(examination) []client.Finding
	// measured means that the check needs data that only the operator can read.
	measured bool
}

// checks returns all checks except the status check, most harmful problems first.
func checks() []check {
	return []check{
		{"disks: space", examination.fullDisks, false},
		{"disks: speed", examination.slowDisks, false},
		{"certificates", examination.certificates, false},
		{"clocks", examination.clocks, true},
		{"links", examination.missing, true},
		{"versions", examination.versions, false},
		{"configuration", examination.misconfigured, false},
		{"settings", examination.mismatchedSettings, true},
		{"public access", examination.unfitForPublic, true},
		{"federation", func(x examination) []client.Finding { return x.federation }, false},
		{"overdue work", examination.overdue, false},
		{"backlogs", examination.backlogs, false},
		{"stability", examination.stuck, false},
	}
}

// diagnose runs all checks. It is pure.
func (x examination) diagnose() diagnosis {
	d := diagnosis{Cluster: x.overview.Ring.Cluster, Findings: []checkFinding{}, Checks: []string{}, Skipped: []string{}, Unchecked: []string{}}
	members := make([]client.Member, len(x.overview.Nodes))
	for i, r := range x.overview.Nodes {
		members[i] = r.Member
		if health.InRing(r.Member) && r.Health == nil {
			d.Unchecked = append(d.Unchecked, cmp.Or(r.Member.Name, short(r.Member.ID)))
		}
	}
	d.add("status", x.overview.Problems)
	names := health.NamesOf(members)
	for _, check := range checks() {
		if check.measured && x.links == nil {
			d.Skipped = append(d.Skipped, check.name)
			continue
		}
		found := check.look(x)
		for i, f := range found {
			found[i].What, found[i].Do = names.In(f.What), names.Short(f.Do)
		}
		d.add(check.name, found)
	}
	d.Disks = x.forecasts()
	for i, f := range d.Disks {
		d.Disks[i].Text = names.In(f.Text)
	}
	for _, r := range x.overview.Nodes {
		if s := r.Settings; s != nil && s.LacksFFmpeg && s.PublicURL == "" { // on a public node, it is a finding
			d.Notes = append(d.Notes, names.In("node "+short(r.Member.ID)+" has no ffmpeg, so it does not convert videos"))
		}
	}
	d.Well = len(d.Findings) == 0
	return d
}

// add records the result of a check.
func (d *diagnosis) add(check string, found []client.Finding) {
	for _, f := range found {
		f.Severity = cmp.Or(f.Severity, client.HealthDegraded)
		d.Findings = append(d.Findings, checkFinding{check, f})
	}
	if len(found) == 0 {
		d.Checks = append(d.Checks, check)
	}
}

func (d diagnosis) print(c *console) {
	for _, f := range d.Findings {
		fmt.Fprintf(c.out, "%s %s: %s\n", c.paint(red, "✗"), f.Check, f.What)
		for _, more := range f.Follows {
			fmt.Fprintf(c.out, "    as a result, %s\n", more)
		}
		fmt.Fprintf(c.out, "    To do: %s\n", f.Do)
	}
	for _, name := range d.Checks {
		fmt.Fprintf(c.out, "%s %s\n", c.paint(green, "✓"), name)
	}
	for _, f := range d.Disks {
		if !slices.ContainsFunc(d.Findings, func(found checkFinding) bool { return found.What == f.Text }) {
			fmt.Fprintf(c.out, "- %s\n", f.Text)
		}
	}
	for _, note := range d.Notes {
		fmt.Fprintf(c.out, "- %s\n", note)
	}
	for _, name := range d.Skipped {
		fmt.Fprintf(c.out, "- %s: not checked, needs the operator token: add --secret-file FILE or --data DIR, or set GRAPEVINE_TOKEN\n", name)
	}
	for _, name := range d.Unchecked {
		fmt.Fprintf(c.out, "- node %s: not checked, because it does not answer\n", name)
	}
	switch {
	case d.Well:
		fmt.Fprintln(c.out, "\nNo problems found.")
	default:
		fmt.Fprintf(c.out, "\n%s.\n", count(len(d.Findings), "finding"))
	}
	if d.Bundle != "" {
		fmt.Fprintf(c.out, "The bundle is in %s; review it before you share it.\n", d.Bundle)
	}
}

// Thresholds of the checks.
const (
	sampleInterval   = 3 * time.Second // long enough for two one-second syncs, whenever the first began
	slowSync         = 0.1             // seconds
	minSlowSyncs     = 2               // a single slow sync may be a fluke
	slowShare        = 0.01            // fraction of all syncs
	skewThreshold    = 500.0           // milliseconds ahead of the median
	maxClockAhead    = 60_000.0        // milliseconds: the limit of hybrid clocks (crdt/hlc)
	highRTT          = 250.0           // round-trip time in milliseconds
	backlogThreshold = 10_000          // changes
	unackedThreshold = 64 << 20        // bytes
	logThreshold     = 1_000_000       // writes
	warmUpTime       = 5 * time.Minute // uptime up to which backlogs are normal
)

// slowDisks finds disks that were slow between the two measurements. It ignores those
// with too few syncs in that time to judge.
func (x examination) slowDisks() (found []client.Finding) {
	for _, a := range x.loads {
		i := slices.IndexFunc(x.earlier, func(b answer[client.Load]) bool { return b.member.ID == a.member.ID && b.err == nil })
		if a.err != nil || i < 0 || x.earlier[i].value.UptimeSeconds > a.value.UptimeSeconds {
			continue // it did not respond both times, or restarted in between
		}
		before := x.earlier[i].value
		syncs := a.value.Disk.Syncs - before.Disk.Syncs
		slow := syncs - countUpTo(slowSync, client.BucketsSince(before.Disk.Buckets, a.value.Disk.Buckets))
		if slow >= minSlowSyncs && slow > slowShare*syncs {
			found = append(found, client.Finding{
				What: fmt.Sprintf("node %s has slow disk syncs: %.0f of %.0f syncs in the last %.1f s took over %.0f ms", short(a.member.ID), slow, syncs, a.value.UptimeSeconds-before.UptimeSeconds, 1000*slowSync),
				Do:   "every write waits for a sync: put --data on a local SSD, and check for other programs using that disk with `iostat -x 1`",
			})
		}
	}
	return found
}

// countUpTo returns the count of a cumulative histogram at its first bound of at least seconds, or
// infinity if all bounds are lower.
func countUpTo(seconds float64, buckets []client.Bucket) float64 {
	i := slices.IndexFunc(buckets, func(b client.Bucket) bool { return b.Seconds >= seconds })
	if i < 0 {
		return math.Inf(1) // the histogram cannot tell which durations exceed seconds
	}
	return buckets[i].Count
}

func (x examination) clocks() (found []client.Finding) {
	offsets := clocks(x.links)
	for _, id := range slices.Sorted(maps.Keys(offsets)) {
		offset := offsets[id]
		if math.Abs(offset) < skewThreshold {
			continue
		}
		way := "ahead of"
		if offset < 0 {
			way = "behind"
		}
		what := fmt.Sprintf("the clock of node %s is %s %s the others", short(id), formatSkew(offset), way)
		if math.Abs(offset) > maxClockAhead {
			what += ", more than the 60 s that nodes tolerate, so it does not serve"
		}
		found = append(found, client.Finding{What: what, Do: "synchronize the clock with `timedatectl set-ntp true` or chrony; check it with `chronyc tracking`"})
	}
	return found
}

// formatSkew formats the difference between two clocks.
func formatSkew(millis float64) string {
	return time.Duration(math.Abs(millis) * float64(time.Millisecond)).Round(time.Millisecond).String()
}

func (x examination) missing() (found []client.Finding) {
	r := matrix(x.links)
	seen := reportsOf(x.overview)
	for _, l := range r.Missing {
		oneWay := slices.Contains(r.OneWay, l)
		if seen.LinkBroken(l.From, l.To) || !oneWay && l.From > l.To {
			continue // reported by status, or for the opposite direction
		}
		what := fmt.Sprintf("nodes %s and %s cannot reach each other on the data streams: %s", short(l.From), short(l.To), l.Error)
		if oneWay {
			what = fmt.Sprintf("the link between %s and %s works one way only: %s gets no answer: %s", short(l.From), short(l.To), short(l.From), l.Error)
		}
		found = append(found, client.Finding{What: what, Do: fmt.Sprintf("allow TCP from %s to the --p2p address of %s, and check that --advertise of %s is a host that %s can reach", short(l.From), short(l.To), short(l.To), short(l.From))})
	}
	for _, l := range r.Links {
		if l.Works && l.RTT > highRTT && l.From < l.To {
			found = append(found, client.Finding{
				What: fmt.Sprintf("a round trip between nodes %s and %s takes %.0f ms", short(l.From), short(l.To), l.RTT),
				Do:   "writes wait for it: place the nodes closer together, or check what is loading the link; `grapevine rtt --watch --secret-file FILE` shows all links",
			})
		}
	}
	return found
}

// answering returns the reports of the members of the ring that answer.
func (x examination) answering() []client.NodeReport {
	return slices.DeleteFunc(slices.Clone(x.overview.Nodes), func(r client.NodeReport) bool { return r.Health == nil || !health.InRing(r.Member) })
}

// grouped returns the short ids of the nodes by value.
func grouped(nodes []client.NodeReport, value func(client.NodeReport) string) map[string][]string {
	out := map[string][]string{}
	for _, v := range nodes {
		out[value(v)] = append(out[value(v)], short(v.Member.ID))
	}
	return out
}

func (x examination) versions() []client.Finding {
	mix := reportsOf(x.overview).Mixed()
	if len(mix) == 0 {
		return nil
	}
	return []client.Finding{{
		What: "the nodes run different builds: " + strings.Join(mix, "; "),
		Do:   "finish the upgrade: restart one node at a time with the same build, waiting for `grapevine status` to say that the next is safe",
	}}
}

// misconfigured finds settings that are probably mistakes.
func (x examination) misconfigured() (found []client.Finding) {
	nodes := x.answering()
	zones := grouped(nodes, func(v client.NodeReport) string { return v.Member.Zone })
	if without := zones[""]; len(without) > 0 && len(zones) > 1 {
		found = append(found, client.Finding{
			What: fmt.Sprintf("node %s has no zone, but others do: its copies may share a failure domain with theirs", strings.Join(without, ", ")),
			Do:   "start it with --zone NAME, or remove the zones from all nodes",
		})
	}
	if n := len(zones); n > 1 && zones[""] == nil && n < x.overview.Ring.Copies {
		found = append(found, client.Finding{
			What: fmt.Sprintf("there are %s for %d copies of each row: the loss of one zone can take two copies", count(n, "zone"), x.overview.Ring.Copies),
			Do:   "spread the nodes over as many zones as there are copies",
		})
	}
	found = append(found, unreachable(nodes)...)
	if x.overview.Ring.Copies == 1 && len(nodes) > 1 {
		found = append(found, client.Finding{
			What: "the cluster keeps one copy of each row: the loss of any disk loses data",
			Do:   "keep more with `grapevine ring set --copies 3 --secret-file FILE`",
		})
	}
	return found
}

// unreachable finds nodes that advertise a loopback address although others are on other
// machines.
func unreachable(nodes []client.NodeReport) (found []client.Finding) {
	loopback := func(v client.NodeReport) bool { return client.OnLoopback(client.URL(v.Member.P2P)) }
	if !slices.ContainsFunc(nodes, func(v client.NodeReport) bool { return v.Member.P2P != "" && !loopback(v) }) {
		return nil
	}
	for _, v := range nodes {
		if v.Member.P2P != "" && loopback(v) {
			found = append(found, client.Finding{
				What: fmt.Sprintf("node %s advertises %s, a loopback address that other machines cannot reach", short(v.Member.ID), v.Member.P2P),
				Do:   "start it with --advertise HOST, an address that the others can reach, and without a loopback address in --p2p and --gossip",
			})
		}
	}
	return found
}

// backlogs finds long queues on nodes that have not just started.
func (x examination) backlogs() (found []client.Finding) {
	add := func(a answer[client.Load], format string, v any, do string) {
		found = append(found, client.Finding{What: fmt.Sprintf("node %s: "+format, short(a.member.ID), v), Do: do})
	}
	for _, a := range x.loads {
		w := a.value.Waiting
		if a.err != nil || a.value.UptimeSeconds < warmUpTime.Seconds() {
			continue
		}
		if w.Fanout > backlogThreshold {
			add(a, "%.0f changes are waiting for fan-out: timelines are delayed", w.Fanout, "use `grapevine top` to find the heavy writers and check whether CPU or disk is saturated; adding a node spreads the load")
		}
		if w.Search > backlogThreshold {
			add(a, "%.0f changes are not in the search index yet", w.Search, "it catches up when the write load drops (see `grapevine top`); if it does not, check the node's log")
		}
		if w.Unacknowledged > unackedThreshold {
			add(a, "%s of writes are waiting for another owner", size(int64(w.Unacknowledged)), "an owner is slow or hard to reach: see `grapevine rtt --secret-file FILE`, and the disks above")
		}
	}
	return found
}

// stuck finds nodes that keep log entries because another node does not acknowledge them.
func (x examination) stuck() (found []client.Finding) {
	seen := reportsOf(x.overview)
	for _, v := range x.answering() {
		s := v.Health.Stability
		var alive, dead []string
		for _, w := range s.WaitsFor {
			switch {
			case w.Alive:
				alive = append(alive, short(w.Node))
			case !seen.IsSilent(w.Node) && !seen.LinkBroken(v.Member.ID, w.Node): // else status reports it
				dead = append(dead, short(w.Node))
			}
		}
		switch name := short(v.Member.ID); {
		case len(dead) > 0 && s.LogEntries > 0:
			found = append(found, client.Finding{
				What: fmt.Sprintf("node %s keeps %s and %s for %s, down", name, count(int(s.LogEntries), "log entry"), count(int(s.Marks), "tombstone"), strings.Join(dead, ", ")),
				Do:   fmt.Sprintf("start it; if it will never return, `grapevine forget %s --secret-file FILE`", dead[0]),
			})
		case len(alive) > 0 && s.LogEntries > logThreshold:
			found = append(found, client.Finding{
				What: fmt.Sprintf("node %s keeps %d log entries for %s, which is alive", name, s.LogEntries, strings.Join(alive, ", ")),
				Do:   "it is not confirming its writes: check its log, and check the link to it with `grapevine rtt --secret-file FILE`",
			})
		}
	}
	return found
}

// sharedSetting is a setting that all nodes should have in common, with the consequence if only
// some have it.
type sharedSetting struct{ setting, consequence string }

func sharedSettings() []sharedSetting {
	return []sharedSetting{
		{"admin", "the others expose cluster operations on their public API"},
		{"acme", "the others serve no HTTPS, and fail the certificate authority's challenges"},
		{"tls-cert", "passwords and tokens go to the others in clear text"},
		{"s3", "S3 clients cannot use the others"},
		{"trusted-proxies", "the others rate-limit all clients behind a proxy as one"},
		{"signups-per-minute", "clients can bypass the sign-up limit on the others"},
		{"webhook-allow-private", "whether a webhook can reach a private address depends on which node sends it"},
		{"link-previews", "the others serve no link previews"},
		{"backup-recipients", "the others write unencrypted backups"},
		{"drain-seconds", "the others reject requests while they restart"},
		{"otlp-endpoint", "traces are missing the work of the others"},
		{"unsafe-faults", "it is only for testing network splits, and lets the operator cut these nodes off"},
	}
}

// mismatchedSettings finds settings that only some nodes have. It ignores nodes that do not report
// their settings.
func (x examination) mismatchedSettings() (found []client.Finding) {
	for _, u := range sharedSettings() {
		var with, without []string
		for _, r := range x.overview.Nodes {
			switch {
			case r.Settings == nil:
			case slices.Contains(r.Settings.Common, u.setting):
				with = append(with, short(r.Member.ID))
			default:
				without = append(without, short(r.Member.ID))
			}
		}
		if len(with) > 0 && len(without) > 0 {
			found = append(found, client.Finding{
				What: fmt.Sprintf("--%s is set on %s and not on %s: %s", u.setting, strings.Join(with, ", "), strings.Join(without, ", "), u.consequence),
				Do:   "set it on all nodes or none, restarting one at a time; `grapevine config print` with a node's flags shows where each setting comes from",
			})
		}
	}
	return found
}
