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
func (s *Store) checkPause() {
	now, last := int64(time.Since(s.started)), s.heartbeat.last.Load()
	switch gap := time.Duration(now - last); {
	case gap > longPause:
		s.heartbeat.resuming.Lock() // other reads wait here
		defer s.heartbeat.resuming.Unlock()
		if time.Duration(now-s.heartbeat.last.Load()) > longPause {
			s.resume(gap)
			s.heartbeat.last.Store(now)
		}
	case gap > heartbeatInterval: // on a busy node the timer may be late
		s.heartbeat.last.CompareAndSwap(last, now)
	}
}

// resume stops reads from all copies that other owners may have changed during a pause.
func (s *Store) resume(pause time.Duration) {
	s.heartbeat.resumed.Store(int64(time.Since(s.started) + resumeTime))
	place := s.placement.Load()
	if place == nil {
		return
	}
	stale := 0
	for i, p := range s.partitions {
		if place.hold[i] && len(place.sets[i].owners) > 0 {
			stale += one(p.ready())
			p.fallBehind()
		}
	}
	if stale > 0 {
		s.log.Warn("the process was paused; catching up before it serves again", "pause", pause.Round(time.Millisecond), "partitions", stale)
		s.kicks.all()
	}
}

// runHeartbeat keeps an idle node from looking paused. It also notices that the machine was suspended, for
// which the monotonic clock stops while the wall clock does not.
func (s *Store) runHeartbeat() {
	for last := time.Now(); sleep(s.ctx, hlc.UntilNext(time.Now(), heartbeatInterval)); {
		now := time.Now()
		if suspended := now.Round(0).Sub(last.Round(0)) - now.Sub(last); suspended > longPause {
			s.resume(suspended)
		}
		s.checkPause()
		s.heartbeat.last.Store(int64(now.Sub(s.started)))
		last = now
	}
}
