package replica

import (
	"fmt"

	"grapevine/store"
	"grapevine/store/ring"
)

// loadView installs the ring view of the last run, or founds the cluster.
func (s *Store) loadView() error {
	var encoded []byte
	err := s.engine.View(func(snapshot store.Snapshot) (err error) {
		encoded, _, err = snapshot.Get(metaKey(metaView))
		return err
	})
	if err != nil {
		return err
	}
	if encoded != nil {
		v, _, err := ring.ConsumeView(encoded)
		if err == nil {
			err = s.cfg.Cluster.Bind(v.Cluster().ID)
		}
		if err != nil {
			return fmt.Errorf("ring view: %w", err)
		}
		return s.install(v)
	}
	if s.cfg.Found == nil {
		return nil
	}
	return s.Found(*s.cfg.Found)
}

// install makes a durable view the current one. Calls do not overlap.
func (s *Store) install(v *ring.View) error {
	next := newPlacement(ring.New(v), s.cfg.Self)
	previous := s.placement.Load()
	if previous == nil {
		if err := s.loadPartitions(next); err != nil {
			return err
		}
	} else {
		s.forgetDisks(previous.ring.View(), v)
		s.resetNewCopies(previous, next)
	}
	s.placement.Store(next)
	s.noteTopologyChange()
	s.outbox.recheck()
	s.ringChanged.raise()
	if previous == nil {
		close(s.known)
	}
	s.antiEntropy.kicks.all()
	return nil
}

// resetNewCopies stops reads from partitions that this node did not store until now.
func (s *Store) resetNewCopies(previous, next *placement) {
	for i, p := range s.partitions {
		if next.hold[i] && !previous.hold[i] {
			p.fallBehind()
			p.assigned.Add(1)
		}
	}
}

// forgetDisks discards the recorded state of members that have left or have a new disk.
func (s *Store) forgetDisks(previous, next *ring.View) {
	for _, m := range next.Members() {
		old, known := previous.Member(m.Node)
		if m == old || m.State != ring.Gone && (!known || old.Replica == m.Replica && old.State != ring.Gone) {
			continue
		}
		for _, p := range s.partitions {
			p.forget(m.Node)
		}
	}
}
