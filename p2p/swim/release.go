package swim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"grapevine/p2p"
)

// A node works only with its own release and the adjacent ones. An older node still takes part in
// failure detection, so that every member soon learns when it starts and stops. But it never counts
// as alive, and its connections are refused.

const (
	release         = 8 // raise it with each release
	previousRelease = release - 1
)

// ErrClusterTooOld means that a starting node has met nodes from before the previous release.
var ErrClusterTooOld = errors.New("the cluster has nodes that are too old for this version")

// tooOld needs mu.
func (s *Swim) tooOld(d description) bool {
	return d.release < previousRelease || s.finalized && d.release < release
}

// RefusePrevious makes the previous release too old as well. It is for a cluster whose upgrade is finalized.
func (s *Swim) RefusePrevious() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finalized = true
	for _, m := range s.members {
		if m.Alive && s.tooOld(m.description) {
			m.Alive, m.Refused, m.accused = false, true, false
		}
	}
	s.changed()
}

// Refuses reports whether a node was last seen with a release that is too old.
func (s *Swim) Refuses(id p2p.NodeID) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	m := s.members[id]
	return m != nil && s.tooOld(m.description)
}

// checkReleases returns ErrClusterTooOld if a node that is too old is running, unless another node of
// this release is too. Then the cluster has been upgraded, and a node that was left behind must not
// keep its members from restarting.
func (s *Swim) checkReleases(ctx context.Context) error {
	if s.blockers() == nil {
		return nil
	}
	select { // the old node may only have been the first to answer
	case <-s.called:
	case <-ctx.Done():
	}
	if old := s.blockers(); old != nil {
		return fmt.Errorf("%w, at %s", ErrClusterTooOld, strings.Join(old, ", "))
	}
	return nil
}

// blockers returns the gossip addresses of the nodes for which checkReleases fails, or nil.
func (s *Swim) blockers() (addrs []string) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for id, m := range s.members {
		switch {
		case m.Refused:
			addrs = append(addrs, m.Addrs.Gossip)
		case m.Alive && m.release >= release && id != s.cfg.Self:
			return nil
		}
	}
	slices.Sort(addrs)
	return addrs
}
