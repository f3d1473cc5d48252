package replica

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/watermark"
)

// splitState says whether unreachable members may have confirmed writes among themselves. For the watermarks, such a
// split lasts beyond their return, until runHealing has shown that those writes are listed.
type splitState struct {
	changed signal

	mu     sync.Mutex
	since  time.Time // the earliest time of an item that may be missing; zero if there is no split
	isOpen bool      // the members are still unreachable
	// isReal is false for a node that has just started, and may merely not have met the others yet.
	isReal bool
	// stopHealing ends the last call of healing, which then proves nothing.
	stopHealing context.CancelFunc
	hasHealed   bool // any split, since the start

	stored int64 // the value of metaSplit; only the applier uses it
}

// loadSplit continues a split that had not healed when this node stopped.
func (cs *changeStream) loadSplit(snapshot store.Snapshot) error {
	value, _, err := snapshot.Get(metaKey(metaSplit))
	if s := &cs.split; len(value) == 8 {
		s.stored = int64(binary.BigEndian.Uint64(value))
		s.since, s.isReal = time.UnixMicro(s.stored), true
		cs.watermarks.SetSplit(s.since)
	}
	return err
}

// putSplit stores a split with the first change that is made during it, and deletes it after its healing. Nodes that
// are only stopped one after another thus start without one.
func (eb *engineBatch) putSplit() {
	s, since := &eb.ap.stream.split, eb.ap.stream.splitForPeers()
	switch {
	case since == s.stored, since != 0 && len(eb.changes) == 0:
		return
	case since == 0:
		eb.out.Delete(metaKey(metaSplit))
	default:
		eb.out.Put(metaKey(metaSplit), binary.BigEndian.AppendUint64(nil, uint64(since)))
	}
	eb.then = append(eb.then, func() { s.stored = since })
}

// noteReachability begins a split, or its healing.
func (cs *changeStream) noteReachability() {
	lacksOwner := slices.ContainsFunc(cs.placement.Load().owners, func(o p2p.NodeID) bool { return !cs.net.alive(o) })
	s := &cs.split
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isOpen = lacksOwner && cs.net.mayMissConfirmed(); s.isOpen && s.since.IsZero() {
		s.since = cs.cfg.Now().Add(-watermark.Horizon)
	}
	if s.isOpen && s.stopHealing != nil {
		s.stopHealing()
	}
	if !s.isOpen && !cs.isSplitReal() {
		s.since = time.Time{}
	}
	cs.watermarks.SetSplit(s.since)
	s.changed.raise()
}

// isSplitReal reports whether there is a split, and this node has lost a peer or served a copy by now. Otherwise its
// copies catch up before they serve. The caller holds split.mu.
func (cs *changeStream) isSplitReal() bool {
	s := &cs.split
	s.isReal = !s.since.IsZero() &&
		(s.isReal || cs.net.peerLost.Load() > 0 || slices.ContainsFunc(cs.partitions, (*partition).ready))
	return s.isReal
}

// splitForPeers returns what adoptSplit takes.
func (cs *changeStream) splitForPeers() (sinceMicros int64) {
	cs.split.mu.Lock()
	defer cs.split.mu.Unlock()
	if !cs.isSplitReal() {
		return 0
	}
	return cs.split.since.UnixMicro()
}

// adoptSplit takes over a split that a peer had noticed before this node started.
func (cs *changeStream) adoptSplit(sinceMicros int64) {
	since := time.UnixMicro(sinceMicros)
	if sinceMicros == 0 || cs.cfg.Now().Sub(since.Add(watermark.Horizon)) < time.Since(cs.started) {
		return
	}
	s := &cs.split
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.hasHealed && (s.since.IsZero() || since.Before(s.since)) {
		s.since, s.isReal = since, true
		cs.watermarks.SetSplit(since)
		s.changed.raise()
	}
}

// healing ends the split, if its members are reachable and prove returns before they are lost again. It reports
// whether it has.
func (cs *changeStream) healing(prove func(context.Context)) bool {
	ctx, cancel := context.WithCancel(cs.ctx)
	defer cancel()
	s := &cs.split
	s.mu.Lock()
	isDue := !s.since.IsZero() && !s.isOpen
	s.stopHealing = cancel
	s.mu.Unlock()
	if !isDue {
		return false
	}
	prove(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if ctx.Err() == nil {
		s.since, s.isReal, s.hasHealed = time.Time{}, false, true
		cs.watermarks.SetSplit(s.since)
	}
	return s.since.IsZero()
}
