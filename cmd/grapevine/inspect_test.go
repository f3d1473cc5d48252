package main

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/health"
)

// loadAt returns the load of a node after this uptime in seconds and this many requests
// and writes.
func loadAt(id string, uptime, requests, writes float64) answer[client.Load] {
	l := client.Load{Node: id, UptimeSeconds: uptime, Writes: writes}
	l.Requests = client.Requests{Served: requests, Buckets: []client.Bucket{{Seconds: 0.01, Count: requests}}}
	l.Hot = client.Hot{Partitions: []client.HotPartition{{Partition: 7, Writes: 3}}, Keys: []client.HotKey{{Kind: "post", Owner: "x", Partition: 7, Writes: 2, Over: 1}}}
	return answer[client.Load]{member: client.Member{ID: id}, value: l}
}

func TestTopComputesRatesFromTwoSamplesAndSumsHotSpots(t *testing.T) {
	t.Parallel()
	before := []answer[client.Load]{loadAt("node-a", 10, 100, 50), loadAt("node-b", 10, 0, 0), loadAt("node-c", 900, 5000, 0)}
	now := []answer[client.Load]{loadAt("node-a", 12, 120, 56), loadAt("node-b", 12, 40, 0), loadAt("node-c", 1, 3, 0), {member: client.Member{ID: "node-d"}, err: errors.New("refused")}}
	r := compare(before, now)
	if len(r.Nodes) != 4 || r.Requests != 30 || r.Seconds != 2 {
		t.Fatalf("%+v", r)
	}
	if n := r.Nodes[0]; n.Requests != 10 || n.Writes != 3 || n.P99 <= 0 || n.P99 > 10 {
		t.Errorf("%+v", n)
	}
	if r.Nodes[2].Error != "no rates yet: waiting for a second sample" || r.Nodes[3].Error != "refused" {
		t.Errorf("%+v", r.Nodes)
	}
	if len(r.Partitions) != 1 || r.Partitions[0].Writes != 6 || len(r.Keys) != 1 || r.Keys[0].Writes != 4 || r.Keys[0].Over != 2 {
		t.Errorf("%+v %+v", r.Partitions, r.Keys)
	}
}

func TestTopKeepsItsColumnsNarrowWhenANodeDoesNotAnswer(t *testing.T) {
	t.Parallel()
	why := "dial tcp 127.0.0.1:7400: connect: connection refused"
	var out bytes.Buffer
	topReport{Nodes: []topNode{{ID: "node-a"}, {ID: "node-d", Error: why}}}.print(&console{out: &out}, 10)
	if header, _, _ := strings.Cut(out.String(), "MEMORY"); strings.Contains(header, strings.Repeat(" ", len(why)/2)) {
		t.Errorf("the header is as wide as the error:\n%s", out.String())
	}
	if !strings.Contains(out.String(), "\n- node node-d: "+why+"\n") {
		t.Errorf("it does not say why:\n%s", out.String())
	}
}

// healthyLinks returns the measurements of three nodes with healthy links and clocks.
func healthyLinks() []answer[client.Links] {
	ids := []string{"node-a", "node-b", "node-c"}
	var out []answer[client.Links]
	for _, from := range ids {
		l := client.Links{Node: from}
		for _, to := range ids {
			if to != from {
				l.Links = append(l.Links, client.Link{To: to, Alive: true, Answers: true, RTTMillis: 1})
			}
		}
		out = append(out, answer[client.Links]{member: client.Member{ID: from}, value: l})
	}
	return out
}

