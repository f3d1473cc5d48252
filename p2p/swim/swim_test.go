package swim

import (
	"context"
	"crypto/ed25519"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"go.uber.org/goleak"

	"grapevine/p2p"
)

// waitTimeout is the maximum wait for any expected event.
const waitTimeout = 20 * time.Second

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m)
}

var secret = [32]byte{1}

func identity(t testing.TB) (ed25519.PrivateKey, p2p.NodeID) {
	t.Helper()
	return identityOf(t, [32]byte(random(ed25519.SeedSize)))
}

// identityOf returns the identity that a seed determines.
func identityOf(t testing.TB, seed [32]byte) (ed25519.PrivateKey, p2p.NodeID) {
	t.Helper()
	key := ed25519.NewKeyFromSeed(seed[:])
	libp2pKey, err := crypto.UnmarshalEd25519PublicKey(key.Public().(ed25519.PublicKey))
	if err != nil {
		t.Fatal(err)
	}
	id, err := peer.IDFromPublicKey(libp2pKey)
	if err != nil {
		t.Fatal(err)
	}
	return key, p2p.NodeID(id.String())
}

// start runs a node with default settings, modified by change.
func start(t testing.TB, change func(*Config)) *Swim {
	t.Helper()
	return startOn(t, sockets{}, change)
}

func startOn(t testing.TB, n network, change func(*Config)) *Swim {
	t.Helper()
	key, self := identity(t)
	cfg := Config{
		Self: self, Key: key, Secrets: [][32]byte{secret}, Listen: "127.0.0.1:0",
		Addrs: p2p.Addrs{P2P: "127.0.0.1:1", HTTP: "127.0.0.1:2"},
	}
	if change != nil {
		change(&cfg)
	}
	s, err := newOn(t.Context(), cfg, n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func joining(others ...*Swim) func(*Config) {
	return func(c *Config) {
		for _, o := range others {
			c.Join = append(c.Join, o.GossipAddr())
		}
	}
}

// cluster starts nodes and waits until they know each other.
func cluster(t testing.TB, n int) []*Swim {
	t.Helper()
	nodes := []*Swim{start(t, nil)}
	for range n - 1 {
		nodes = append(nodes, start(t, joining(nodes[0])))
	}
	eventually(t, "all see all", func() bool { return allAlive(nodes) })
	return nodes
}

func allAlive(nodes []*Swim) bool {
	for _, a := range nodes {
		for _, b := range nodes {
			if !a.Alive(b.cfg.Self) {
				return false
			}
		}
	}
	return true
}

func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(waitTimeout)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatalf("never came true: %s", what)
		}
		time.Sleep(5 * time.Millisecond) // polling interval
	}
}

func within(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
	t.Cleanup(cancel)
	return ctx
}

func TestNodesLearnOneAnothersAddresses(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 3)
	for _, s := range nodes {
		members := s.Members()
		if len(members) != 3 {
			t.Fatalf("%d members, want 3", len(members))
		}
		for _, other := range nodes {
			want := p2p.Member{ID: other.cfg.Self, Alive: true, Addrs: p2p.Addrs{
				P2P: "127.0.0.1:1", HTTP: "127.0.0.1:2", Gossip: other.GossipAddr(),
			}}
			if got, ok := s.Member(other.cfg.Self); !ok || got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		}
	}
}

func TestCrashAndReturnAtNewAddressAreDetected(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 3)
	updates, stop := nodes[0].Updates()
	defer stop()
	crashed := nodes[2]
	id := crashed.cfg.Self
	began := time.Now()
	if err := crashed.Close(); err != nil {
		t.Fatal(err)
	}
	for nodes[0].Alive(id) {
		select {
		case <-updates:
		case <-time.After(waitTimeout):
			t.Fatal("the crash was not announced")
		}
	}
	t.Logf("crash noticed after %v", time.Since(began))
	if m, ok := nodes[0].Member(id); !ok || m.Addrs.Gossip != crashed.GossipAddr() {
		t.Errorf("the dead member is not kept: %+v", m)
	}
	began = time.Now()
	returned := start(t, func(c *Config) {
		c.Self, c.Key, c.Join = id, crashed.cfg.Key, []string{nodes[1].GossipAddr()}
	})
	eventually(t, "the return is noticed", func() bool {
		m, _ := nodes[0].Member(id)
		return m.Alive && m.Addrs.Gossip == returned.GossipAddr()
	})
	t.Logf("return noticed after %v", time.Since(began))
}

func TestAMemberThatMissesProbesIsAliveWhileItAnswersRequests(t *testing.T) {
	t.Parallel()
	var silent atomic.Bool
	busy := start(t, nil)
	watcher := start(t, func(c *Config) {
		joining(busy)(c)
		c.Answered = func(p2p.NodeID) (at time.Time) {
			if !silent.Load() {
				at = time.Now()
			}
			return at
		}
	})
	eventually(t, "they meet", func() bool { return allAlive([]*Swim{busy, watcher}) })
	if err := busy.Close(); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the probes have failed", func() bool { return watcher.list.NumMembers() == 1 })
	if !watcher.Alive(busy.cfg.Self) {
		t.Error("a member that answers counts as dead")
	}
	silent.Store(true)
	eventually(t, "its silence is noticed", func() bool { return !watcher.Alive(busy.cfg.Self) })
}

