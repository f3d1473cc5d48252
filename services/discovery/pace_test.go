package discovery_test

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/discovery/search/text"
	"grapevine/testnet/simcluster"
)

// slowIndex takes indexStep for each batch that adds documents, and notes the longest pause between two.
type slowIndex struct {
	text.Memory
	last         time.Time
	longestPause atomic.Int64
}

const indexStep = 10 * time.Millisecond

func (x *slowIndex) Apply(b text.Batch) error {
	if len(b.Put) > 0 {
		if !x.last.IsZero() {
			x.longestPause.Store(max(x.longestPause.Load(), int64(time.Since(x.last))))
		}
		time.Sleep(indexStep)
		x.last = time.Now()
	}
	return x.Memory.Apply(b)
}

func TestABuildOfTheSearchIndexYieldsToReadersOnlyIfAnotherNodeAnswersThem(t *testing.T) {
	t.Parallel()
	for nodes, want := range map[int]time.Duration{1: 0, 2: 2 * indexStep} {
		simcluster.Simulate(t, nodes, simcluster.LAN, func(s *simcluster.Simulation) {
			file := `{"type":"user","id":"1","username":"ada"}` + "\n"
			for i := range 500 {
				file += fmt.Sprintf(`{"type":"post","id":"%d","author":"1","text":"grapes"}`+"\n", i)
			}
			s.Send(0, simcluster.TheOperator(), "POST", "/v1/bulk", file)
			s.Converge()
			index := new(slowIndex)
			s.Configure = func(_ *config.Config, deps *node.Deps) { deps.Index = index }
			s.Crash(0)
			s.Start(0)
			for range 10 {
				s.Send(0, new(simcluster.Account), "GET", "/v1/users/@ada", "")
				time.Sleep(time.Second)
			}
			if paused := time.Duration(index.longestPause.Load()); paused != want {
				t.Errorf("%d nodes: it paused for %s, not %s", nodes, paused, want)
			}
		})
	}
}
