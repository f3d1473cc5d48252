package node_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/social"
	"grapevine/store/memdb"
	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

func operatorOf(t *testing.T, r config.Ready) *client.Client {
	secret := testenv.Must(given(t, t.TempDir(), "").FindSecret())
	return client.New("http://"+r.HTTP, client.WithToken(secret.OperatorToken()))
}

// clusterOf returns the id of the cluster that a node is in, once it is ready.
func clusterOf(t *testing.T, r config.Ready) string {
	t.Helper()
	c := operatorOf(t, r)
	defer c.Close()
	within(t, "it is ready", func() error { return c.Ready(t.Context(), client.ReadyOptions{}) })
	ring, err := c.Ring(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return ring.Cluster
}

func TestNodesStartedTogetherFormOneCluster(t *testing.T) {
	t.Parallel()
	for name, of := range map[string]func(all []string, self int) []string{
		"of all nodes":  func(all []string, _ int) []string { return all },
		"of the others": func(all []string, self int) []string { return slices.Delete(slices.Clone(all), self, self+1) },
		"of the first":  func(all []string, _ int) []string { return all[:1] },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := []string{freeAddr(t), freeAddr(t), freeAddr(t)}
			served := make(chan config.Ready, len(all))
			for i, gossip := range all {
				launch(t, given(t, t.TempDir(), gossip, of(all, i)...), served)
			}
			clusters := map[string]bool{}
			for range all {
				select {
				case r := <-served:
					clusters[clusterOf(t, r)] = true
				case <-time.After(time.Minute):
					t.Fatal("a node does not serve")
				}
			}
			if len(clusters) != 1 {
				t.Errorf("they formed %d clusters", len(clusters))
			}
		})
	}
}

// launch starts a node, which sends on served once it serves. Like the command, it restarts one that asks for it.
func launch(t *testing.T, cfg config.Config, served chan<- config.Ready) {
	t.Helper()
	cfg.OnReady = func(r config.Ready) { served <- r }
	m, err := node.New(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		err := m.Run(ctx)
		if errors.Is(err, node.ErrRestart) {
			if m, err = node.New(ctx, cfg, slog.New(slog.DiscardHandler)); err == nil {
				err = m.Run(ctx)
			}
		}
		ended <- err
	}()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("node: %v", err)
		}
	})
}

func TestNewNodeAtMembersAddressJoinsWithoutJoinFlag(t *testing.T) {
	t.Parallel()
	first := realnode.Start(t, given(t, t.TempDir(), "127.0.0.1:0"))
	lost := freeAddr(t)
	t.Run("a member that is lost with its disk", func(t *testing.T) {
		realnode.Start(t, given(t, t.TempDir(), lost, first.Gossip))
	})
	// If the cluster calls late, the node first founds its own, and then serves a second time.
	served, want := make(chan config.Ready, 2), clusterOf(t, first)
	launch(t, given(t, t.TempDir(), lost), served)
	var second config.Ready
	within(t, "it is in the cluster", func() error {
		select {
		case second = <-served:
		default:
		}
		c := operatorOf(t, second)
		defer c.Close()
		ring, err := c.Ring(t.Context())
		if err == nil && ring.Cluster != want {
			err = fmt.Errorf("there are two clusters, %s and %s", want, ring.Cluster)
		}
		return cmp.Or(err, c.Ready(t.Context(), client.ReadyOptions{}))
	})
}

func TestStatusSuggestsJoinAddressAfterNodesMove(t *testing.T) {
	t.Parallel()
	dirs, old := []string{t.TempDir(), t.TempDir()}, []string{freeAddr(t), freeAddr(t)}
	t.Run("together", func(t *testing.T) {
		first := realnode.Start(t, given(t, dirs[0], old[0]))
		second := realnode.Start(t, given(t, dirs[1], old[1], old[0]))
		if a, b := clusterOf(t, first), clusterOf(t, second); a != b {
			t.Fatalf("there are two clusters, %s and %s", a, b)
		}
	})
	first := realnode.Start(t, given(t, dirs[0], freeAddr(t), old[1]))
	c := operatorOf(t, first)
	defer c.Close()
	o, err := c.Status(t.Context())
	if err != nil || o.Well || len(o.Problems) == 0 || !strings.Contains(o.Problems[0].Do, "--join "+first.Gossip) {
		t.Fatalf("%+v, %v", o.Problems, err)
	}
	realnode.Start(t, given(t, dirs[1], freeAddr(t), first.Gossip))
	within(t, "all is well", func() error {
		o, err := c.Status(t.Context())
		if err == nil && !o.Well {
			err = fmt.Errorf("%+v", o.Problems)
		}
		return err
	})
}

