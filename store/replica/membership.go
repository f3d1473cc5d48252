package replica

import (
	"context"
	"fmt"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/membership"
	"grapevine/store/ring"
)

// Errors of the methods that change the ring.
var (
	ErrLastMember    = membership.ErrLastMember
	ErrGone          = membership.ErrGone
	ErrAlive         = membership.ErrAlive
	ErrUnknownMember = membership.ErrUnknownMember
)

// ringMember is this node as a member of the ring. Its manager decides on the views; it installs them in the other
// parts, and tells the manager how far the data has moved.
type ringMember struct {
	*base
	copies      *localCopies
	net         *network
	replicator  *replicator
	applier     *applier
	antiEntropy *antiEntropy

	manager *membership.Manager
}

// openManager opens the manager, which may install a view at once.
func (rm *ringMember) openManager() (err error) {
	cfg := &rm.cfg
	rm.manager, err = membership.Open(rm.ctx, membership.Config{
		Self: cfg.Self, Node: memberHost{rm}, Cluster: cfg.Cluster, Attachments: cfg.Attachments,
		Weight: cfg.Weight, AutoWeight: cfg.AutoWeight, Zone: cfg.Zone, Edge: cfg.Edge,
		Transport: rm.net.links, Broadcaster: cfg.Broadcaster, Members: cfg.Members,
		Malformed: rm.net.malformed, Log: cfg.Log,
	})
	return err
}

// Found founds a cluster with this node as its only member. It fails if the node is in one.
func (rm *ringMember) Found(cluster ring.Cluster) error { return rm.manager.Found(cluster) }

// Active reports whether this node is an active member that has caught up, or an edge node
// that knows the ring.
func (rm *ringMember) Active() bool { return rm.manager.Active() }

// Leave starts to hand this node's data over to others, or returns ErrLastMember.
func (rm *ringMember) Leave() error { return rm.manager.Leave() }

// Stay cancels Leave, or returns ErrGone.
func (rm *ringMember) Stay(ctx context.Context) error { return rm.manager.Stay(ctx) }

// Left returns a channel that is closed when this node has left and the process may end.
func (rm *ringMember) Left() <-chan struct{} { return rm.manager.Left() }

// Forget removes a dead member from the ring, or returns ErrUnknownMember or ErrAlive.
func (rm *ringMember) Forget(id p2p.NodeID) error { return rm.manager.Forget(id) }

// Replace has others make up the copies of a dead member, or returns an error of Forget.
func (rm *ringMember) Replace(id p2p.NodeID) error { return rm.manager.Replace(id) }

// SetCopies begins to change the number of copies.
func (rm *ringMember) SetCopies(n int) error { return rm.manager.SetCopies(n) }

// Drain makes the store refuse the reads and writes of peers while other members can serve them.
func (rm *ringMember) Drain() { rm.manager.Drain() }

// RingView returns a copy of this node's ring view, or nil before it has joined.
func (rm *ringMember) RingView() *ring.View { return rm.manager.View() }

func (rm *ringMember) runMembership() {
	if !rm.manager.LearnView() {
		return
	}
	caughtUp, stop := rm.antiEntropy.progress.subscribe()
	defer stop()
	changed, stopRing := rm.ringChanged.subscribe()
	defer stopRing()
	rm.manager.Run(caughtUp, changed)
}

// memberHost implements membership.Node. The methods that query peers are in handover.go.
type memberHost struct{ *ringMember }

func (h memberHost) Alive(node p2p.NodeID) bool { return h.net.alive(node) }
func (h memberHost) Replica() causal.Replica    { return h.applier.Replica() }
func (h memberHost) CaughtUp() bool             { return h.copies.allCaughtUp() }
func (h memberHost) FinishWrites() error        { return h.applier.do(h.ctx, barrier(make(chan error, 1))) }

func (h memberHost) Install(v *ring.View) error { return h.installWith(v, store.Batch{}, false) }

// InstallFirst stores the founder's copies as complete, since nothing has been written yet.
func (h memberHost) InstallFirst(v *ring.View) error {
	var b store.Batch
	rec := newRecord()
	rec.complete = true
	for p := range 1 << v.Cluster().PartitionBits {
		b.Put(recordKey(store.Partition(p)), rec.encode())
	}
	return h.installWith(v, b, true)
}

// installWith commits a view together with a batch, and installs it.
func (rm *ringMember) installWith(v *ring.View, b store.Batch, isFounder bool) error {
	if err := rm.cfg.Cluster.Bind(v.Cluster().ID); err != nil {
		return err
	}
	next := newPlacement(ring.New(v), rm.cfg.Self)
	defer rm.histories.lock()()
	var changed map[store.Partition]history
	if !isFounder {
		changed = rm.histories.after(rm.placement.Load(), next, rm.cfg.IsRestarted)
	}
	b.Put(metaKey(metaView), v.Append(nil))
	if err := rm.histories.commit(rm.ctx, rm.engine, changed, b); err != nil {
		return fmt.Errorf("ring view: %w", err)
	}
	return rm.install(next)
}
