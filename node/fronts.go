package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/front/activitypub"
	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
	"grapevine/node/front/mastodon"
	"grapevine/node/front/pages"
	"grapevine/node/httpapi"
	"grapevine/services/accounts/access"
	"grapevine/services/integrations/changes"
	"grapevine/services/platform/schema"
)

// buildFronts makes the gateway, and the APIs and pages behind it.
func (n *Node) buildFronts(s integrationParts, b backupParts, d discoveryParts) error {
	gw, err := n.newGateway(s.accountParts)
	if err != nil {
		return err
	}
	site := pages.New(pages.Config{
		Gateway: gw, PublicURL: n.cfg.PublicURL, Rules: n.policy, Users: s.users, Graph: s.graph, Posts: s.posts,
		Timelines: s.timelines, Moderation: s.moderation, Emoji: s.emoji, Foreign: s.foreign,
	})
	builds := console.NewBuilds(console.Cluster{Self: n.ID(), Members: n.deps.Members, Get: gw.Get})
	n.parts.add("the web app of the previous release", until(func(ctx context.Context) { builds.Run(ctx, n.log) }))

	api := n.apiConfig(s, b, d)
	api.Gateway, api.Pages, api.Builds = gw, site, builds
	if n.cfg.UnsafeFaults {
		api.Faults = n.deps.Faults
	}
	v1, err := httpapi.New(api)
	if err != nil {
		return err
	}
	apps := n.newMastodonAPI(gw, s, d)
	n.handler = activitypub.New(gw, s.federation, s.takeover.IsEmpty).Before(site.Before(apps.Before(v1)))
	n.parts.add("forwarded requests", gw.AcceptForwarded(n.handler))
	return nil
}

func (n *Node) newGateway(a accountParts) (*gateway.Gateway, error) {
	return gateway.New(gateway.Config{
		Users: a.foreign.Accepting(a.users), IsOperatorToken: n.secrets.IsOperatorToken,
		MaxInFlight: n.cfg.MaxInFlight, TrustedProxies: n.cfg.Proxies(),
		Cluster: &gateway.Cluster{
			Transport: n.deps.Transport, Homes: a.homes, Draining: n.draining.Load, CacheFull: n.store.CacheFull,
			MayBeSplit: n.store.Watermarks().MayBeSplit,
			Now:        n.deps.Now, AwaitResumed: n.store.AwaitResumed,
			AccountOf: func(token string) string { return a.users.AccountOf(a.foreign.KnownToken(token)) },
			CatchUp: func(ctx context.Context, account string) error {
				return n.store.CatchUpAfterFailover(ctx, schema.User(account).Slot)
			},
		},
		Closed: n.whyClosed, Refuses: n.policy.RefusesClient, Revoked: n.isRevoked, NoteUse: n.store.NoteUse,
		Visitors: n.policy, Log: n.log, Tracer: n.tracer, Metrics: n.metrics,
	})
}

// apiConfig returns the services of /v1.
func (n *Node) apiConfig(s integrationParts, b backupParts, d discoveryParts) httpapi.Config {
	return httpapi.Config{
		// Accounts.
		Users: s.users, Security: s.users, Passkeys: s.users, SignOn: s.signOn, Apps: s.oauth, Graph: s.graph,
		Foreign: s.foreign,
		AccessList: access.Service{
			Issuers: n.policy.Issuers(), Now: n.deps.Now, Version: n.version,
			EnableAutoDelete: s.posts.EnableAutoDelete, EnableInvite: s.moderation.EnableInvite,
		},

		// Content.
		Posts: s.posts, Publishing: s.publishing, Previews: s.previews, Media: s.media, Signer: s.signer,
		Emoji: s.emoji, Announcements: s.announcements, Encoder: httpapi.NewPostEncoder(n.cache),

		// Feeds and discovery.
		Timelines: s.timelines, Notifications: s.inbox, Channels: s.inbox, Lists: s.lists, Filters: s.filters,
		Conversations: s.conversations, Live: s.streams, Search: d.search, Trends: d.trends, Insights: d.insights,

		// The community.
		Moderation: s.moderation, Federation: s.federation, AdminOverview: n.adminOverview(s.moderation, d.census),

		// Integrations.
		Changes: s.changes, Webhooks: s.webhooks, Jobs: n.jobs, Background: s.scheduler, AccessKeys: n.objects,
		Applications: &changes.Applications{Secrets: n.secrets, Rows: n.store, Now: n.deps.Now},
		Takeout:      s.archives, Restoring: s.restoring, Bulk: s.imports, Takeover: s.takeover,

		// Operations.
		Cluster: n.operator, Inspector: n.operator, LostFiles: n.operator, Backups: b.gatherer, BackupList: b.scheduled,
		Rotation: n.keeper, Upgrade: n.upgrade, ClusterSettings: n.settings, JoinTokens: n.joinTokens,
		SendsEmail:    func() bool { return n.settings.Current().SMTP != "" },
		SendTestEmail: func(ctx context.Context, to string) error { return n.sendTestEmail(ctx, s.mail, to) },
		Secrets:       n.secrets, Log: gateway.WithoutAddresses(n.log), Metrics: n.metrics,
		Process: append(prometheus.Gatherers{n.summaries}, n.deps.Process...),
	}
}

func (n *Node) newMastodonAPI(gw *gateway.Gateway, s integrationParts, d discoveryParts) *mastodon.Front {
	return mastodon.New(mastodon.Config{
		Gateway: gw, PublicURL: n.cfg.PublicURL, Version: Version(), Now: n.deps.Now, Cache: n.cache,
		FailureIsFresh: n.store.FailureIsFresh, MayBeSplit: n.store.Watermarks().MayBeSplit,
		Users: s.users, OAuth: s.oauth, Graph: s.graph, Foreign: s.foreign, Announce: s.logIns.ended,
		Posts: s.posts, Publishing: s.publishing, PostLimit: s.publishing.Limit, Media: s.media, Signer: s.signer,
		Emoji: s.emoji, Announcements: s.announcements,
		Timelines: s.timelines, Lists: s.lists, Notifications: s.inbox, Filters: s.filters,
		Conversations: s.conversations, Push: s.push, Live: n.live,
		Search: d.search, Trends: d.trends, Census: d.census,
		Moderation: s.moderation, Federation: s.federation, Jobs: n.jobs, Scheduler: s.scheduler,
	})
}
