package replica

import (
	"cmp"
	"fmt"

	"grapevine/store"
	"grapevine/store/ring"
)

// loadView installs the ring view of the last run, or founds the cluster.
func (rm *ringMember) loadView() error {
	var encoded []byte
	err := rm.engine.View(func(snapshot store.Snapshot) (err error) {
		encoded, _, err = snapshot.Get(metaKey(metaView))
		return cmp.Or(err, rm.histories.load(snapshot))
	})
	if err != nil {
		return err
	}
	if encoded != nil {
		v, _, err := ring.ConsumeView(encoded)
		if err == nil {
			err = rm.cfg.Cluster.Bind(v.Cluster().ID)
		}
		if err != nil {
			return fmt.Errorf("ring view: %w", err)
		}
		return rm.install(newPlacement(ring.New(v), rm.cfg.Self))
	}
	if rm.cfg.Found == nil {
		return nil
	}
	return rm.Found(*rm.cfg.Found)
}

// install makes the placement of a durable view the current one. Calls do not overlap.
func (rm *ringMember) install(next *placement) error {
	previous := rm.placement.Load()
	if previous == nil {
		if err := rm.applier.loadPartitions(next); err != nil {
			return err
		}
	} else {
		rm.forgetDisks(previous.ring.View(), next.ring.View())
		rm.resetNewCopies(previous, next)
	}
	rm.placement.Store(next)
	rm.net.noteTopologyChange()
	rm.replicator.outbox.recheck()
	rm.ringChanged.raise()
	if previous == nil {
		close(rm.known)
	}
	rm.antiEntropy.kicks.all()
	return nil
}

// resetNewCopies stops reads from partitions that this node did not store until now.
func (rm *ringMember) resetNewCopies(previous, next *placement) {
	for i, p := range rm.partitions {
		if next.hold[i] && !previous.hold[i] {
			p.fallBehind()
			p.assigned.Add(1)
		}
	}
}

// forgetDisks discards the recorded state of members that have left or have a new disk.
func (rm *ringMember) forgetDisks(previous, next *ring.View) {
	for _, m := range next.Members() {
		old, known := previous.Member(m.Node)
		if m == old || m.State != ring.Gone && (!known || old.Replica == m.Replica && old.State != ring.Gone) {
			continue
		}
		for _, p := range rm.partitions {
			p.forget(m.Node)
		}
	}
}
