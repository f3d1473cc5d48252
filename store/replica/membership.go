package replica

import (
	"context"
	"fmt"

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
	ErrUpgrading     = membership.ErrUpgrading
	ErrUnknownMember = membership.ErrUnknownMember
)

// Found founds a cluster with this node as its only member. It fails if the node is in one.
func (s *Store) Found(cluster ring.Cluster) error { return s.membership.Found(cluster) }

// Active reports whether this node is an active member that has caught up, or an edge node
// that knows the ring.
func (s *Store) Active() bool { return s.membership.Active() }

// Leave starts to hand this node's data over to others, or returns ErrLastMember.
func (s *Store) Leave() error { return s.membership.Leave() }

// Stay cancels Leave, or returns ErrGone.
func (s *Store) Stay(ctx context.Context) error { return s.membership.Stay(ctx) }

// Left returns a channel that is closed when this node has left and the process may end.
func (s *Store) Left() <-chan struct{} { return s.membership.Left() }

// Forget removes a dead member from the ring, or returns ErrUnknownMember or ErrAlive.
func (s *Store) Forget(id p2p.NodeID) error { return s.membership.Forget(id) }

// Replace has others make up the copies of a dead member, or returns an error of Forget or ErrUpgrading.
func (s *Store) Replace(id p2p.NodeID) error { return s.membership.Replace(id) }

// SetCopies begins to change the number of copies, or returns ErrUpgrading.
func (s *Store) SetCopies(n int) error { return s.membership.SetCopies(n) }

// Drain makes the store refuse the reads and writes of peers while other members can serve them.
func (s *Store) Drain() { s.membership.Drain() }

// RingView returns a copy of this node's ring view, or nil before it has joined.
func (s *Store) RingView() *ring.View { return s.membership.View() }

// unlessDraining refuses requests that another owner can serve.
func unlessDraining[In, Out any](
	nw *network, h func(context.Context, p2p.NodeID, In) (Out, error),
) func(context.Context, p2p.NodeID, In) (Out, error) {
	return func(ctx context.Context, from p2p.NodeID, request In) (out Out, err error) {
		if nw.membership.Redirects() {
			return out, store.ErrEngineClosed
		}
		return h(ctx, from, request)
	}
}

func (s *Store) runMembership() {
	if !s.membership.LearnView() {
		return
	}
	caughtUp, stop := s.progress.subscribe()
	defer stop()
	changed, stopRing := s.ringChanged.subscribe()
	defer stopRing()
	s.membership.Run(caughtUp, changed)
}

// noticeRing starts an exchange of views if a peer's digest differs from this node's.
func (nw *network) noticeRing(peer p2p.NodeID, digest uint64) {
	if nw.membership.Notice(peer, digest) {
		nw.kicks.peer(peer)
	}
}

// memberHost implements membership.Node. The methods that query peers are in handover.go.
type memberHost struct{ *Store }

func (h memberHost) Alive(node p2p.NodeID) bool { return h.alive(node) }
func (h memberHost) CaughtUp() bool             { return h.allCaughtUp() }
func (h memberHost) FinishWrites() error        { return h.do(h.ctx, barrier(make(chan error, 1))) }

func (h memberHost) Install(v *ring.View) error { return h.installWith(v, store.Batch{}) }

// InstallFirst stores the founder's copies as complete, since nothing has been written yet.
func (h memberHost) InstallFirst(v *ring.View) error {
	var b store.Batch
	rec := newRecord()
	rec.complete = true
	for p := range 1 << v.Cluster().PartitionBits {
		b.Put(recordKey(store.Partition(p)), rec.encode())
	}
	return h.installWith(v, b)
}

// installWith commits a view together with a batch, and installs it.
func (s *Store) installWith(v *ring.View, b store.Batch) error {
	if err := s.cfg.Cluster.Bind(v.Cluster().ID); err != nil {
		return err
	}
	b.Essential = true
	b.Put(metaKey(metaView), v.Append(nil))
	if err := s.engine.Commit(s.ctx, &b); err != nil {
		return fmt.Errorf("ring view: %w", err)
	}
	return s.install(v)
}