func TestOneWayLinkIsReported(t *testing.T) {
	t.Parallel()
	all := healthyLinks()
	if r := matrix(all); len(r.Links) != 6 || len(r.Missing)+len(r.OneWay)+len(r.Silent) != 0 {
		t.Fatalf("%+v", r)
	}
	all[0].value.Links[0] = client.Link{To: "node-b", Error: "timed out"}
	r := matrix(all)
	if len(r.OneWay) != 1 || r.OneWay[0].From != "node-a" || r.OneWay[0].To != "node-b" {
		t.Errorf("%+v", r)
	}
	var out bytes.Buffer
	r.print(&console{out: &out})
	if !strings.Contains(out.String(), "NO") || !strings.Contains(out.String(), "the reverse direction works") {
		t.Errorf("%s", out.String())
	}
	all[1].value.Links[0] = client.Link{To: "node-a", Error: "timed out"}
	if r := matrix(all); len(r.Missing) != 2 || len(r.OneWay) != 0 {
		t.Errorf("cut both ways: %+v", r)
	}
	all[2].err = io.EOF
	if r := matrix(all); !strings.Contains(r.adviceOn(r.Silent[0]), "other nodes reach it") {
		t.Errorf("cut from here alone: %+v", r)
	}
}

// skew sets the clock of node-c ahead of the others.
func skew(all []answer[client.Links], millis float64) {
	all[0].value.Links[1].OffsetMillis, all[1].value.Links[1].OffsetMillis = millis, millis
	all[2].value.Links[0].OffsetMillis, all[2].value.Links[1].OffsetMillis = -millis, -millis
}

func TestSingleSkewedClockIsIdentified(t *testing.T) {
	t.Parallel()
	all := healthyLinks()
	skew(all, 3000)
	if got := clocks(all); got["node-a"] != 0 || got["node-b"] != 0 || got["node-c"] != 3000 {
		t.Errorf("%v", got)
	}
}

// cluster returns the reports of a healthy cluster of n nodes with n partitions that all
// nodes own.
func cluster(n int) client.Overview {
	ids := []string{"node-a", "node-b", "node-c"}[:n]
	o := client.Overview{Ring: client.Ring{Cluster: "c", Partitions: n, Copies: 3, Digest: "d"}}
	for _, id := range ids {
		o.Ring.Members = append(o.Ring.Members, client.RingMember{ID: id, State: "active", Weight: 100})
		r := client.NodeReport{Member: client.Member{ID: id, RingState: "active", Alive: true, Reachable: true}, Rows: 6}
		r.Health = &client.Health{Status: client.HealthOK, Readiness: client.Readiness{Ready: true, SafeToRestartNext: true}}
		r.Health.Partitions = client.PartitionCounts{Owned: n, CaughtUp: n}
		for _, other := range ids {
			if other != id {
				r.Sees = append(r.Sees, client.Contact{ID: other, Alive: true, Reachable: true})
			}
		}
		o.Nodes = append(o.Nodes, r)
	}
	o.Verdict = health.Of(health.ReportsOf(o))
	return o
}

func TestStatusShowsShareAndLivenessOfEveryNode(t *testing.T) {
	t.Parallel()
	o := cluster(3)
	o.Nodes[2].Health, o.Nodes[2].Error = nil, "it is busy"
	r := statusOf(o)
	if n := r.Nodes[0]; !n.Alive || !n.Answers || n.Owned != 3 || n.CaughtUp != 3 || n.Rows != 6 {
		t.Errorf("node %+v", n)
	}
	if n := r.Nodes[2]; !n.Alive || n.Answers {
		t.Errorf("one that others reach: %+v", n)
	}
}

