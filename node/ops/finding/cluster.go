package finding

// What the reports of all nodes show together.
const (
	NodeDown              Code = "node_down"
	NodeSilent            Code = "node_silent"
	CutOff                Code = "cut_off"
	HalfUnreachable       Code = "half_unreachable"
	Split                 Code = "split"
	LinkBroken            Code = "link_broken"
	RingMismatch          Code = "ring_mismatch"
	ForeignNode           Code = "foreign_node"
	OwnCluster            Code = "own_cluster"
	NodeUnhealthy         Code = "node_unhealthy"
	CopiesMissing         Code = "copies_missing"
	PartitionsUnavailable Code = "partitions_unavailable"
	PartitionsLost        Code = "partitions_lost"
	NoStorage             Code = "no_storage"
)

const (
	linkAdvice = "check the network between their --p2p and --gossip addresses (TCP, and UDP for gossip), and " +
		"that --advertise is a host that the others can reach"
)

func clusterKinds() []Kind {
	return []Kind{{
		Code: NodeDown, Severity: degraded, Check: CheckStatus,
		Advice: "start it again with the same --data and secret or, if it is running, fix the network to it; it " +
			"then catches up automatically. If it will never return, run " +
			"`grapevine forget NODE --secret-file FILE`",
	}, {
		Code: NodeSilent, Severity: degraded, Check: CheckStatus,
		Advice: "check its log, and the network path to it",
	}, {
		Code: CutOff, Severity: failing, Check: CheckStatus,
		Advice: "check its network, and query another node; if the others are really down, start them",
	}, {
		Code: HalfUnreachable, Severity: failing, Check: CheckStatus,
		Advice: "check the network between the two halves, and query a node in the other half; if those nodes " +
			"are down, start them",
	}, {
		Code: Split, Severity: failing, Check: CheckStatus,
		Advice: linkAdvice,
	}, {
		Code: LinkBroken, Severity: degraded, Check: CheckStatus,
		Advice: linkAdvice,
	}, {
		Code: RingMismatch, Severity: degraded, Check: CheckStatus,
		Advice: "check again in a few seconds; if this persists, fix the network between the two sides",
	}, {
		Code: ForeignNode, Severity: degraded, Check: CheckStatus,
		Advice: "to move a node to this cluster, start it with --join HOST:PORT and an empty --data directory, " +
			"which discards its current data; to keep it separate, start it without --join and with its own " +
			"secret",
	}, {
		Code: OwnCluster, Severity: failing, Check: CheckStatus,
		Advice: "do not change the other nodes. Start the queried node with --join HOST:PORT and an empty --data " +
			"directory, which discards the writes that it accepted on its own",
	}, {
		Code: NodeUnhealthy, Severity: degraded, Check: CheckStatus,
		Advice: "check its log",
	}, {
		Code: CopiesMissing, Severity: degraded, Check: CheckStatus,
		Advice: "bring back the nodes that are down; nodes that are catching up only need time",
	}, {
		Code: PartitionsUnavailable, Severity: failing, Check: CheckStatus,
		Advice: "bring back the nodes that are down; until then that data cannot be read",
	}, {
		Code: PartitionsLost, Severity: failing, Check: CheckStatus,
		Advice: "start a node that had them on its old disk, even a forgotten one. If no such disk is left, run " +
			"`grapevine restore --lost BACKUP --secret-file FILE`, or go on without their data: " +
			"`grapevine repair --start-empty --secret-file FILE`",
	}, {
		Code: NoStorage, Severity: failing, Check: CheckStatus,
		Advice: "no node has a weight above 0; restart the nodes that should store data with a --weight",
	}}
}
