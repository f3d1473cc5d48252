package main

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/store"
	"grapevine/store/memdb"
)

// faultCluster is a cluster of three complete nodes, for tests with network, clock and disk faults.
// The network between them is simulated; each API listens on a local port.
type faultCluster struct {
	t     *testing.T
	net   *simnet.Network
	nodes []*faultNode
}

type faultNode struct {
	*node.Node
	id     p2p.NodeID
	server *httptest.Server
}

// nodeFaults is the faulty setup that a node starts with.
type nodeFaults struct {
	ahead time.Duration // how far its clock is ahead
	free  uint64        // free disk space in bytes; 0 means plenty
	zone  string

	proxies   []string // its trusted proxies
	publicURL string
}

// smallDisk is an engine with little space left.
type smallDisk struct {
	*memdb.DB
	free uint64
}

// Stats implements store.Engine.
func (d smallDisk) Stats() store.EngineStats {
	s := d.DB.Stats()
	s.FreeBytes = d.free
	return s
}

func newFaultCluster(t *testing.T, ill [3]nodeFaults) *faultCluster {
	t.Helper()
	w := &faultCluster{t: t, net: simnet.New(simnet.Options{Seed: 1, MaxDelay: time.Millisecond})}
	t.Cleanup(w.close)
	for i := range ill {
		w.startNode(i, ill[i])
	}
	for _, p := range w.nodes {
		w.eventually("a node is active", p.Active)
	}
	return w
}

func (w *faultCluster) startNode(i int, ill nodeFaults) {
	w.t.Helper()
	p := &faultNode{id: p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i)), server: httptest.NewUnstartedServer(nil)}
	cfg := config.Default("unused")
	cfg.PartitionBits, cfg.Zone, cfg.TrustedProxies, cfg.PublicURL = 3, ill.zone, ill.proxies, ill.publicURL
	if i > 0 {
		cfg.Join = []string{"node-a:7402"}
	}
	net := w.net.Join(p.id, p2p.Addrs{HTTP: p.server.Listener.Addr().String()})
	var engine store.Engine = memdb.New()
	if ill.free > 0 {
		engine = smallDisk{memdb.New(), ill.free}
	}
	var err error
	p.Node, err = node.Assemble(cfg, node.Deps{
		Engine: engine, Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
		Now: func() time.Time { return time.Now().Add(ill.ahead) },
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		w.t.Fatal(err)
	}
	p.server.Config.Handler = p.Handler()
	p.server.Start()
	w.nodes = append(w.nodes, p)
}

// crash cuts a node off and closes it.
func (w *faultCluster) crash(i int) {
	w.net.Crash(w.nodes[i].id)
	w.nodes[i].server.Close()
	_ = w.nodes[i].Close() // may fail, since its network is gone
}

func (w *faultCluster) close() {
	for _, p := range w.nodes {
		p.server.CloseClientConnections()
		p.server.Close()
		_ = p.Close() // may fail for a crashed node
	}
	w.net.Close()
}

func (w *faultCluster) eventually(what string, holds func() bool) {
	w.t.Helper()
	for begun := time.Now(); !holds(); time.Sleep(20 * time.Millisecond) { // between two polls
		if time.Since(begun) > waitTimeout {
			w.t.Fatalf("never came about: %s", what)
		}
	}
}

// run runs the command against the first node with the operator token, and returns the
// output.
func (w *faultCluster) run(args ...string) string {
	var out bytes.Buffer
	run(append(args, "--node", w.nodes[0].server.URL, "--token", config.Secret{1}.OperatorToken()), &out, &out)
	return out.String()
}

// doctor returns the findings of doctor as CHECK: WHAT.
func (w *faultCluster) doctor() (found []string) {
	w.t.Helper()
	var d diagnosis
	if out := w.run("doctor", "-o", "json"); json.Unmarshal([]byte(out), &d) != nil {
		w.t.Fatalf("doctor said %s", out)
	}
	for _, f := range d.Findings {
		if f.Do == "" || f.Severity == "" {
			w.t.Errorf("what to do, or how bad it is, is not said: %+v", f)
		}
		found = append(found, f.Check+": "+f.What)
	}
	return found
}