func TestDoctorFindsDegradedConditions(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		harm        func(*examination)
		check, want string
	}{
		"a disk is nearly full": {func(x *examination) { x.loads[0].member.Weight, x.loads[0].value.Disk.FreeBytes = 100, 1<<30 },
			"disks: space", "node node-a has 1.0 GiB of disk space left"},
		"a disk is slow": {func(x *examination) {
			x.earlier[1].value.Disk, x.loads[1].value.Disk = synced(90_000, 0), synced(90_002, 3)
		}, "disks: speed", "node node-b has slow disk syncs: 3 of 5 syncs in the last 2.0 s took over 100 ms"},
		"a clock is ahead": {func(x *examination) { skew(x.links, 3000) },
			"clocks", "the clock of node node-c is 3s ahead of the others"},
		"a clock is far behind": {func(x *examination) { skew(x.links, -90_000) },
			"clocks", "1m30s behind the others, more than the 60 s"},
		"a link works one way": {func(x *examination) { x.links[0].value.Links[0] = client.Link{To: "node-b", Error: "timed out"} },
			"links", "the link between node-a and node-b works one way only"},
		"a link is slow": {func(x *examination) { x.links[0].value.Links[0].RTTMillis = 400 },
			"links", "a round trip between nodes node-a and node-b takes 400 ms"},
		"builds differ": {func(x *examination) { x.overview.Nodes[2].Health.Version = "v2" },
			"versions", "v2 (formats: none numbered) on node-c"},
		"formats differ": {func(x *examination) { x.overview.Nodes[2].Health.Formats = client.Formats{Data: 1, Wire: 2, Rules: 1} },
			"versions", "(formats: data 1, wire 2, rules 1) on node-c"},
		"a zone is missing": {func(x *examination) {
			x.overview.Nodes[0].Member.Zone, x.overview.Nodes[1].Member.Zone = "r1", "r2"
		}, "configuration", "node node-c has no zone"},
		"a node tells others the loopback": {func(x *examination) {
			x.overview.Nodes[0].Member.P2P, x.overview.Nodes[1].Member.P2P = "127.0.0.1:7401", "10.0.0.2:7401"
		}, "configuration", "node node-a advertises 127.0.0.1:7401"},
		"a setting is not on all nodes": {func(x *examination) {
			x.overview.Nodes[0].Settings = &client.NodeSettings{Common: []string{"drain-seconds", "tls-cert"}}
			x.overview.Nodes[1].Settings = &client.NodeSettings{Common: []string{"drain-seconds"}}
		}, "settings", "--tls-cert is set on node-a and not on node-b"},
		"consequences are late": {func(x *examination) {
			x.loads[0].value.UptimeSeconds, x.loads[0].value.Waiting.Fanout = 9999, 20_000
		}, "backlogs", "node node-a: 20000 changes are waiting"},
		"confirmations do not come": {func(x *examination) {
			x.overview.Nodes[0].Health.Stability = client.Stability{LogEntries: 2_000_000, WaitsFor: []client.WaitsFor{{Node: "node-b", Alive: true}}}
		}, "stability", "node node-a keeps 2000000 log entries"},
		"two nodes are cut off from one another": {func(x *examination) {
			x.overview.Nodes[0].Sees[1].Alive = false
			x.overview.Nodes[0].Health.Stability = client.Stability{LogEntries: 5, WaitsFor: []client.WaitsFor{{Node: "node-c"}}}
		}, "status", "node node-a cannot reach node node-c"},
		"a node is down": {func(x *examination) {
			x.overview.Nodes[2].Health, x.overview.Nodes[2].Error = nil, "refused"
			x.overview.Nodes[0].Health.Stability = client.Stability{LogEntries: 5, WaitsFor: []client.WaitsFor{{Node: "node-c"}}}
		}, "status", "node node-c"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			x := examination{overview: cluster(3), links: healthyLinks(), earlier: loadsAt(1), loads: loadsAt(3)}
			if d := x.whole().diagnose(); !d.Well || len(d.Checks) != len(checks()) {
				t.Fatalf("a healthy cluster: %+v", d)
			}
			c.harm(&x)
			d := x.whole().diagnose()
			if d.Well || len(d.Findings) != 1 || d.Findings[0].Check != c.check || !strings.Contains(d.Findings[0].What, c.want) || d.Findings[0].Do == "" {
				t.Errorf("%+v", d.Findings)
			}
		})
	}
}

func loadsAt(uptime float64) []answer[client.Load] {
	return []answer[client.Load]{loadAt("node-a", uptime, 0, 0), loadAt("node-b", uptime, 0, 0), loadAt("node-c", uptime, 0, 0)}
}

