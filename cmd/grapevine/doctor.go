package main

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/finding"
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
growing backlogs. It also checks for email, backups and a sign-up limit; without a
--public-url, these are only advice. If the community federates, it visits that URL as another
server would.
It also says in how many days each disk will be full, from its growth in the last week.
Each finding says what to do. Exit code 0 means that nothing was found but advice.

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
		r.Findings[i].Do = c.adaptAdvice(r.Findings[i].Do)
	}
	for i := range r.Advice {
		r.Advice[i].Do = c.adaptAdvice(r.Advice[i].Do)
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
	federation []finding.Finding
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
	Advice    []checkFinding `json:"advice"`        // what a community without a public URL would lack with one
	Checks    []string       `json:"checks"`        // checks that found nothing
	Skipped   []string       `json:"not_looked_at"` // checks skipped without the operator token
	Unchecked []string       `json:"not_seen"`      // nodes that were not checked because they do not respond
	Disks     []diskForecast `json:"disks"`
	Bundle    string         `json:"bundle,omitempty"`
}

// checkFinding is a finding with the name of the check that produced it.
type checkFinding struct {
	Check string `json:"check"`
	client.Finding
}

// checks returns the names of the checks, most harmful problems first.
func checks() []string {
	return []string{
		finding.CheckStatus, finding.CheckDiskSpace, finding.CheckDiskSpeed, finding.CheckCertificates,
		finding.CheckClocks, finding.CheckLinks, finding.CheckVersions, finding.CheckConfiguration,
		finding.CheckSettings, finding.CheckPublicAccess, finding.CheckFederation, finding.CheckOverdueWork,
		finding.CheckBacklogs, finding.CheckStability,
	}
}

// needsToken reports whether a check needs data that only the operator can read.
func needsToken(check string) bool {
	private := []string{finding.CheckClocks, finding.CheckLinks, finding.CheckSettings, finding.CheckPublicAccess}
	return slices.Contains(private, check)
}

func checkOf(f client.Finding) string { return finding.Code(f.Code).Kind().Check }

// findings returns those of the cluster, and those that doctor measures itself.
func (x examination) findings(names health.Names) []client.Finding {
	isDiskLow := func(f client.Finding) bool { return f.Code == string(finding.DiskLow) } // fullDisks adds a forecast
	all := slices.DeleteFunc(slices.Concat(x.overview.Problems, x.overview.Advice), isDiskLow)
	for _, f := range slices.Concat(x.fullDisks(), x.slowDisks(), x.federation) {
		all = append(all, names.InFinding(f.OfCluster()))
	}
	return all
}

// diagnose runs all checks. It is pure.
func (x examination) diagnose() diagnosis {
	d := diagnosis{
		Cluster: x.overview.Ring.Cluster, Findings: []checkFinding{}, Advice: []checkFinding{},
		Checks: []string{}, Skipped: []string{}, Unchecked: []string{},
	}
	members := make([]client.Member, len(x.overview.Nodes))
	for i, r := range x.overview.Nodes {
		members[i] = r.Member
		if health.InRing(r.Member) && r.Health == nil {
			d.Unchecked = append(d.Unchecked, cmp.Or(r.Member.Name, short(r.Member.ID)))
		}
	}
	names := health.NamesOf(members)
	found := x.findings(names)
	for _, check := range checks() {
		if needsToken(check) && x.links == nil {
			d.Skipped = append(d.Skipped, check)
		} else {
			d.add(check, found)
		}
	}
	d.Disks = x.forecasts()
	for i, f := range d.Disks {
		d.Disks[i].Text = names.In(f.Text)
	}
	d.Well = len(d.Findings) == 0
	return d
}

// add records those findings that belong to a check.
func (d *diagnosis) add(check string, all []client.Finding) {
	before := len(d.Findings)
	for _, f := range all {
		switch {
		case checkOf(f) != check:
		case f.Severity == client.HealthAdvice:
			d.Advice = append(d.Advice, checkFinding{check, f})
		default:
			if f.Severity != client.HealthFailing { // programs expect one of two severities here
				f.Severity = client.HealthDegraded
			}
			d.Findings = append(d.Findings, checkFinding{check, f})
		}
	}
	if len(d.Findings) == before {
		d.Checks = append(d.Checks, check)
	}
}

func (d diagnosis) print(c *console) {
	for _, f := range d.Findings {
		fmt.Fprintf(c.out, "%s %s: ", c.paint(red, "✗"), f.Check)
		printFinding(c, f.Finding, "    ")
	}
	for _, name := range d.Checks {
		if !slices.ContainsFunc(d.Advice, func(f checkFinding) bool { return f.Check == name }) {
			fmt.Fprintf(c.out, "%s %s\n", c.paint(green, "✓"), name)
		}
	}
	for _, f := range d.Advice {
		fmt.Fprint(c.out, "! before going public: ")
		printFinding(c, f.Finding, "    ")
	}
	for _, f := range d.Disks {
		if !slices.ContainsFunc(d.Findings, func(found checkFinding) bool { return found.What == f.Text }) {
			fmt.Fprintf(c.out, "- %s\n", f.Text)
		}
	}
	for _, name := range d.Skipped {
		fmt.Fprintf(c.out, "- %s: not checked, needs the operator token: add --secret-file FILE or --data DIR, or set GRAPEVINE_TOKEN\n", name)
	}
	for _, name := range d.Unchecked {
		fmt.Fprintf(c.out, "- node %s: not checked, because it does not answer\n", name)
	}
	switch {
	case d.Well && len(d.Advice) > 0:
		fmt.Fprintf(c.out, "\nNo problems found, but a public community would lack %s: see above.\n",
			count(len(d.Advice), "thing"))
	case d.Well && len(d.Skipped) > 0:
		fmt.Fprintf(c.out, "\nNo problems found, but %d checks need the operator token.\n", len(d.Skipped))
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
	sampleInterval = 3 * time.Second // long enough for two one-second syncs, whenever the first began
	slowSync       = 0.1             // seconds
	minSlowSyncs   = 2               // a single slow sync may be a fluke
	slowShare      = 0.01            // fraction of all syncs
)

// slowDisks finds disks that were slow between the two measurements. It ignores those
// with too few syncs in that time to judge.
func (x examination) slowDisks() (found []finding.Finding) {
	for _, a := range x.loads {
		i := slices.IndexFunc(x.earlier, func(b answer[client.Load]) bool { return b.member.ID == a.member.ID && b.err == nil })
		if a.err != nil || i < 0 || x.earlier[i].value.UptimeSeconds > a.value.UptimeSeconds {
			continue // it did not respond both times, or restarted in between
		}
		before := x.earlier[i].value
		syncs := a.value.Disk.Syncs - before.Disk.Syncs
		slow := syncs - countUpTo(slowSync, client.BucketsSince(before.Disk.Buckets, a.value.Disk.Buckets))
		if slow >= minSlowSyncs && slow > slowShare*syncs {
			found = append(found, finding.DiskSlow.Found(
				"node %s has slow disk syncs: %.0f of %.0f syncs in the last %.1f s took over %.0f ms",
				short(a.member.ID), slow, syncs, a.value.UptimeSeconds-before.UptimeSeconds, 1000*slowSync))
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
