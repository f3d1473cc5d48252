package replica

import (
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt/hlc"
)

const (
	// heartbeatInterval is a multiple of the failure detector's, so that an idle node wakes once for both.
	heartbeatInterval = 400 * time.Millisecond
	// longPause is about the shortest pause after which peers may have declared this node dead, and
	// acknowledged deletions without it.
	longPause = time.Second
)

// heartbeat records when the process was last seen to run.
type heartbeat struct {
	last     atomic.Int64 // relative to the start of the store
	resumed  atomic.Int64 // likewise, resumeTime after the last pause
	resuming sync.Mutex
}

// checkPause makes this node catch up before it serves again if the process was stopped for a while: by a
// signal, a debugger, swapping or the hypervisor. Every read calls it, because the requests that have queued
// up meanwhile run before any timer.
func (lc *localCopies) checkPause() {
	now, last := int64(time.Since(lc.started)), lc.heartbeat.last.Load()
	switch gap := time.Duration(now - last); {
	case gap > longPause:
		lc.heartbeat.resuming.Lock() // other reads wait here
		defer lc.heartbeat.resuming.Unlock()
		if time.Duration(now-lc.heartbeat.last.Load()) > longPause {
			lc.resume(gap)
			lc.heartbeat.last.Store(now)
		}
	case gap > heartbeatInterval: // on a busy node the timer may be late
		lc.heartbeat.last.CompareAndSwap(last, now)
	}
}

// resume stops reads from all copies that other owners may have changed during a pause.
func (lc *localCopies) resume(pause time.Duration) {
	lc.heartbeat.resumed.Store(int64(time.Since(lc.started) + resumeTime))
	place := lc.placement.Load()
	if place == nil {
		return
	}
	stale := 0
	for i, p := range lc.partitions {
		if place.hold[i] && len(place.sets[i].owners) > 0 {
			stale += one(p.ready())
			p.fallBehind()
		}
	}
	if stale > 0 {
		lc.log.Warn("the process was paused; catching up before it serves again",
			"pause", pause.Round(time.Millisecond), "partitions", stale)
		lc.kicks.all()
	}
}

// runHeartbeat keeps an idle node from looking paused. It also notices that the machine was suspended, for
// which the monotonic clock stops while the wall clock does not.
func (lc *localCopies) runHeartbeat() {
	for last := time.Now(); sleep(lc.ctx, hlc.UntilNext(time.Now(), heartbeatInterval)); {
		now := time.Now()
		if suspended := now.Round(0).Sub(last.Round(0)) - now.Sub(last); suspended > longPause {
			lc.resume(suspended)
		}
		lc.checkPause()
		lc.heartbeat.last.Store(int64(now.Sub(lc.started)))
		last = now
	}
}
