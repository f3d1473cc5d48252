package node

import (
	"context"
	"strings"

	"grapevine/services/content/publishing"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/jobs/builtin"
	"grapevine/services/integrations/webhooks"
	"grapevine/services/platform/delivery"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/services/transfer/bulkimport"
	"grapevine/services/transfer/restore"
	"grapevine/services/transfer/takeover"
)

// integrationParts adds what runs as jobs, what leaves the cluster, and what is imported into it.
type integrationParts struct {
	communityParts
	archives   *accountarchive.Service
	scheduler  *builtin.Service
	publishing *publishing.Service
	webhooks   *webhooks.Service
	changes    changeFeed
	restoring  *restore.Service
	imports    *bulkimport.Service
	takeover   *takeover.Service
}

func (n *Node) buildIntegrations(c communityParts) (i integrationParts, err error) {
	i.communityParts = c
	i.archives = &accountarchive.Service{
		Rows: n.store, Users: c.users, Posts: c.posts, Graph: c.graph, Lists: c.lists, Filters: c.filters,
		Media: c.media, Notifications: c.inbox, Jobs: n.jobs, Now: n.deps.Now,
		Limit: publishing.NewLimit(n.cfg.PostsPerMinute), Federation: c.federation, Dir: n.deps.Uploads,
		Pace: n.store.Pace, Secrets: n.secrets,
		Hosts: func() []string { return n.hosts(c.foreign.Known().HandleDomain) },
	}
	i.scheduler = n.startOwnJobs(c, i.archives)
	i.publishing = &publishing.Service{
		Posts: c.posts, Scheduler: i.scheduler, Moderation: c.moderation, Channels: c.inbox, Media: c.media,
		Limit: publishing.NewLimit(n.cfg.PostsPerMinute), Now: n.deps.Now,
	}
	i.webhooks = webhooks.New(webhooks.Config{
		Rows: n.store, Content: content{c.inbox, c.posts, c.signer, c.moderation}, Secrets: n.secrets,
		Permitted: n.permitted(), Now: n.deps.Now,
	})
	n.startDelivery(c, i.webhooks)

	i.restoring = &restore.Service{
		Store: n.store, Users: c.users, Graph: c.graph, Buckets: n.objects, Jobs: n.jobs, Now: n.deps.Now, Log: n.log,
	}
	n.schedule(i.restoring.ExpireTies())
	i.imports = bulkimport.New(bulkimport.Config{
		Rows: n.store, Users: c.users, Posts: c.posts, PartitionOf: n.partitionOf, Backlog: n.fanout.Pending,
		Pacer: n.store, Now: n.deps.Now,
	})
	n.schedule(i.imports.Relist())
	i.takeover = &takeover.Service{
		Rows: n.store, Bulk: i.imports, Files: n.files, Users: c.users, SignOn: c.signOn, OAuth: c.oauth, Push: c.push,
		Federation: c.federation, Policy: n.policy, Moderation: c.moderation,
		Release: Version(), EnablePreviews: n.enablePreviews, Now: n.deps.Now,
	}
	i.changes, err = n.startChanges(n.metrics)
	return i, err
}

// startOwnJobs starts running the built-in jobs, such as those that the returned service and moderation enqueue.
func (n *Node) startOwnJobs(c communityParts, archives *accountarchive.Service) *builtin.Service {
	scheduler := &builtin.Service{
		Jobs: n.jobs, Posts: c.posts, Takeout: archives, Files: n.files, Hold: c.moderation.Hold, Now: n.deps.Now,
	}
	serve := func(works map[string]jobs.Work) func(context.Context) {
		return func(ctx context.Context) { n.jobs.Serve(ctx, c.broker, works) }
	}
	n.parts.add("built-in jobs", n.onceServing(serve(map[string]jobs.Work{
		social.ExportsQueue: scheduler.Export, social.ImportsQueue: scheduler.Import,
	})))
	n.parts.add("scheduled and held posts", n.onceSureOfTime(serve(map[string]jobs.Work{
		social.PostsQueue: scheduler.Publish, social.HeldQueue: c.moderation.Lapse,
	})))
	return scheduler
}

// startDelivery starts to send webhooks, push messages, mail and activities, and to fetch previews.
func (n *Node) startDelivery(c communityParts, hooks *webhooks.Service) {
	pushes := jobs.Sender{
		Name: "push", Queue: social.PushQueue, To: c.push.To, Send: c.push.Send,
		Limits: delivery.Limits{PerHost: 16}, // a few push services take most messages, so each may get more at once
	}
	dispatcher := delivery.New(delivery.Config{
		Log: n.store, Rows: n.store, Index: n.store.ScanIndexHere, Generation: n.store.Generation,
		Partitions: n.partitions, Leads: n.leads, PartitionOf: n.partitionOf,
		Now: n.deps.Now, Logger: n.log, Metrics: n.metrics, Outcome: n.watchReader("watch_delivery"),
	}, append(c.federation.Kinds(),
		hooks.Kind(c.poster, n.log, n.metrics),
		n.jobs.Deliveries(c.broker, pushes),
		n.jobs.Deliveries(c.broker, jobs.Sender{Name: "mail", Queue: social.MailQueue, Send: c.mailer.Work}),
		c.previews.Kind(),
	)...)
	n.parts.add("outbound delivery", n.onceServing(dispatcher.Run))
}

// hosts returns the hosts of members' addresses, or "" for one that is not set. A community without a public URL is
// told from others by the ID of its cluster, in a domain that is reserved for names that lead nowhere.
func (n *Node) hosts(handleDomain string) []string {
	_, public, _ := strings.Cut(strings.TrimSuffix(n.cfg.PublicURL, "/"), "://")
	hosts := []string{public, handleDomain}
	if r := n.store.Ring(); r != nil {
		hosts = append(hosts, strings.ToLower(r.Cluster().ID)+".invalid")
	}
	return hosts
}
