package node_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/search/text"
	"grapevine/services/social"
	"grapevine/store/memdb"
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
func (s *simulation) setIndexDelay(d time.Duration) {
	s.configure = func(_ *config.Config, deps *node.Deps) { deps.Index = &slowIndex{takes: d} }
}

// untilReady waits until a node reports ready, and returns how long that took.
func (s *simulation) untilReady(i int) time.Duration {
	s.t.Helper()
	began := time.Now()
	for s.do(i, nil, "GET", "/readyz", nil, nil) != http.StatusOK {
		if time.Since(began) > time.Minute {
			s.t.Fatalf("node %d never reports ready", i)
		}
		time.Sleep(20 * time.Millisecond) // between two probes
	}
	return time.Since(began)
}

// answersInFull checks the routes that query all partitions, and one that needs a job broker.
func (s *simulation) answersInFull(i int, name string) {
	s.t.Helper()
	for _, path := range []string{"/v1/search?q=tea", "/v1/search?q=tea&type=users", "/v1/trends/tags", "/v1/timelines/public", "/v1/users"} {
		var got client.Gathered[any]
		s.expect(http.StatusOK, i, nil, "GET", path, nil, &got)
		if got.Shards.Asked == 0 || got.Shards.Answered != got.Shards.Asked {
			s.t.Errorf("%s on node %d: %+v", path, i, got.Shards)
		}
	}
	who := s.signUp(i, name)
	s.expect(http.StatusCreated, i, who, "POST", "/v1/queues/q/jobs", map[string]int{"payload": 1}, nil)
	s.expect(http.StatusOK, i, who, "POST", "/v1/queues/q/lease", map[string]int{}, nil)
}

// add starts one more node.
func (s *simulation) add() int {
	i := len(s.nodes)
	s.nodes = append(s.nodes, &simulated{id: p2p.NodeID("node-" + string(rune('a'+i))), db: memdb.New()})
	s.start(i)
	return i
}

func TestEveryRouteWorksOnANewNodeOnceItReportsReady(t *testing.T) {
	t.Parallel()
	for _, indexing := range []time.Duration{0, 15 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			s := layout{copies: 1}.open(t, lan, nil)
			defer s.close()
			s.setIndexDelay(indexing)
			if took := s.untilReady(s.add()); took > indexing+200*time.Millisecond {
				t.Errorf("the first node took %s to be ready, with %s for its index", took, indexing)
			}
			s.answersInFull(0, "ada")
			s.untilReady(s.add())
			s.answersInFull(1, "bob")
		})
	}
}

func TestARestartedNodeIsNotReadyUntilSearchWorks(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
		s.setIndexDelay(3 * time.Second)
		for i := range s.nodes {
			s.crash(i)
		}
		for i := range slices.Backward(s.nodes) {
			s.start(i)
		}
		s.converge()
		s.untilReady(0) // it depends on the indexes of the others
		s.answersInFull(0, "ada")
	})
}

func TestANodeDoesNotWaitForItsIndexWhileOtherOwnersAnswer(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		for i := range s.nodes {
			s.untilReady(i)
		}
		s.setIndexDelay(15 * time.Second)
		s.crash(1)
		s.start(1)
		if took := s.untilReady(1); took > 5*time.Second {
			t.Errorf("it took %s to be ready", took)
		}
		s.answersInFull(1, "ada")
		s.expect(http.StatusServiceUnavailable, 1, nil, "GET", "/readyz?for=restart", nil, nil)
		s.setIndexDelay(0)
		s.eventually("the next node may be restarted", func() error {
			if status := s.do(1, nil, "GET", "/readyz?for=restart", nil, nil); status != http.StatusOK {
				return fmt.Errorf("status %d", status)
			}
			return nil
		})
	})
}

func TestAStartingNodeDoesNotWaitForTheIndexesOfNodesThatAreDown(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
		s.crash(2)
		s.crash(1)
		s.start(1)
		if took := s.untilReady(1); took > 2*time.Second {
			t.Errorf("it took %s to be ready", took)
		}
	})
}

func TestANodeWithoutDataIsNotReadyUntilItReachesAnother(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
		for i := range s.nodes {
			s.crash(i)
		}
		s.start(0)
		s.converge()
		s.expect(http.StatusServiceUnavailable, 0, nil, "GET", "/v1/search?q=tea", nil, nil)
		s.expect(http.StatusServiceUnavailable, 0, nil, "GET", "/readyz", nil, nil)
		s.start(1)
		s.start(2)
		s.converge()
		s.untilReady(0)
		s.answersInFull(0, "ada")
	})
}

func TestSearchWorksWhenTheReadyLineIsPrinted(t *testing.T) {
	t.Parallel()
	api := client.New(machine(t, config.Default(t.TempDir())).URL)
	defer api.Close()
	found, err := api.SearchPosts(t.Context(), social.Search{Query: "tea"}, client.PageRequest{})
	if err != nil || found.Shards.Answered != found.Shards.Asked {
		t.Errorf("search: %+v, %v", found.Shards, err)
	}
	if err := api.Ready(t.Context()); err != nil {
		t.Error(err)
	}
}
