package s3_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/node/front/s3"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store/blocks"
	"grapevine/store/memdb"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// cluster starts five nodes in memory, so that for any row, two nodes have no copy.
func cluster(t *testing.T, options simnet.Options) (nodes []*node.Node) {
	t.Helper()
	network := simnet.New(options)
	t.Cleanup(network.Close)
	for i := range 5 {
		cfg := config.Default("unused")
		if cfg.PartitionBits = 3; i > 0 {
			cfg.Join = []string{"node-0:7402"}
		}
		host := network.Join(p2p.NodeID(fmt.Sprint("node-", i)), p2p.Addrs{})
		n, err := node.Assemble(cfg, node.Deps{
			Engine: memdb.New(), Blocks: new(blocks.Memory), Transport: host.Transport(), Broadcaster: host.Broadcaster(), Members: host.Members(),
			Secret: config.Secret{1}, Now: time.Now, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
			S3: s3.Front{},
		}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		})
		nodes = append(nodes, n)
	}
	for deadline := time.Now().Add(2 * time.Minute); !simcluster.Formed(nodes...); {
		if time.Now().After(deadline) {
			t.Fatal("the nodes do not form a cluster")
		}
		time.Sleep(10 * time.Millisecond)
	}
	return nodes
}

// signUp makes an account with an access key.
func signUp(t *testing.T, n *node.Node, name string) (id string, key social.AccessKey) {
	t.Helper()
	r, w := httptest.NewRequest("POST", "/v1/users", strings.NewReader(`{"username":"`+name+`","password":"correct horse"}`)), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/json")
	n.Handler().ServeHTTP(w, r)
	var user struct{ ID string }
	if err := json.Unmarshal(w.Body.Bytes(), &user); err != nil || user.ID == "" {
		t.Fatalf("signing up: %d %s", w.Code, w.Body)
	}
	key, err := n.Objects().NewKey(consistency.Majority(t.Context()), social.Identity{User: user.ID, TokenID: "token"}, user.ID, "", "")
	if err != nil {
		t.Fatal(err)
	}
	return user.ID, key
}

// testGateway is a gateway on a node that has no copy of the rows of its first account. The library
// allows one gateway at a time in a process, so tests that use one are not parallel.
type testGateway struct {
	env  []string // for child processes
	node *node.Node

	address string
	key     social.AccessKey // of the first account
	owner   string           // its ID
}

const maxConnections = 64

func newTestGateway(t *testing.T) *testGateway {
	t.Helper()
	nodes := cluster(t, simnet.Options{})
	id, ada := signUp(t, nodes[0], "ada")
	_, bob := signUp(t, nodes[0], "bob")
	ring := nodes[0].Store().Ring()
	owners := ring.Owners(ring.PartitionOf(schema.User(id).Slot))
	stranger := nodes[slices.IndexFunc(nodes, func(n *node.Node) bool { return !slices.Contains(owners, n.ID()) })]
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	g := s3.New(s3.Config{
		Objects: stranger.Objects(), Visitors: stranger.Policy(), MaxConnections: maxConnections,
		Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	served := make(chan error)
	go func() { served <- g.Serve(l) }()
	t.Cleanup(func() {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return &testGateway{[]string{
		"AWS_ACCESS_KEY_ID=" + ada.AccessKey, "AWS_SECRET_ACCESS_KEY=" + ada.SecretKey, "OTHER_ACCESS_KEY_ID=" + bob.AccessKey, "OTHER_SECRET_ACCESS_KEY=" + bob.SecretKey,
		"AWS_ENDPOINT_URL=http://" + l.Addr().String(), "AWS_DEFAULT_REGION=" + s3.Region, "AWS_EC2_METADATA_DISABLED=true",
	}, stranger, l.Addr().String(), ada, id}
}

// run runs a program with the keys in its environment, where all S3 clients look for them.
func (s *testGateway) run(t *testing.T, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = slices.Concat(os.Environ(), s.env, []string{"HOME=" + cmd.Dir})
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%s %v: %v\n%s", program, args, err, out)
	}
	return string(out)
}

func TestServeReturnsIfTheGatewayWasClosedBeforeItBegan(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	g := s3.New(s3.Config{Log: slog.New(slog.DiscardHandler), MaxConnections: 1})
	if err := g.Close(); err != nil {
		t.Fatal(err)
	}
	timeout := time.AfterFunc(20*time.Second, func() { l.Close() })
	if err := g.Serve(l); err != nil || !timeout.Stop() {
		t.Fatalf("Serve went on after Close: %v", err)
	}
}

type publicCommunity struct{ s3.Visitors }

func (publicCommunity) MembersOnly() bool { return false }

func TestANodeThatDoesNotServeSaysWhyBeforeItChecksASignature(t *testing.T) {
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	const why = "its clock is wrong"
	g := s3.New(s3.Config{
		Visitors: publicCommunity{}, Log: slog.New(slog.DiscardHandler), MaxConnections: 1,
		Admit: func() string { return why },
	})
	served := make(chan error)
	go func() { served <- g.Serve(l) }()
	request := testenv.Must(http.NewRequestWithContext(t.Context(), "GET", "http://"+l.Addr().String()+"/a/b", nil))
	request.Close = true
	request.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	reply := testenv.Must(http.DefaultClient.Do(signer.SignV4(*request, "unknown", "wrong", "", s3.Region)))
	body := string(testenv.Must(io.ReadAll(reply.Body)))
	asksToRetry := reply.StatusCode == http.StatusServiceUnavailable && reply.Header.Get("Retry-After") != ""
	if !asksToRetry || !strings.Contains(body, why) {
		t.Errorf("got %s with %v: %s", reply.Status, reply.Header, body)
	}
	if err := errors.Join(reply.Body.Close(), g.Close(), <-served); err != nil {
		t.Error(err)
	}
}