func TestLeavingNodeIsSeenAsNotAlive(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 3)
	if err := nodes[2].Leave(within(t)); err != nil {
		t.Fatal(err)
	}
	for _, s := range nodes[:2] {
		eventually(t, "the leave is noticed", func() bool { return !s.Alive(nodes[2].cfg.Self) })
	}
}

func TestClusterRejoinsAfterNetworkSplit(t *testing.T) {
	t.Parallel()
	nodes := cluster(t, 4)
	half := map[p2p.NodeID]int{}
	for i, s := range nodes {
		half[s.cfg.Self] = i / 2
	}
	for i, s := range nodes {
		s.Block(func(id p2p.NodeID) bool { return half[id] != i/2 })
	}
	for i, s := range nodes {
		for _, other := range nodes {
			if half[other.cfg.Self] != i/2 {
				eventually(t, "the cut is noticed", func() bool { return !s.Alive(other.cfg.Self) })
			} else if !s.Alive(other.cfg.Self) {
				t.Error("a node of the same half is held for dead")
			}
		}
	}
	began := time.Now()
	for _, s := range nodes {
		s.Block(nil)
	}
	eventually(t, "the halves meet again", func() bool { return allAlive(nodes) })
	t.Logf("healed after %v", time.Since(began))
}

func TestAnotherSecretCannotJoin(t *testing.T) {
	t.Parallel()
	member := start(t, nil)
	stranger := start(t, func(c *Config) { c.Secrets = [][32]byte{{2}} })
	if _, err := stranger.list.Join([]string{member.GossipAddr()}); err == nil {
		t.Error("a stranger joined")
	}
	if _, err := member.list.Join([]string{stranger.GossipAddr()}); err == nil {
		t.Error("a stranger was joined")
	}
	if n := len(member.Members()); n != 1 {
		t.Errorf("%d members, want 1", n)
	}
}

func TestRestartedNodeRejoinsViaRememberedAddresses(t *testing.T) {
	t.Parallel()
	first := start(t, nil)
	var mu sync.Mutex
	var saved []string
	second := start(t, func(c *Config) {
		c.Join = []string{first.GossipAddr()}
		c.Save = func(addrs []string) {
			mu.Lock()
			defer mu.Unlock()
			saved = addrs
		}
	})
	remembered := func() []string {
		mu.Lock()
		defer mu.Unlock()
		return saved
	}
	eventually(t, "the address is saved", func() bool {
		return len(remembered()) == 1 && remembered()[0] == first.GossipAddr()
	})
	_ = second.Close()
	again := start(t, func(c *Config) {
		c.Self, c.Key, c.Remembered = second.cfg.Self, second.cfg.Key, remembered()
	})
	eventually(t, "the cluster is found", func() bool { return again.Alive(first.cfg.Self) })
}

func TestPreferredPortInUseFallsBackToAnother(t *testing.T) {
	t.Parallel()
	first := start(t, nil)
	port := netip.MustParseAddrPort(first.GossipAddr()).Port()
	second := start(t, func(c *Config) { c.Port, c.Join = port, []string{first.GossipAddr()} })
	eventually(t, "they meet", func() bool { return allAlive([]*Swim{first, second}) })
}

func TestJoinRetriesUntilPeerStarts(t *testing.T) {
	t.Parallel()
	late := start(t, nil)
	addr := late.GossipAddr()
	if err := late.Close(); err != nil {
		t.Fatal(err)
	}
	early := start(t, func(c *Config) { c.Join = []string{addr} })
	other := start(t, func(c *Config) { c.Listen = addr })
	eventually(t, "they meet", func() bool { return early.Alive(other.cfg.Self) && other.Alive(early.cfg.Self) })
}

// counted returns the value of a counter.
func counted(c prometheus.Counter) float64 {
	var m dto.Metric
	if err := c.Write(&m); err != nil {
		panic(err)
	}
	return m.GetCounter().GetValue()
}

func TestSeedsAreTheNodesThatAnswerUnderWhateverName(t *testing.T) {
	t.Parallel()
	nodes, gone := cluster(t, 2), start(t, nil)
	_ = gone.Close()
	s := start(t, func(c *Config) {
		c.Join = []string{strings.Replace(nodes[0].GossipAddr(), "127.0.0.1", "localhost", 1), gone.GossipAddr()}
	})
	if got := s.Seeds(); !slices.Equal(got, []string{nodes[0].GossipAddr()}) {
		t.Errorf("the seeds are %v, want %s", got, nodes[0].GossipAddr())
	}
}
