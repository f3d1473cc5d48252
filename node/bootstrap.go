package node

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
)

// A new node without a secret generates one and creates a cluster. A node that was given a secret
// may belong to an existing cluster, and must never create a second one. It therefore waits first:
// a cluster that had a member at this address keeps contacting it. If a whole cluster starts at
// once, with the same --join on every node, exactly one node must bootstrap it: the one with the
// lowest address, once more than half of the list are waiting with the same list.

// protoBootstrapPeers asks a node without a cluster which nodes it expects to bootstrap one with.
// The request is empty, and the reply is a JSON list of gossip addresses. A node that is in a
// cluster returns an error.
const protoBootstrapPeers = "node/waits"

const (
	bootstrapRetry   = 200 * time.Millisecond
	bootstrapTimeout = 3 * time.Second // for a peer's reply, which may be far away and needs a connection first
	// bootstrapGrace is the number of initial attempts that are skipped, which takes 3 s or, on a
	// busy machine, longer. A cluster contacts the addresses of absent members every 2 s.
	bootstrapGrace = 15
)

// inCluster is the error code returned by a node that is already in a cluster.
const inCluster = "unavailable"

func (n *Node) answerBootstrapPeers(context.Context, p2p.NodeID, []byte) ([]byte, error) {
	if n.network.ID() != "" || n.deps.Founders == nil {
		return nil, &p2p.RemoteError{Code: inCluster, Message: "this node is in a cluster"}
	}
	if n.cfg.Edge {
		return json.Marshal([]string{})
	}
	return json.Marshal(n.deps.Founders())
}

// mayBootstrap reports whether this node may create a cluster if it finds none.
func (n *Node) mayBootstrap() bool { return n.deps.Founders != nil && !n.cfg.Edge && !n.deps.Rejoins }

// bootstrap creates the cluster if this node is the one to do so, unless it finds an existing one
// first.
func (n *Node) bootstrap(ctx context.Context) {
	poll := time.NewTicker(bootstrapRetry)
	defer poll.Stop()
	made := newCluster(n.cfg) // an attempt that fails may have bound the network to it
	for tries := 0; ; tries++ {
		select {
		case <-n.store.Serving():
			return
		case <-ctx.Done():
			return
		case <-poll.C:
		}
		if tries < bootstrapGrace || !n.shouldBootstrap(ctx) {
			continue
		}
		if err := n.store.Found(made); err != nil {
			n.log.Warn("cannot start a cluster", "error", err)
			continue
		}
		n.log.Info("found no existing cluster, so this node started a new one. To join an existing cluster instead, restart with an empty --data and --join", "cluster", made.ID)
		return
	}
}

func (n *Node) shouldBootstrap(ctx context.Context) bool {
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
		theirs, joined := n.bootstrapPeersOf(ctx, m.ID)
		if joined {
			return false // join that cluster instead
		}
		if slices.Contains(founders, m.Addrs.Gossip) && slices.Equal(theirs, founders) {
			waiting++
		}
	}
	return 2*waiting > len(founders)
}

// bootstrapPeersOf returns the nodes with which a peer is waiting to bootstrap a cluster, and
// whether it is already in one, or may be because it does not answer in time.
func (n *Node) bootstrapPeersOf(ctx context.Context, peer p2p.NodeID) (founders []string, joined bool) {
	ctx, cancel := context.WithTimeout(ctx, bootstrapTimeout)
	defer cancel()
	reply, err := n.unconfined.Call(ctx, peer, protoBootstrapPeers, nil)
	var refused *p2p.RemoteError
	if err != nil || json.Unmarshal(reply, &founders) != nil {
		return nil, errors.As(err, &refused) && refused.Code == inCluster || ctx.Err() != nil
	}
	return founders, false
}
