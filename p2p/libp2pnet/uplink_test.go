package libp2pnet

import (
	"sync"
	"testing"
	"time"
)

func TestAllPeersShareALimitedUplink(t *testing.T) {
	hosts := mesh(t, 3)
	hosts[0].LimitUplink(500_000)
	began := time.Now()
	var calls sync.WaitGroup
	for _, peer := range hosts[1:] {
		peer.Handle("echo", echo)
		calls.Go(func() {
			if _, err := hosts[0].Call(t.Context(), peer.Self(), "echo", make([]byte, 50_000)); err != nil {
				t.Error(err)
			}
		})
	}
	if calls.Wait(); time.Since(began) < 200*time.Millisecond {
		t.Errorf("100 kB took %v at 500 kB/s", time.Since(began))
	}
}
