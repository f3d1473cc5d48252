package join_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/join"
	"grapevine/p2p"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

type site struct{ *simcluster.Simulation }

func simulate(t *testing.T, nodes int, test func(site)) {
	t.Parallel()
	simcluster.Simulate(t, nodes, simcluster.LAN, func(s *simcluster.Simulation) { test(site{s}) })
}

func (s site) issue(at int) join.Token {
	t := testenv.Must(join.Parse(testenv.Must(s.As(simcluster.Operator, at).CreateJoinToken(s.T.Context(), client.NewJoinToken{TTLSeconds: 120})).Token))
	for i := range t.Addrs { // simulated nodes have none
		t.Addrs[i] = string(s.Nodes[(at+i)%len(s.Nodes)].Name)
	}
	return t
}

// dial connects to a node. wrap, if not nil, changes the node's end.
func (s site) dial(wrap func(net.Conn) net.Conn) join.Dial {
	return func(_ context.Context, _, addr string) (net.Conn, error) {
		n := s.Nodes[addr[len("node-")]-'a']
		if !n.Up {
			return nil, errors.New("refused")
		}
		near, far := net.Pipe()
		if wrap != nil {
			far = wrap(far)
		}
		go func() {
			defer far.Close()
			_, _ = io.CopyN(io.Discard, far, int64(len(join.Greeting)))
			n.JoinTokens().Serve(s.T.Context(), far)
		}()
		return near, nil
	}
}

// redeem returns "granted", or the error from asking one node.
func (s site) redeem(t join.Token, at int) string {
	t.Addrs = []string{string(s.Nodes[at].Name)}
	grant, err := join.Redeem(s.T.Context(), t, s.dial(nil))
	if err == nil && grant.Secret == (config.Secret{1}) {
		return "granted"
	}
	return fmt.Sprint(err)
}

func (s site) expect(t join.Token, at int, want string) {
	s.T.Helper()
	if got := s.redeem(t, at); !strings.Contains(got, want) {
		s.T.Errorf("node %d: %s, want %q", at, got, want)
	}
}

func TestOfManyMachinesWithOneTokenExactlyOneIsAdmitted(t *testing.T) {
	simulate(t, 5, func(s site) {
		token, results := s.issue(0), make([]string, 10)
		var all sync.WaitGroup
		for i := range results {
			all.Go(func() { results[i] = s.redeem(token, i%5) })
		}
		all.Wait()
		if got := strings.Join(results, "\n"); strings.Count(got, "granted") != 1 || strings.Count(got, "already been used") != 9 {
			s.T.Error(got)
		}
	})
}

func TestOnlyOneSideOfASplitAcceptsAToken(t *testing.T) {
	simulate(t, 4, func(s site) {
		token := s.issue(3)
		s.Net.Partition([]p2p.NodeID{"node-a", "node-b"}, []p2p.NodeID{"node-c", "node-d"})
		s.expect(token, 0, "too few nodes")
		s.expect(token, 2, "granted")
		s.Net.Heal()
		for range 30 {
			if time.Sleep(100 * time.Millisecond); s.redeem(token, 0) == "granted" {
				s.T.Fatal("it is accepted again while the split heals")
			}
		}
		s.expect(token, 0, "already been used")
	})
}

func TestATokenOutlivesItsIssuerAndWorksOnFullDisks(t *testing.T) {
	simulate(t, 5, func(s site) {
		for _, n := range s.Nodes {
			n.DB.FillToReserve(true)
		}
		token := s.issue(1)
		s.Crash(1)
		s.Succeeds(join.Redeem(s.T.Context(), token, s.dial(nil)))
	})
}

func TestATokenExpiresAndCannotBeAltered(t *testing.T) {
	simulate(t, 3, func(s site) {
		token := s.issue(0)
		s.Nodes[1].Ahead.Store(int64(-time.Hour))
		time.Sleep(122 * time.Second)
		s.expect(token, 1, "expired")
		token.Expires += 3600
		s.expect(token, 0, "has not issued it")
		text := s.issue(0).Encode()
		for i := range text {
			for _, typed := range []string{text[:i], text[:i] + string(text[i]^1) + text[i+1:]} {
				if _, err := join.Parse(typed); err == nil {
					s.T.Errorf("%s passes for %s", typed, text)
				}
			}
		}
		s.Succeeds(join.Parse(" " + text[:80] + "\r\n" + text[80:]))
	})
}

// losesReply drops what follows the server's part of the handshake.
type losesReply struct {
	net.Conn
	writes int
}

func (c *losesReply) Write(b []byte) (int, error) {
	if c.writes++; c.writes > 1 {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(b)
}

func TestALostReplyDoesNotCostTheToken(t *testing.T) {
	simulate(t, 3, func(s site) {
		token, first := s.issue(0), true
		s.Succeeds(join.Redeem(s.T.Context(), token, s.dial(func(c net.Conn) net.Conn {
			if first {
				first = false
				return &losesReply{Conn: c}
			}
			s.expect(token, 2, "already been used")
			return c
		})))
	})
}

func TestAnotherClusterWithTheSameSecretIsNotRecognized(t *testing.T) {
	simulate(t, 1, func(s site) {
		simcluster.Layout{Nodes: 1}.Open(s.T, simcluster.LAN, nil).RunTest(func(other *simcluster.Simulation) {
			site{other}.expect(s.issue(0), 0, "another cluster runs at its addresses")
		})
	})
}
