// Package cluster confines a node's traffic to its cluster. The secret cannot do that: a restored backup is
// another cluster with the same secret, and its nodes can meet those of the original.
//
// A Network wraps the three interfaces of p2p. Every protocol and topic gets the cluster's ID in its name, so
// a node of another cluster has no handler or subscription for it. Such a node is not listed as a member either.
// A node without a cluster can only ask others for theirs.
package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"grapevine/p2p"
)

// Config configures a Network. All fields but Seeds are required.
type Config struct {
	Transport   p2p.Transport // the caller closes it, and Members
	Broadcaster p2p.Broadcaster
	Members     p2p.Members
	// Seeds returns the gossip addresses of the nodes that answer at the addresses that this one was told to join.
	Seeds func() []string
	Log   *slog.Logger
}

// Network is a node's network within its cluster. It is safe for concurrent use.
type Network struct {
	cfg     Config
	id      atomic.Pointer[string] // of the cluster; nil until Bind
	started time.Time
	warning rate.Sometimes

	binding  sync.Mutex // guards the following
	handlers map[string]p2p.Handler
	topics   map[*topic]bool

	mu          sync.RWMutex // guards the following
	peers       map[p2p.NodeID]peer
	subscribers map[chan struct{}]bool

	wake   chan struct{}
	cancel context.CancelFunc
	done   sync.WaitGroup
}

// New returns a Network that is in no cluster yet.
func New(cfg Config) *Network {
	n := &Network{
		cfg: cfg, started: time.Now(), warning: rate.Sometimes{Interval: time.Minute}, wake: make(chan struct{}, 1),
		handlers: map[string]p2p.Handler{}, topics: map[*topic]bool{}, peers: map[p2p.NodeID]peer{}, subscribers: map[chan struct{}]bool{},
	}
	cfg.Transport.Handle(protoID, func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return []byte(n.ID()), nil })
	updates, stop := cfg.Members.Updates()
	n.readMembers()
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.done.Go(func() {
		defer stop()
		n.watch(ctx, updates)
	})
	return n
}

// Close stops watching the members. The underlying network stays open.
func (n *Network) Close() error {
	n.cancel()
	n.done.Wait()
	return nil
}

// ID returns the ID of this node's cluster, or "" if it has none yet.
func (n *Network) ID() string {
	if id := n.id.Load(); id != nil {
		return *id
	}
	return ""
}

// Bind puts the node into a cluster, and starts serving its protocols and topics there. It fails if the node
// is in another one.
func (n *Network) Bind(id string) error {
	n.binding.Lock()
	defer n.binding.Unlock()
	switch bound := n.ID(); {
	case bound == id:
		return nil
	case bound != "":
		return fmt.Errorf("this node is in the cluster %s, and cannot join %s", bound, id)
	}
	for protocol, h := range n.handlers {
		n.cfg.Transport.Handle(p2p.InCluster(protocol, id), h)
	}
	n.id.Store(&id)
	signal(n.wake)
	for t := range n.topics {
		if err := t.join(); err != nil {
			return err
		}
	}
	return nil
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
