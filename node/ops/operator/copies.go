package operator

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// ChangeRing implements httpapi.Cluster.
func (s *Service) ChangeRing(ctx context.Context, patch apitypes.RingPatch) (apitypes.Ring, error) {
	view := s.cfg.Store.RingView()
	if view == nil {
		return apitypes.Ring{}, store.ErrUnavailable
	}
	next := view.Clone()
	next.AnnounceCopies(patch.Copies)
	if full, _ := s.lacksRoom(ctx, view, next); full != "" && patch.Copies > view.Cluster().Copies {
		return apitypes.Ring{}, social.Errorf(social.Conflict,
			"node %s lacks the disk space for %d copies; enlarge its disk, or add a node", full.Short(), patch.Copies)
	}
	if err := s.cfg.Store.SetCopies(patch.Copies); err != nil {
		return apitypes.Ring{}, err
	}
	s.cfg.Log.Info("changing the number of copies at the operator's request", "copies", patch.Copies)
	return s.Ring(ctx), nil
}

// replaceCheck is the longest time between two checks of a member that is down.
const replaceCheck = 15 * time.Second

// ReplaceDown returns the task that has the other nodes make up the copies of each member that stays down for a time.
func (s *Service) ReplaceDown(after time.Duration) tasks.Task {
	downSince := map[p2p.NodeID]time.Time{}
	run := func(ctx context.Context) error {
		down := s.replaceable()
		maps.DeleteFunc(downSince, func(id p2p.NodeID, _ time.Time) bool { return !slices.Contains(down, id) })
		var noRoom []p2p.NodeID
		for _, id := range down {
			if downSince[id].IsZero() {
				downSince[id] = time.Now()
			}
			if time.Since(downSince[id]) < after {
				continue
			}
			if err := s.replace(ctx, id); errors.Is(err, store.ErrNoSpace) {
				noRoom = append(noRoom, id)
			} else if err == nil || errors.Is(err, replica.ErrAlive) { // a relay reaches it
				delete(downSince, id)
			}
		}
		s.notReplaced.Store(&noRoom)
		return nil // a node that is not replaced is still reported as down
	}
	return tasks.Task{
		Name: "replace_down_nodes", Scope: tasks.Node, Period: min(after/4, replaceCheck), Wake: s.cfg.Members.Updates,
		Run: tasks.Plain(run),
	}
}

// replaceable returns the owners that are down, if this node reaches more than half of all owners. Otherwise it may be
// on the smaller side of a split, and the time does not count.
func (s *Service) replaceable() (down []p2p.NodeID) {
	if s.isEdge() {
		return nil
	}
	owners, reached := 0, 0
	for _, m := range s.cfg.Store.RingView().Members() {
		if m.Weight == 0 || m.State != ring.Active && m.State != ring.Leaving {
			continue
		}
		if owners++; !s.isDown(m.Node) {
			reached++
		} else if m.Target().Weight > 0 {
			down = append(down, m.Node)
		}
	}
	if 2*reached <= owners {
		return nil
	}
	return down
}

var errNoSuccessor = errors.New("too few nodes would remain for all copies")

// replace announces that a member is to own nothing, if other nodes can take all its copies.
func (s *Service) replace(ctx context.Context, id p2p.NodeID) error {
	view := s.cfg.Store.RingView()
	next := view.Clone()
	m, _ := view.Member(id)
	next.Set(m.Announce(ring.Role{Zone: m.Zone}))
	settled := next.Settled()
	remaining := slices.DeleteFunc(settled.Members(), func(m ring.Member) bool {
		return m.State != ring.Active || m.Weight == 0
	})
	if len(remaining) < settled.Cluster().Copies {
		return errNoSuccessor
	}
	switch full, allAnswered := s.lacksRoom(ctx, view, next); {
	case full != "":
		return store.ErrNoSpace
	case !allAnswered:
		return store.ErrUnavailable
	}
	err := s.cfg.Store.Replace(id)
	if err == nil {
		s.cfg.Log.Warn("a node has stayed down; the other nodes make up its copies", "node", id.Short())
	}
	return err
}

// lacksRoom returns a running node that would need more than half of its available space for the pending changes of
// next, or "". The other half covers uneven partitions, and leaves room for new data.
func (s *Service) lacksRoom(ctx context.Context, view, next *ring.View) (full p2p.NodeID, allAnswered bool) {
	running := slices.DeleteFunc(s.Members(ctx), func(m apitypes.Member) bool { return !health.InRing(m) || !m.Alive })
	available := map[p2p.NodeID]float64{}
	var used, partitions float64
	for _, r := range s.reports(ctx, running, wantPublic, reportTimeout) {
		if r.Health == nil || r.Load == nil {
			continue
		}
		disk := r.Load.Disk
		available[p2p.NodeID(r.Member.ID)] = disk.FreeBytes - disk.ReserveBytes
		used += disk.UsedBytes + float64(r.BlockBytes)
		partitions += float64(r.Health.Partitions.Owned + r.Health.Partitions.ComingCaughtUp + r.Health.Kept.Moved)
	}
	mean := func(store.Partition) int64 { return int64(used / max(partitions, 1)) }
	for _, l := range ring.Loads(ring.Plan(view, next.Settled()), mean) {
		if free, isKnown := available[l.Node]; isKnown && l.Takes > 0 && 2*float64(l.TakesBytes) >= free {
			full = l.Node
		}
	}
	return full, len(available) == len(running)
}

// lacksSpaceFor reports whether a member would have been replaced if the other nodes had the disk space.
func (s *Service) lacksSpaceFor(id p2p.NodeID) bool {
	ids := s.notReplaced.Load()
	return ids != nil && slices.Contains(*ids, id)
}
