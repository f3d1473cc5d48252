package main

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"grapevine/node/client"
	"grapevine/node/ops/finding"
	"grapevine/testnet/simcluster"
)

// publicCluster returns three nodes with the given public URL and settings.
func publicCluster(url string, settings ...string) examination {
	x := examination{overview: cluster(3), links: healthyLinks(), earlier: loadsAt(1), loads: loadsAt(3)}
	for i := range x.overview.Nodes {
		n := &x.overview.Nodes[i]
		n.Member.HTTP, n.Settings = "203.0.113.7:7400", &client.NodeSettings{Common: settings, PublicURL: url, Loopback: true}
	}
	return x
}

// wantFindings checks that doctor finds one problem for each text, in this order, and nothing else.
func wantFindings(t *testing.T, x examination, texts ...string) {
	t.Helper()
	found := x.whole().diagnose().Findings
	if !slices.EqualFunc(found, texts, func(f checkFinding, text string) bool { return strings.Contains(f.What+" → "+f.Do, text) }) {
		t.Errorf("found %+v, want %q", found, texts)
	}
}

func TestDoctorNamesWhatAPublicClusterLacks(t *testing.T) {
	t.Parallel()
	const url = "https://social.example.org"
	complete := []string{"smtp", "backup-to", "trusted-proxies"}
	wantFindings(t, publicCluster(""))
	wantFindings(t, publicCluster(url, complete...))
	wantFindings(t, publicCluster(url), "no SMTP server", "no scheduled backups", "not trusted")
	unlimited := publicCluster(url, complete...)
	unlimited.overview.Nodes[2].Settings.LacksSignUpLimit = true
	wantFindings(t, unlimited, "on node-c, there is no sign-up limit")
	wantFindings(t, publicCluster(url, append(complete, "backup-unencrypted")...), "backups are not encrypted")
	for i, setting := range complete {
		wantFindings(t, publicCluster(url, slices.Delete(slices.Clone(complete), i, i+1)...), " set --"+setting)
	}
	wantFindings(t, publicCluster("http://social.example.org", complete...), "not HTTPS")
	wantFindings(t, publicCluster("http://localhost:7400", complete...))
}

func TestDoctorKnowsThatACMENeedsNoProxy(t *testing.T) {
	t.Parallel()
	x := publicCluster("https://social.example.org", "acme", "smtp", "backup-to", "backup-recipients", "signups-per-minute")
	wantFindings(t, x)
	x.overview.Nodes[2].Settings.LacksFFmpeg = true
	wantFindings(t, x, "on node-c, ffmpeg is not installed")
}

func TestDoctorFindsNodesWithAnotherPublicURL(t *testing.T) {
	t.Parallel()
	x := publicCluster("https://social.example.org", "acme", "smtp", "backup-to", "backup-recipients", "signups-per-minute")
	x.overview.Nodes[2].Settings.PublicURL = "https://example.org"
	wantFindings(t, x, "https://example.org on node-c and https://social.example.org on node-a, node-b")
}

func TestWithoutAPublicURLWhatIsLackingIsAdviceOnWhichAdminsAndDoctorAgree(t *testing.T) {
	t.Parallel()
	onSite(t, simcluster.Layout{Nodes: 3}, func(s *simulatedSite) {
		var d diagnosis
		out, isWell := s.try("doctor -o json")
		if err := json.Unmarshal([]byte(out), &d); err != nil || !isWell {
			s.T.Fatalf("doctor says %s", out)
		}
		var lacks []string
		for _, f := range d.Advice {
			lacks = append(lacks, finding.Code(f.Code).Kind().Lack)
		}
		var admins client.AdminOverview
		s.Expect(http.StatusOK, 0, simcluster.TheOperator(), "GET", "/v1/moderation/overview", nil, &admins)
		if !slices.Contains(lacks, "backups") || !slices.Equal(lacks, admins.Lacks) || admins.Status != client.HealthOK {
			s.T.Errorf("doctor advises on %q, and admins see %+v", lacks, admins)
		}
		s.says("doctor", "there are no scheduled backups")
		s.says("status", "Healthy.")
		s.says("status", "Advice: ")
	})
}
