package node

import (
	"slices"

	"grapevine/node/apitypes"
	"grapevine/node/ops/operator"
	"grapevine/p2p/bulk"
	"grapevine/p2p/cluster"
	"grapevine/store/blocks"
)

// confineNetwork replaces the network in n.deps with one that reaches only the nodes of this node's cluster.
func (n *Node) confineNetwork() {
	n.unconfined = n.deps.Transport
	n.network = cluster.New(cluster.Config{
		Transport: n.unconfined, Broadcaster: n.deps.Broadcaster, Members: n.deps.Members, Seeds: n.deps.Seeds, Log: n.log,
	})
	if n.deps.Cluster != "" {
		_ = n.network.Bind(n.deps.Cluster) // as below
	} else if n.deps.Founding != nil && n.deps.Founding.Joins() != "" {
		_ = n.network.Bind(n.deps.Founding.Joins()) // it has no cluster and no topics yet, so this cannot fail
	}
	n.parts.add("the network of the cluster", n.network.Close)
	n.deps.Transport, n.deps.Broadcaster, n.deps.Members = n.network.Transport(), n.network.Broadcaster(), n.network.Members()
}

// paceTransfers makes blocks and backups yield to other messages. It follows startTracing, which hides the protocol of
// a traced call from the transport below.
func (n *Node) paceTransfers() {
	protocols := slices.Concat(blocks.BulkProtocols(), operator.BulkProtocols())
	n.deps.Transport = bulk.Wrap(n.deps.Transport, protocols...)
}

// whyClosed returns why the node does not serve the community, or "" if it does.
func (n *Node) whyClosed() string {
	const advice = "; try another node. The operator finds the fix with `grapevine status`"
	if doubt := n.deps.Founding.Doubt(); doubt != nil && doubt.Unready {
		return doubt.What + advice
	}
	if p := n.clock.Problem(); p != nil && p.Severity == apitypes.HealthFailing {
		return p.What + advice
	}
	return ""
}

// isRevoked reports whether the node knows that it is barred from its cluster.
func (n *Node) isRevoked() bool { return isClosed(n.deps.Revoked) }