func TestDoctorDiagnosesRunningCluster(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		born [3]nodeFaults
		harm func(*faultCluster)
		want []string // beginnings of the findings, in order
	}{
		"nothing": {},
		"a node has stopped": {
			harm: func(w *faultCluster) { w.crash(2) },
			want: []string{"status: node node-c is down or cut off"},
		},
		"a clock is ahead": {
			born: [3]nodeFaults{1: {ahead: 3 * time.Second}},
			want: []string{"clocks: the clock of node node-b is 3"},
		},
		"a clock is behind, beyond what nodes follow": {
			born: [3]nodeFaults{2: {ahead: -90 * time.Second}},
			want: []string{"status: node node-c", "clocks: the clock of node node-c is 1m"},
		},
		"a disk is nearly full": {
			born: [3]nodeFaults{1: {free: 1 << 30}},
			want: []string{"disks: space: node node-b has 1.0 GiB of disk space left"},
		},
		"a link is cut": {
			harm: func(w *faultCluster) { w.net.Cut("node-a", "node-b") },
			want: []string{"status: nodes node-a and node-b cannot reach each other"},
		},
		"nothing comes through one way": {
			harm: func(w *faultCluster) { w.net.CutOneWay("node-b", "node-c") },
			want: []string{"status: nodes node-b and node-c cannot reach each other"}, // replies are lost too
		},
		"a node is cut off from the others": {
			harm: func(w *faultCluster) { w.net.Partition([]p2p.NodeID{"node-a", "node-b"}, []p2p.NodeID{"node-c"}) },
			want: []string{"status: node node-c is down or cut off"},
		},
		"a zone is missing": {
			born: [3]nodeFaults{{zone: "r1"}, {zone: "r2"}, {}},
			want: []string{"configuration: node node-c has no zone"},
		},
		"a node trusts no proxies, unlike the others": {
			born: [3]nodeFaults{{proxies: []string{"10.0.0.0/8"}}, {proxies: []string{"10.0.0.0/8"}}, {}},
			want: []string{"settings: --trusted-proxies is set on node-a, node-b and not on node-c"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newFaultCluster(t, c.born)
			w.eventually("it is well but for what it was born with", func() bool { return len(w.doctor()) <= len(c.want) })
			if c.harm != nil {
				c.harm(w)
			}
			var found []string
			t.Cleanup(func() {
				if t.Failed() {
					t.Logf("found %q", found)
				}
			})
			w.eventually(fmt.Sprintf("%q is found", c.want), func() bool {
				found = w.doctor()
				return slices.EqualFunc(found, c.want, strings.HasPrefix)
			})
		})
	}
}

func TestBundleContainsNoSecretsOrUserData(t *testing.T) {
	t.Parallel()
	w := newFaultCluster(t, [3]nodeFaults{})
	ada, err := client.New(w.nodes[0].server.URL).SignUp(t.Context(), client.SignUp{Username: "adalovelace", Password: "correct horse battery"})
	if err != nil {
		t.Fatal(err)
	}
	as := client.New(w.nodes[1].server.URL, client.WithToken(ada.Session.Token))
	if _, err := as.Post(t.Context(), client.NewPost{Text: "between us #engines"}); err != nil {
		t.Fatal(err)
	}
	w.eventually("she is among what is hot", func() bool { return strings.Contains(w.run("top", "--once", "--every", "200ms", "-o", "json"), ada.ID) })
	file := filepath.Join(t.TempDir(), "help.tar.gz")
	w.run("doctor", "--bundle", file)
	text := unpacked(t, file)
	for _, wanted := range []string{"findings.json", "rtt.json", "metrics.txt", "grapevine_replica_applied_writes_total"} {
		if !strings.Contains(text, wanted) {
			t.Errorf("the bundle lacks %s", wanted)
		}
	}
	secret := config.Secret{1}
	for what, hidden := range map[string]string{
		"the operator token": secret.OperatorToken(), "the cluster's secret": hex.EncodeToString(secret[:]),
		"a session's token": ada.Session.Token, "a password": "correct horse", "a text": "between us",
		"a tag": "engines", "a username": "adalovelace", "a user's id": ada.ID,
	} {
		if strings.Contains(text, hidden) {
			t.Errorf("the bundle holds %s", what)
		}
	}
}

// unpacked returns the uncompressed tar archive of a bundle.
func unpacked(t *testing.T, file string) string {
	t.Helper()
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	packed, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(packed)
	if err != nil {
		t.Fatal(err)
	}
	return string(plain)
}