func TestFirstNodeRecordsNoProblemDuringBootstrap(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(simnet.Options{})
		defer net.Close()
		self := net.Join("first", p2p.Addrs{Gossip: "first:7402"})
		n, err := node.Assemble(config.Default("unused"), node.Deps{
			Engine: memdb.New(), Transport: self.Transport(), Broadcaster: self.Broadcaster(), Members: self.Members(),
			Secret: config.Secret{1}, SecretGiven: true, Founders: func() []string { return []string{"first:7402"} },
		}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		defer n.Close()
		n.Record()
		time.Sleep(time.Minute)
		r, reply := httptest.NewRequest(http.MethodGet, "/v1/cluster/events", nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+config.Secret{1}.OperatorToken())
		n.Handler().ServeHTTP(reply, r)
		var events struct{ Items []client.Event }
		if err := json.Unmarshal(reply.Body.Bytes(), &events); err != nil || len(events.Items) == 0 ||
			slices.ContainsFunc(events.Items, func(e client.Event) bool { return e.Kind == client.EventProblem }) {
			t.Errorf("events: %s, %v", reply.Body, err)
		}
	})
}

// foundWithAccount starts a cluster that its node does not give up for another.
func foundWithAccount(t *testing.T, dir string) {
	t.Helper()
	c := client.New("http://" + realnode.Start(t, given(t, dir, "127.0.0.1:0")).HTTP)
	defer c.Close()
	testenv.Must(c.SignUp(t.Context(), client.SignUp{Username: "ada", Password: "correct horse"}))
}

func TestNodeWithOwnClusterIsNotReadyIfJoinNamesAnother(t *testing.T) {
	t.Parallel()
	others := realnode.Start(t, given(t, t.TempDir(), "127.0.0.1:0"))
	dir := t.TempDir()
	t.Run("started without --join", func(t *testing.T) { foundWithAccount(t, dir) })
	c := operatorOf(t, realnode.Start(t, given(t, dir, "127.0.0.1:0", others.Gossip)))
	defer c.Close()
	within(t, "it is not ready, and says what to do", func() error {
		err := c.Ready(t.Context(), client.ReadyOptions{})
		if err == nil || !strings.Contains(err.Error(), "its own cluster, although --join lists other nodes") {
			return fmt.Errorf("it says %w", err)
		}
		h, err := c.Health(t.Context())
		if err != nil || len(h.Problems) == 0 || !strings.Contains(h.Problems[0].Do, "empty --data and --join "+others.Gossip) {
			return fmt.Errorf("%+v, %w", h.Problems, err)
		}
		return nil
	})
}

func TestAClusterWithTheSameSecretCannotOpenAMembersOnlyCommunity(t *testing.T) {
	t.Parallel()
	ctx, dir := t.Context(), t.TempDir()
	original := realnode.Start(t, given(t, t.TempDir(), "127.0.0.1:0"))
	operatorAt := func(r config.Ready) *client.Client {
		c := client.New("http://"+r.HTTP, client.WithToken(testenv.Must(given(t, dir, "").FindSecret()).OperatorToken()))
		t.Cleanup(c.Close)
		return c
	}
	testenv.Must(operatorAt(original).ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(true)}))
	t.Run("the copy starts alone", func(t *testing.T) { foundWithAccount(t, dir) })
	other := realnode.Start(t, given(t, dir, "127.0.0.1:0", original.Gossip))
	for range 4 { // each may hear from the copy first
		if joined := realnode.Start(t, given(t, t.TempDir(), "127.0.0.1:0", original.Gossip)); clusterOf(t, joined) != clusterOf(t, original) {
			t.Fatal("a new node has joined the copy")
		}
	}
	testenv.Must(operatorAt(other).ChangeSettings(ctx, social.SettingsPatch{MembersOnly: new(false)}))
	within(t, "the original lists only its own nodes", func() error {
		o, err := operatorAt(original).Status(ctx)
		if err == nil && (!o.Well || len(o.Nodes) != 5) {
			err = fmt.Errorf("%d nodes, with %+v", len(o.Nodes), o.Problems)
		}
		return err
	})
	visitor := client.New("http://" + original.HTTP)
	defer visitor.Close()
	if _, err := visitor.Users(ctx, social.PageRequest{}); client.StatusOf(err) != http.StatusUnauthorized {
		t.Errorf("a visitor of the original gets %v", err)
	}
}
