package torture

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/people"
	"grapevine/testnet/internal/readers"
)

// audience runs package readers beside the load.
type audience struct {
	*readers.Community

	mu     sync.Mutex
	faults []people.Fault
}

// openAudience starts the apps. They chat until ctx ends, except while the load is paused.
func (r *run) openAudience(ctx context.Context) (stop func(), err error) {
	a := new(audience)
	a.Community, err = readers.Open(ctx, readers.Config{
		Seed: r.Seed, Transport: http.DefaultTransport, MayMiss: r.rig.mayMiss,
		LosesDisks: r.Nodes < fewest, // otherwise a write is on two, and a plan loses one at a time
		Nodes: func() (urls []string) {
			for _, n := range r.load.nodes.All() {
				urls = append(urls, n.Base())
			}
			return urls
		},
		Fail: func(rule, detail string) {
			a.mu.Lock()
			defer a.mu.Unlock()
			a.faults = append(a.faults, people.Fault{Kind: people.Unexpected, Thing: rule, Detail: detail})
		},
	})
	if err != nil {
		return nil, fmt.Errorf("torture: %w", err)
	}
	r.audience = a
	ctx, cancel := context.WithCancel(ctx)
	var chatting sync.WaitGroup
	chatting.Go(func() {
		for loadgen.Pause(ctx, time.Second) == nil {
			r.load.pause.RLock()
			a.Chat(ctx, 4, 50*time.Millisecond)
			r.load.pause.RUnlock()
		}
	})
	return func() {
		cancel()
		chatting.Wait()
		a.Close()
	}, nil
}

// judge returns the faults so far. The load must be paused.
func (a *audience) judge(ctx context.Context) []people.Fault {
	a.Judge(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.faults
}
