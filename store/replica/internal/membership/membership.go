// Package membership manages the members of the ring. A Manager merges and distributes ring views
// (view.go), announces changes (join.go, leave.go), and completes them (change.go).
//
// It does not access rows. It asks the store, through Node, whether the data is in place for a
// change. "Changes of the ring" in store/replica/DESIGN.md describes the rules.
package membership

import (
	"context"
	"log/slog"
	"sync/atomic"

	"golang.org/x/time/rate"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// Node is the part of the local store that a Manager uses.
type Node interface {
	// Ring returns the placement of the installed view, or nil if there is none.
	Ring() *ring.Ring
	// Install makes a view durable and then current. Calls do not overlap.
	Install(*ring.View) error
	// InstallFirst is like Install, for the view with which this node founds a cluster.
	InstallFirst(*ring.View) error
	// Replica returns the current incarnation of this node's disk.
	Replica() causal.Replica
	// Alive reports whether a node can be reached.
	Alive(p2p.NodeID) bool
	// CaughtUp reports whether this node has caught up with every partition that it stores and that is not lost.
	CaughtUp() bool
	// PeerIsPrepared asks a peer whether it has caught up with some partitions and, if it is a future owner of one,
	// whether its Manager IsPrepared.
	PeerIsPrepared(p2p.NodeID, []store.Partition) bool
	// FinishWrites waits until the writes that are queued on this node are committed.
	FinishWrites() error
	// HandedOver asks all owners whether they have everything that is stored here.
	HandedOver() bool
}

// Attachments is per-partition data stored outside the rows. Ready and HandedOver start the necessary
// work, and are called again until they return true.
type Attachments interface {
	// Ready reports whether a node that has caught up with its rows can count as an owner.
	Ready(now *ring.Ring) bool
	// HandedOver reports whether the owners in next, a placement without this node, have everything
	// that is stored here. If final is set, next is already in effect.
	HandedOver(next *ring.Ring, final bool) bool
	// Stay stops the work that HandedOver has started.
	Stay()
}

// Cluster confines a node's network to one cluster.
type Cluster interface {
	// Find selects the cluster that a new node is to join. It fails while there is none.
	Find(context.Context) error
	// Bind selects a cluster by its ID. It fails if another one was selected.
	Bind(id string) error
}

// AnyCluster implements Cluster for a network that has only one.
type AnyCluster struct{}

// Find implements Cluster.
func (AnyCluster) Find(context.Context) error { return nil }

// Bind implements Cluster.
func (AnyCluster) Bind(string) error { return nil }

// Config configures a Manager. All fields are required, except those of the node's ring entry.
type Config struct {
	Self        p2p.NodeID
	Node        Node
	Cluster     Cluster
	Attachments Attachments
	Transport   p2p.Transport
	Broadcaster p2p.Broadcaster
	Members     p2p.Members
	// Malformed is called for a view that cannot be decoded, and returns the error for the reply.
	Malformed func(from p2p.NodeID, err error) error
	Log       *slog.Logger

	Weight     uint32
	AutoWeight func(current uint32) uint32 // replaces Weight, if it is set
	Zone       string
	Edge       bool // the node learns the view but does not join
}

// Manager maintains a node's ring view and its own entry in it. It is safe for concurrent use.
type Manager struct {
	cfg   Config
	node  Node
	ctx   context.Context
	topic p2p.Topic

	advancing chan struct{} // held while Stay or advance decides on this node's state
	planned   plans         // guarded by advancing

	adopting chan struct{} // serializes changes of the view; sending acquires it
	installs *rate.Limiter
	waiting  waitingViews
	diverged peerSet
	leaving  leaving
	draining atomic.Bool
}

// Open returns a Manager that listens for views until Close. Its work ends with ctx. The caller
// registers Handle for Protocol, and calls LearnView and then Run.
func Open(ctx context.Context, cfg Config) (_ *Manager, err error) {
	mg := &Manager{cfg: cfg, node: cfg.Node, ctx: ctx, advancing: make(chan struct{}, 1), adopting: make(chan struct{}, 1), leaving: leaving{left: make(chan struct{})}}
	mg.installs = rate.NewLimiter(installRate, installBurst)
	if mg.topic, err = cfg.Broadcaster.Join(topic, mg.receive); err != nil {
		return nil, err
	}
	return mg, nil
}

// Close stops listening for views.
func (mg *Manager) Close() error { return mg.topic.Close() }
