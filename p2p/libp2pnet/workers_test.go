package libp2pnet

import (
	"context"
	"sync"
	"testing"

	"grapevine/p2p"
)

func TestHandlersReuseABoundedNumberOfGoroutines(t *testing.T) {
	const burst = maxIdleWorkers + 10
	hosts := newCluster().hosts(t, 2)
	idle := func() int {
		hosts[1].workers.mu.Lock()
		defer hosts[1].workers.mu.Unlock()
		return len(hosts[1].workers.idle)
	}
	hosts[1].Handle("count", func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return make([]byte, idle()), nil })
	for range 3 {
		if others, err := hosts[0].Call(within(t), hosts[1].Self(), "count", nil); err != nil || len(others) > 0 {
			t.Fatalf("%d workers were idle during a call: %v", len(others), err)
		}
		eventually(t, "the worker waits", func() bool { return idle() == 1 })
	}

	var arrived, calls sync.WaitGroup
	arrived.Add(burst)
	hosts[1].Handle("meet", func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		arrived.Done()
		arrived.Wait()
		return nil, nil
	})
	for range burst {
		calls.Go(func() {
			if _, err := hosts[0].Call(within(t), hosts[1].Self(), "meet", nil); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	eventually(t, "as many workers wait as may", func() bool { return idle() == maxIdleWorkers })
}
