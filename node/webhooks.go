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

// content implements webhooks.Content: the bodies of webhooks have the JSON of /v1.
type content struct {
	inbox *notify.Service
	posts *posts.Service
}

// Notifications implements webhooks.Content.
func (c content) Notifications(ctx context.Context, who social.Identity, ids []string) ([]json.RawMessage, error) {
	return encodeEach(c.inbox.Notifications(ctx, who, ids))
}

// Messages implements webhooks.Content.
func (c content) Messages(ctx context.Context, who social.Identity, channel string, ids []string) ([]json.RawMessage, error) {
	return encodeEach(c.inbox.Messages(ctx, who, channel, ids))
}

// Public implements webhooks.Content.
func (c content) Public(ctx context.Context, user string, ids []string) ([]json.RawMessage, error) {
	return encodeEach(c.inbox.Public(ctx, user, ids))
}

// Select implements webhooks.Content.
func (c content) Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]json.RawMessage, error) {
	return encodeEach(c.posts.Select(ctx, viewer, ids, f))
}

// encodeEach returns the JSON of each item, and nil for a nil one.
func encodeEach[T any](items []*T, err error) ([]json.RawMessage, error) {
	all := make([]json.RawMessage, len(items))
	for i, item := range items {
		if item != nil && err == nil {
			all[i], err = social.JSON(item)
		}
	}
	return all, err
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
		n.parts.add("webhook connections", poster.Close)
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
	n.parts.add("webhook delivery", n.onceServing(worker.Run))
	return webhooks.New(webhooks.Config{Rows: n.store, Content: content, Key: key, Permitted: permitted, Now: n.deps.Now})
}
