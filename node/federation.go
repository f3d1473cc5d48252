package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/outbound"
	"grapevine/p2p"
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/federation"
	"grapevine/services/moderation"
	"grapevine/services/platform/delivery"
	"grapevine/store"
)

// makeRemote returns the lower half of federation, and the client for other servers. It needs n.policy.
func (n *Node) makeRemote(accounts *users.Service, relations *graph.Service) (*federation.Remote, delivery.Client) {
	client := n.deps.Servers
	if client == nil {
		overHTTP := outbound.NewClient(n.permitted(), n.cfg.WebhookAllowPrivate)
		n.parts.add("connections to other servers", overHTTP.Close)
		client = overHTTP
	}
	return federation.NewRemote(federation.RemoteConfig{
		Rows: n.store, Users: accounts, Graph: relations, Rules: n.policy, Foreign: n.foreign,
		Client: client, Secrets: n.secrets, Version: Version(), Steady: n.store.Steady,
		Cache: n.cache, Now: n.deps.Now, Log: n.log,
	}), client
}

// makeFederation creates n.federation. It needs n.media and n.emoji.
func (n *Node) makeFederation(
	metrics prometheus.Registerer, remote *federation.Remote, postService *posts.Service, moderators *moderation.Service,
) {
	n.federation = federation.New(remote, federation.Config{
		Posts: postService, Media: n.media, Moderation: moderators, Emoji: n.emoji.Current,
		AtLeader: n.attemptAtLeader, MaxInbox: n.cfg.MaxInFlight / 2, Metrics: metrics,
		Partitions: federation.Partitions{
			Count: n.partitions, Index: n.store.ScanIndexHere, Leads: func(p store.Partition) bool { return n.store.Leads(p) && !n.store.Lags(p) },
		},
	})
}

// protoActivity carries the job of an activity from the inbox to its account's leader.
const protoActivity = "federation/attempt"

// takeActivities must follow the start of all services that an activity can need.
func (n *Node) takeActivities() {
	n.deps.Transport.Handle(protoActivity, func(ctx context.Context, _ p2p.NodeID, job []byte) ([]byte, error) {
		return nil, n.federation.Attempt(ctx, job)
	})
}

func (n *Node) attemptAtLeader(ctx context.Context, slot store.Slot, job []byte) error {
	place := n.store.Ring()
	owners := place.Owners(place.PartitionOf(slot))
	if len(owners) == 0 {
		return store.ErrUnavailable
	}
	_, err := n.deps.Transport.Call(ctx, owners[0], protoActivity, job)
	return err
}
