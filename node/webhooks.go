package node

import (
	"context"
	"encoding/json"
	"net/netip"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/outbound"
	"grapevine/services/notify"
	"grapevine/services/platform/schema"
	"grapevine/services/posts"
	"grapevine/services/social"
	"grapevine/services/webhooks"
	"grapevine/store"
)

// permitted returns which addresses the node may turn to because users say so.
func (n *Node) permitted() func(netip.Addr) bool {
	if n.cfg.WebhookAllowPrivate {
		return func(netip.Addr) bool { return true }
	}
	return outbound.Public
}

// content implements webhooks.Content.
type content struct {
	*notify.Service
	posts *posts.Service
}

// Select implements webhooks.Content.
func (c content) Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]json.RawMessage, error) {
	return c.posts.Select(ctx, viewer, ids, f)
}

// Withdrawn implements webhooks.Content.
func (c content) Withdrawn(ctx context.Context, viewer social.Identity, gone []social.Post, f social.PostFilter) ([]bool, error) {
	return c.posts.Withdrawn(ctx, viewer, gone, f)
}

// startWebhooks starts the delivery to webhooks, and returns the service that manages
// them.
func (n *Node) startWebhooks(metrics prometheus.Registerer, content webhooks.Content) *webhooks.Service {
	permitted := n.permitted()
	sender := n.deps.Webhooks
	if sender == nil {
		poster := outbound.NewPoster(permitted)
		n.parts.add("the connections to webhooks", poster.Close)
		sender = poster
	}
	key := n.deps.Secret.Key("signatures of webhooks")
	worker := webhooks.NewWorker(webhooks.WorkerConfig{
		Log: n.store, Rows: n.store, Leads: n.store.Leads, Lags: n.store.Lags,
		Partitions:  n.partitions,
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
		Hooks: func(wanted []store.Partition, after string, limit int) ([]store.Entry, error) {
			return n.store.ScanIndexHere(store.IndexRange{Family: schema.FamilyWebhook, After: after, Limit: limit}, wanted)
		},
		Content: content, Sender: sender, Key: key,
		Now: n.deps.Now, Logger: n.log, Metrics: metrics,
	})
	n.parts.add("the delivery to webhooks", n.onceServing(worker.Run))
	return webhooks.New(webhooks.Config{Rows: n.store, Content: content, Key: key, Permitted: permitted, Now: n.deps.Now})
}
