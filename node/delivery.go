package node

import (
	"context"
	"net/netip"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/front/mastodon"
	"grapevine/node/outbound"
	"grapevine/services/accounts/users"
	"grapevine/services/feeds/push"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/webhooks"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/store"
)

// permitted returns the filter for addresses that the node may contact at a user's request.
func (n *Node) permitted() func(netip.Addr) bool {
	if n.cfg.WebhookAllowPrivate {
		return func(netip.Addr) bool { return true }
	}
	return outbound.Public
}

// startDelivery starts to send webhooks, push messages, mail and activities, and to fetch previews, and returns the
// services that manage the first two. It needs n.jobs and n.mail.
func (n *Node) startDelivery(metrics prometheus.Registerer, broker *jobs.Broker, accounts *users.Service, events content, previews delivery.Kind) (*webhooks.Service, *push.Service) {
	permitted, poster := n.permitted(), n.deps.Webhooks
	if poster == nil {
		overHTTP := outbound.NewPoster(permitted)
		n.parts.add("outbound connections", overHTTP.Close)
		poster = overHTTP
	}
	hooks := webhooks.New(webhooks.Config{
		Rows: n.store, Content: events, Secrets: n.secrets, Permitted: permitted, Now: n.deps.Now,
	})
	pushes := push.New(push.Config{
		Rows: n.store, Users: n.foreign.Accepting(accounts), Inbox: events.inbox, Secrets: n.secrets, Poster: poster, Now: n.deps.Now,
		ImportedKey: func() []byte { return n.foreign.Takeover(context.Background()).PushKey },
		Payload:     func(m push.Message) any { return mastodon.PushPayload(m, events.signer) },
		CheckURL:    func(field, url string) error { return webhooks.CheckURL(field, url, permitted) },
	})
	dispatcher := delivery.New(delivery.Config{
		Log: n.store, Rows: n.store, Index: n.store.ScanIndexHere, Partitions: n.partitions, Generation: n.store.Generation,
		Leads:       func(p store.Partition) bool { return n.store.Leads(p) && !n.store.Lags(p) },
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
		Now:         n.deps.Now, Logger: n.log, Metrics: metrics,
	}, append(n.federation.Kinds(),
		hooks.Kind(poster, n.log, metrics),
		// A few push services take most messages, so each may get more at once.
		n.jobs.Deliveries(broker, jobs.Sender{Name: "push", Queue: social.PushQueue, Limits: delivery.Limits{PerHost: 16}, To: pushes.To, Send: pushes.Send}),
		n.jobs.Deliveries(broker, jobs.Sender{Name: "mail", Queue: social.MailQueue, Send: n.mail.Work}),
		previews,
	)...)
	n.parts.add("outbound delivery", n.onceServing(dispatcher.Run))
	n.parts.add("refreshes of remote content", n.onceServing(n.federation.QueueRefreshes))
	n.periodic = append(n.periodic, n.federation.Sweep())
	return hooks, pushes
}
