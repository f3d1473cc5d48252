package node_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/discovery/search/text"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/realnode"
	"grapevine/testnet/simcluster"
)

// slowIndex is a search index that takes a while to build, like a large one.
type slowIndex struct {
	text.Memory
	takes time.Duration
}

func (x *slowIndex) Empty() error {
	time.Sleep(x.takes)
	return x.Memory.Empty()
}

// setIndexDelay makes nodes that start from now on take this long to build their search index.
func setIndexDelay(s *simcluster.Simulation, d time.Duration) {
	s.Configure = func(_ *config.Config, deps *node.Deps) { deps.Index = &slowIndex{takes: d} }
}

// untilReady waits until a node reports ready, and returns how long that took.
func untilReady(s *simcluster.Simulation, i int) time.Duration {
	s.T.Helper()
	began := time.Now()
	for s.Do(i, nil, "GET", "/readyz", nil, nil) != http.StatusOK {
		if time.Since(began) > time.Minute {
			s.T.Fatalf("node %d never reports ready", i)
		}
		time.Sleep(20 * time.Millisecond) // between two probes
	}
	return time.Since(began)
}

// answersInFull checks the routes that query all partitions, and one that needs a job broker.
func answersInFull(s *simcluster.Simulation, i int, name string) {
	s.T.Helper()
	for _, path := range []string{"/v1/search?q=tea", "/v1/search?q=tea&type=users", "/v1/trends/tags", "/v1/timelines/public", "/v1/users"} {
		var got client.Gathered[any]
		s.Expect(http.StatusOK, i, nil, "GET", path, nil, &got)
		if got.Shards.Asked == 0 || got.Shards.Answered != got.Shards.Asked {
			s.T.Errorf("%s on node %d: %+v", path, i, got.Shards)
		}
	}
	who := s.SignUp(i, name)
	s.Expect(http.StatusCreated, i, who, "POST", "/v1/queues/q/jobs", map[string]int{"payload": 1}, nil)
	s.Expect(http.StatusOK, i, who, "POST", "/v1/queues/q/lease", map[string]int{}, nil)
}

func TestEveryRouteWorksOnANewNodeOnceItReportsReady(t *testing.T) {
	t.Parallel()
	for _, indexing := range []time.Duration{0, 15 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s := simcluster.Layout{Copies: 1}.Open(t, simcluster.LAN, nil)
			defer s.Close()
			setIndexDelay(s, indexing)
			if took := untilReady(s, s.Add()); took > indexing+200*time.Millisecond {
				t.Errorf("the first node took %s to be ready, with %s for its index", took, indexing)
			}
			answersInFull(s, 0, "ada")
			untilReady(s, s.Add())
			answersInFull(s, 1, "bob")
		})
	}
}

func TestARestartedNodeIsNotReadyUntilSearchWorks(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		setIndexDelay(s, 3*time.Second)
		for i := range s.Nodes {
			s.Crash(i)
		}
		for i := range slices.Backward(s.Nodes) {
			s.Start(i)
		}
		s.Converge()
		untilReady(s, 0) // it depends on the indexes of the others
		answersInFull(s, 0, "ada")
	})
}

func TestANodeDoesNotWaitForItsIndexWhileOtherOwnersAnswer(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		for i := range s.Nodes {
			untilReady(s, i)
		}
		setIndexDelay(s, 15*time.Second)
		s.Crash(1)
		s.Start(1)
		if took := untilReady(s, 1); took > 5*time.Second {
			t.Errorf("it took %s to be ready", took)
		}
		answersInFull(s, 1, "ada")
		s.Expect(http.StatusServiceUnavailable, 1, nil, "GET", "/readyz?for=restart", nil, nil)
		setIndexDelay(s, 0)
		s.Eventually("the next node may be restarted", func() error {
			if status := s.Do(1, nil, "GET", "/readyz?for=restart", nil, nil); status != http.StatusOK {
				return fmt.Errorf("status %d", status)
			}
			return nil
		})
	})
}

func TestAStartingNodeDoesNotWaitForTheIndexesOfNodesThatAreDown(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Crash(2)
		s.Crash(1)
		s.Start(1)
		if took := untilReady(s, 1); took > 2*time.Second {
			t.Errorf("it took %s to be ready", took)
		}
	})
}

func TestANodeWithoutDataIsNotReadyUntilItReachesAnother(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		for i := range s.Nodes {
			s.Crash(i)
		}
		s.Start(0)
		s.Converge()
		s.Expect(http.StatusServiceUnavailable, 0, nil, "GET", "/v1/search?q=tea", nil, nil)
		s.Expect(http.StatusServiceUnavailable, 0, nil, "GET", "/readyz", nil, nil)
		s.Start(1)
		s.Start(2)
		s.Converge()
		untilReady(s, 0)
		answersInFull(s, 0, "ada")
	})
}

func TestSearchWorksWhenTheReadyLineIsPrinted(t *testing.T) {
	t.Parallel()
	api := client.New(realnode.Start(t, config.Default(t.TempDir())).URL)
	defer api.Close()
	found, err := api.SearchPosts(t.Context(), social.Search{Query: "tea"}, client.PageRequest{})
	if err != nil || found.Shards.Answered != found.Shards.Asked {
		t.Errorf("search: %+v, %v", found.Shards, err)
	}
	if err := api.Ready(t.Context(), client.ReadyOptions{}); err != nil {
		t.Error(err)
	}
}

// eagerPeer is a transport on which a block arrives as soon as its handler is registered.
type eagerPeer struct {
	p2p.Transport
	block []byte
}

func (p eagerPeer) Handle(protocol string, h p2p.Handler) {
	if p.Transport.Handle(protocol, h); strings.Contains(protocol, "blocks/put") && !strings.Contains(protocol, "/7") {
		_, _ = h(context.Background(), "node-a", p.block) // the test looks for it on the disk
	}
}

func TestANodeTakesABlockThatArrivesBeforeItsStoreIsOpen(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 2, simcluster.LAN, func(s *simcluster.Simulation) {
		block := []byte("early")
		s.Crash(1)
		s.Configure = func(_ *config.Config, deps *node.Deps) { deps.Transport = eagerPeer{deps.Transport, block} }
		s.Start(1)
		if !s.Nodes[1].Blocks.Has(store.BlockIDOf(block)) {
			t.Error("the block was not stored")
		}
	})
}
