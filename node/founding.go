package node

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
)

// A new node without a secret makes one, and a cluster. One that was given a secret may
// belong to a cluster that exists already, of which it must never start a second one. It
// therefore waits first: a cluster that had a member at its address calls that address.
// If a whole cluster starts at once, each node with the same --join, exactly one of them
// has to start it: the node with the least address, once more than half of the list wait
// as it does.

// protoWaits asks a node that has no cluster which nodes it expects to start one with:
// nothing -> a list of gossip addresses in JSON. A node of a cluster refuses.
const protoWaits = "node/waits"

const (
	foundRetry = 200 * time.Millisecond
	foundWait  = time.Second // for the answer of a peer
	// foundGrace is the number of tries that pass first, 3 s or, on a busy machine, more:
	// a cluster calls the addresses of absent members every 2 s.
	foundGrace = 15
)

// inCluster is the code of the refusal.
const inCluster = "unavailable"

func (n *Node) answerWaits(context.Context, p2p.NodeID, []byte) ([]byte, error) {
	if n.store.View() != nil || n.deps.Founders == nil {
		return nil, &p2p.RemoteError{Code: inCluster, Message: "this node is in a cluster"}
	}
	if n.cfg.Edge {
		return json.Marshal([]string{})
	}
	return json.Marshal(n.deps.Founders())
}

// mayFound reports whether this node may start a cluster if it meets none.
func (n *Node) mayFound() bool { return n.deps.Founders != nil && !n.cfg.Edge && !n.deps.Rejoins }

// foundTogether starts the cluster if this node is the one to do it, unless it finds one
// first.
func (n *Node) foundTogether(ctx context.Context) {
	poll := time.NewTicker(foundRetry)
	defer poll.Stop()
	for tries := 0; ; tries++ {
		select {
		case <-n.store.Serving():
			return
		case <-ctx.Done():
			return
		case <-poll.C:
		}
		if tries < foundGrace || !n.isToFound(ctx) {
			continue
		}
		made := newCluster(n.cfg)
		if err := n.store.Found(made); err != nil {
			n.log.Warn("cannot start a cluster", "error", err)
			continue
		}
		n.log.Info("found no existing cluster, so this node started a new one. To join an existing cluster instead, restart with an empty --data and --join", "cluster", made.ID)
		return
	}
}

func (n *Node) isToFound(ctx context.Context) bool {
	founders := n.deps.Founders()
	members := n.deps.Members.Members()
	self := slices.IndexFunc(members, func(m p2p.Member) bool { return m.ID == n.ID() })
	if len(founders) == 0 || self < 0 || founders[0] != members[self].Addrs.Gossip {
		return false
	}
	waiting := 1
	for _, m := range members {
		if m.Refused {
			return false // it may be in a cluster
		}
		if m.ID == n.ID() || !m.Alive {
			continue
		}
		theirs, joined := n.waitsOf(ctx, m.ID)
		if joined {
			return false // that cluster is the one to join
		}
		if slices.Contains(founders, m.Addrs.Gossip) && slices.Equal(theirs, founders) {
			waiting++
		}
	}
	return 2*waiting > len(founders)
}

// waitsOf returns with which nodes a peer waits to start a cluster, and whether it is in
// one.
func (n *Node) waitsOf(ctx context.Context, peer p2p.NodeID) (founders []string, joined bool) {
	ctx, cancel := context.WithTimeout(ctx, foundWait)
	defer cancel()
	reply, err := n.deps.Transport.Call(ctx, peer, protoWaits, nil)
	var refused *p2p.RemoteError
	if err != nil || json.Unmarshal(reply, &founders) != nil {
		return nil, errors.As(err, &refused) && refused.Code == inCluster
	}
	return founders, false
}