// synced returns a disk with this many quick and slow syncs.
func synced(quick, slow float64) client.Disk {
	return client.Disk{Syncs: quick + slow, FreeBytes: 1 << 40, Buckets: []client.Bucket{{Seconds: 0.1, Count: quick}, {Seconds: 0.4, Count: quick + slow}}}
}

func TestDiskCheckUsesOnlySyncsBetweenSamples(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, now client.Disk
		since       float64 // uptime at the first measurement
		slow        bool
	}{
		"it has turned slow":             {synced(1_000_000, 0), synced(1_000_000, 5), 1, true},
		"one in fifty is slow":           {synced(0, 0), synced(98, 2), 1, true},
		"it has recovered":               {synced(10, 5000), synced(60, 5000), 1, false},
		"one sync is too few to judge":   {synced(0, 0), synced(0, 1), 1, false},
		"a few of very many are no harm": {synced(0, 0), synced(998, 2), 1, false},
		"it had nothing to sync":         {synced(10, 5000), synced(10, 5000), 1, false},
		"the node was started meanwhile": {synced(10, 5), synced(10, 50), 900, false},
	} {
		x := examination{earlier: loadsAt(c.since), loads: loadsAt(3)}
		x.earlier[1].value.Disk, x.loads[1].value.Disk = c.before, c.now
		if found := x.slowDisks(); (len(found) > 0) != c.slow {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestDoctorExplainsEverySharedSetting(t *testing.T) {
	t.Parallel()
	all := config.Config{
		Admin: "x", S3: "x", ACME: true, TLSCert: "x", TrustedProxies: []string{"x"}, SignUpsPerMinute: 1, WebhookAllowPrivate: true, LinkPreviews: true,
		DrainSeconds: 1, OTLPEndpoint: "x", UnsafeFaults: true, BackupRecipients: []string{"x"}, MinCopies: 1,
		BackupUnencrypted: true,
	}.Common()
	var known []string
	for _, u := range health.SharedSettings() {
		known = append(known, u.Setting)
	}
	slices.Sort(all)
	slices.Sort(known)
	if !slices.Equal(all, known) {
		t.Errorf("nodes tell of %q, the doctor knows of %q", all, known)
	}
}

func TestBundleRedactsOwnersOfHotKeys(t *testing.T) {
	t.Parallel()
	l := loadAt("node-a", 1, 0, 0).value
	if got := redacted(l); got.Hot.Keys[0].Owner != "" || got.Hot.Keys[0].Writes != 2 || l.Hot.Keys[0].Owner != "x" {
		t.Errorf("%+v", got.Hot)
	}
}

func TestEveryVerbHasAnExample(t *testing.T) {
	t.Parallel()
	for _, verb := range []string{
		"node", "status", "top", "doctor", "peers", "rtt", "ring show", "ring plan", "partitions", "locate", "explain",
		"leave", "forget", "repair", "secret show", "secret rotate", "secret reset", "token", "logins list", "logins end", "bench", "backup make", "backup verify", "restore", "migrate mastodon", "context list",
		"context add", "context use", "context remove", "config print", "config example", "completion", "version",
	} {
		var out bytes.Buffer
		code := run(append(strings.Fields(verb), "--help"), &out, &out)
		// kong rewraps lines that are not indented.
		name, _, _ := strings.Cut(verb, " ")
		if code != exitOK || !regexp.MustCompile(`(?m)^    .*grapevine `+name).MatchString(out.String()) {
			t.Errorf("%s: %d\n%s", verb, code, out.String())
		}
	}
}

// whole returns the examination with its links and loads in the overview, where they come from.
func (x examination) whole() examination {
	for i := range x.overview.Nodes {
		x.overview.Nodes[i].Links, x.overview.Nodes[i].Load = &x.links[i].value, &x.loads[i].value
	}
	x.overview.Verdict = health.Of(health.ReportsOf(x.overview), health.Review(x.overview)...)
	return x
}
