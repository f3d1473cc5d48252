package main

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"grapevine/crdt/hlc"
)

const (
	// idleGCPercent is GOGC for an idle node. It is half of Go's default, because nodes often share a
	// machine with an app.
	idleGCPercent = 50
	// A busy node allocates as much as its live heap between collections, and at least busyGarbage.
	busyGarbage = 96 << 20
	// A node is idle after idleSeconds consecutive seconds with fewer than busyObjects allocations
	// each.
	busyObjects, idleSeconds = 20_000, 20
)

// paceGC adjusts GOGC until ctx ends. It lets a small heap grow while the node is busy, where Go's
// default would collect it many times a second, and returns that memory once the node is idle.
func paceGC(ctx context.Context) {
	heap := []metrics.Sample{{Name: "/gc/heap/allocs:objects"}, {Name: "/gc/heap/live:bytes"}}
	var objects uint64
	for idle := 0; ; idle++ {
		metrics.Read(heap)
		if heap[0].Value.Uint64()-objects >= busyObjects {
			idle = 0
		}
		objects = heap[0].Value.Uint64()
		if idle < idleSeconds {
			debug.SetGCPercent(max(100, int(100*busyGarbage/max(heap[1].Value.Uint64(), 16<<20))))
		} else if idle == idleSeconds {
			debug.SetGCPercent(idleGCPercent)
			debug.FreeOSMemory()
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(hlc.UntilNext(time.Now(), time.Second)): // wake together with other periodic loops
		}
	}
}
