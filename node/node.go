// Package node wires a node together from the packages of the lower layers. The command,
// the testnet and the simulations all use it.
package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/node/clock"
	"grapevine/node/config"
	"grapevine/node/front/activitypub"
	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
	"grapevine/node/front/mastodon"
	"grapevine/node/front/pages"
	"grapevine/node/httpapi"
	"grapevine/node/join"
	"grapevine/node/ops/backups"
	"grapevine/node/ops/operator"
	"grapevine/node/ops/roster"
	"grapevine/node/ops/trace"
	"grapevine/node/outbound/mail"
	"grapevine/node/rotation"
	"grapevine/node/routing"
	"grapevine/node/settings"
	"grapevine/node/upgrade"
	"grapevine/p2p"
	"grapevine/p2p/cluster"
	"grapevine/services/accounts/access"
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/oauth"
	"grapevine/services/accounts/users"
	"grapevine/services/content/announcements"
	"grapevine/services/content/emoji"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/content/publishing"
	"grapevine/services/fanout"
	"grapevine/services/fanout/rules"
	"grapevine/services/federation"
	"grapevine/services/feeds/conversations"
	"grapevine/services/feeds/filters"
	"grapevine/services/feeds/lists"
	"grapevine/services/feeds/live"
	"grapevine/services/feeds/notify"
	"grapevine/services/integrations/changes"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/objects"
	"grapevine/services/moderation"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/services/transfer/restore"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/store/memo"
	"grapevine/store/replica"
)

const (
	// drainTime is the maximum time for requests in flight to finish once the node is stopping.
	drainTime = 10 * time.Second
	// finalServeTime is how long a draining node keeps serving existing connections after it stops
	// accepting new ones.
	finalServeTime = time.Second
	// leaveTime is the timeout for announcing to the other nodes that this one is stopping.
	leaveTime = 2 * time.Second
)

// Node is one member of a cluster.
type Node struct {
	cfg        config.Config
	deps       Deps
	log        *slog.Logger
	network    *cluster.Network
	unconfined p2p.Transport // only for nodes that have no cluster yet
	keeper     *rotation.Keeper
	upgrade    *upgrade.Tracker
	settings   *settings.Store
	joinTokens *join.Server
	scheduled  *backups.Worker
	version    schema.ClusterVersion
	secrets    *secrets.Keyring
	store      *replica.Store
	cache      *memo.Cache
	blocks     *blocks.Store
	files      *files.Service
	emoji      *emoji.Service
	media      *media.Service
	fanout     *fanout.Worker
	objects    *objects.Service
	restoring  *restore.Service
	jobs       *jobs.Service
	mail       *mail.Service
	live       *live.Service
	changes    *changes.Service
	policy     *policy.Service
	foreign    *oldids.Map
	federation *federation.Service
	logIns     p2p.Topic
	handler    http.Handler
	started    time.Time
	parts      closers
	summaries  *prometheus.Registry // metrics that are too dear to read for each estimate of the load
	tasks      *tasks.Runner
	periodic   []tasks.Task // to start once all parts are made

	clock       *clock.Clock
	systemClock func() time.Time

	operator *operator.Service
	heat     *operator.Heat
	tracer   *trace.Tracer

	invalidators callbacks[[]store.Key]
	listeners    callbacks[store.Event]
	hasStore     atomic.Bool
	stopping     atomic.Bool
	draining     atomic.Bool // not ready, but still serving
	crowded      atomic.Bool // the API has too many connections
}

// Assemble creates a node from deps and starts everything except the HTTP server. Closing
// the node does not close deps.
func Assemble(cfg config.Config, deps Deps, log *slog.Logger) (*Node, error) {
	return assemble(cfg, deps, log, prometheus.NewRegistry())
}

func assemble(cfg config.Config, deps Deps, log *slog.Logger, metrics *prometheus.Registry) (*Node, error) {
	if deps.Now == nil {
		deps.Now = time.Now
	}
	n := &Node{cfg: cfg.Usable(), deps: deps, log: log, heat: operator.NewHeat(), summaries: prometheus.NewRegistry()}
	n.setClock(metrics)
	n.confineNetwork()
	if deps.Reachable == nil {
		n.deps.Reachable = n.deps.Members.Alive
	}
	n.startTracing(metrics)
	if err := n.build(cfg, metrics); err != nil {
		return nil, errors.Join(err, n.parts.close())
	}
	return n, nil
}

func (n *Node) build(given config.Config, metrics *prometheus.Registry) error {
	if err := n.attachSecrets(); err != nil {
		return err
	}
	n.trackVersion(metrics)
	n.openSettings(given)
	if err := n.openStore(metrics); err != nil {
		return err
	}
	n.tasks = n.newRunner()
	n.parts.add("the clock", until(n.runClock))
	n.parts.add("the rotation of the secret", n.onceServing(n.keeper.Run))
	n.parts.add("the settings of the cluster", n.onceServing(n.settings.Run))
	n.startJoinTokens()
	n.periodic = append(n.periodic, n.upgrade.Task())
	if err := n.openCache(metrics); err != nil {
		return err
	}
	rules := &policy.Service{Rows: n.store, Current: n.store.Current, Now: n.deps.Now, Version: n.version, PublicURL: n.cfg.PublicURL, Secrets: n.secrets, Cluster: n.network.ID}
	n.invalidators.add(rules.Invalidate)
	n.policy, n.foreign = rules, oldids.New(n.store, rules, n.cache)
	n.keepRules()
	signer := n.newSigner()
	broker := n.startJobs(metrics)
	var accounts *users.Service // it sends mail, and also builds the password reset messages
	err := n.startMail(func(ctx context.Context, username, address string) ([]social.MailMessage, error) {
		return accounts.ResetMessages(ctx, username, address)
	})
	if err != nil {
		return err
	}
	homes := n.startHomes()
	accounts, err = users.New(users.Config{
		Rows: n.store, Secrets: n.secrets, Now: n.deps.Now, Earliest: n.clock.Earliest, Cache: n.cache, Ended: n.logInEnded,
		HashCost: n.deps.HashCost, SignUpsPerMinute: n.cfg.SignUpsPerMinute, Policy: rules, Mail: n.mail, CountGuess: n.shareGuesses(homes),
		MembersOnly: rules.MembersOnly, HasFederated: rules.HasFederated, PublicURL: n.cfg.PublicURL,
	})
	if err != nil {
		return fmt.Errorf("users: %w", err)
	}
	n.periodic = append(n.periodic, accounts.EncryptFactors())
	relations := graph.New(graph.Config{Rows: n.store, Users: accounts, Now: n.deps.Now, Cache: n.cache})
	remote, servers := n.makeRemote(accounts, relations)
	postService := posts.New(posts.Config{
		Rows: n.store, Users: accounts, Relations: relations, Policy: rules, Federation: remote,
		PublicURL: n.cfg.PublicURL, Now: n.deps.Now, Cache: n.cache, Prefetcher: n.store,
		HandleDomain: func() string { return n.foreign.Known().HandleDomain },
		Watermarks:   n.store.Watermarks(), PartitionOf: (*liveRing)(n).PartitionOf,
		Steady: n.store.Steady, AlertAutoDelete: accounts.AlertAutoDelete,
	})
	timelines := n.startTimelines(postService)
	n.periodic = append(n.periodic, rules.Tasks()...)
	n.periodic = append(n.periodic, postService.ClosePolls(), postService.CompleteMentions())
	if err := n.startFanout(metrics); err != nil {
		return err
	}
	n.files = n.startFiles()
	n.objects = objects.New(objects.Config{
		Rows: n.store, Users: accounts, Files: n.files, Secrets: n.secrets, Now: n.deps.Now,
	})
	inbox := notify.New(notify.Config{
		Rows: n.store, Posts: postService, Users: accounts, Relations: relations, Screen: rules.ScreenFor,
		HasFederated: rules.HasFederated, Now: n.deps.Now, Watermarks: n.store.Watermarks(), PartitionOf: (*liveRing)(n).PartitionOf,
	})
	listService := lists.New(lists.Config{Rows: n.store, Users: accounts, Relations: relations, Now: n.deps.Now})
	uploads := n.startMedia(metrics, rules, remote)
	previewService := n.makePreviews(postService, uploads)
	filterService := &filters.Service{Rows: n.store, Now: n.deps.Now}
	moderators := &moderation.Service{
		Rows: n.store, Users: accounts, Posts: postService, Policy: rules, Jobs: n.jobs, Media: uploads, Mail: n.mail, Web: servers, Ended: n.logInEnded, Now: n.deps.Now,
		Inbox: inbox, Object: n.publishedObject, Backups: n.backupsHolding, UntrustedProxy: n.cfg.HasUntrustedProxy(),
	}
	n.periodic = append(n.periodic, append(moderators.Tasks(), n.timers(moderators, previewService))...)
	n.makeEmoji(uploads, moderators)
	n.makeFederation(metrics, remote, postService, moderators)
	archives := &accountarchive.Service{
		Rows: n.store, Users: accounts, Posts: postService, Graph: relations, Lists: listService,
		Filters: filterService, Media: uploads, Notifications: inbox, Jobs: n.jobs, Now: n.deps.Now,
		Limit: publishing.NewLimit(n.cfg.PostsPerMinute), Federation: n.federation, Dir: n.deps.Uploads,
	}
	news := &announcements.Service{Rows: n.store, Admins: moderators, Users: accounts, Now: n.deps.Now, IsCustomEmoji: n.emoji.Has}
	n.periodic = append(n.periodic, news.Task())
	scheduler := n.startOwnJobs(broker, postService, archives, moderators)
	hooks, pushes := n.startDelivery(metrics, broker, accounts, content{inbox, postService, signer, moderators}, previewService.Kind())
	feed, err := n.startChanges(metrics)
	if err != nil {
		return err
	}
	gw, err := gateway.New(gateway.Config{
		Users: n.foreign.Accepting(accounts), IsOperatorToken: n.secrets.IsOperatorToken, MaxInFlight: n.cfg.MaxInFlight, TrustedProxies: n.cfg.Proxies(),
		Cluster: &gateway.Cluster{
			Transport: n.deps.Transport, Homes: homes, Draining: n.draining.Load, CacheFull: n.store.CacheFull,
			Now: n.deps.Now, AwaitResumed: n.store.AwaitResumed,
			AccountOf: func(token string) string { return accounts.AccountOf(n.foreign.KnownToken(token)) },
			Abandon: func(ctx context.Context, account, key string, attempt []byte) {
				txn.Once{Rows: n.store, User: account, Key: key}.AbandonAttempts(ctx, attempt)
			},
			// Without --admin, anybody can list the members. The other two flags mean that clients use another address.
			PublicAddresses: n.cfg.Admin == "" && n.cfg.PublicURL == "" && len(n.cfg.Proxies()) == 0,
		},
		Closed: n.whyClosed, Refuses: rules.RefusesClient, Revoked: n.isRevoked,
		Visitors: rules, Log: n.log, Tracer: n.tracer, Metrics: metrics,
	})
	if err != nil {
		return err
	}
	publisher := &publishing.Service{
		Posts: postService, Scheduler: scheduler, Moderation: moderators, Channels: inbox, Media: uploads, Limit: publishing.NewLimit(n.cfg.PostsPerMinute),
		Now: n.deps.Now,
	}
	searchService, indexer := n.startSearch(metrics, postService, accounts, relations)
	trending, counter := n.startTrends(metrics, postService)
	n.startRestoring(accounts, relations)
	n.takeActivities()
	encrypted := restoredSecrets{n.keeper, accounts, n.federation, pushes}
	restorer := n.backups(encrypted)
	if err := n.startBackups(metrics, restorer); err != nil {
		return err
	}
	indexed := func(p store.Partition) bool { return indexer.Ready(p) && counter.Ready(p) }
	n.startOperator(metrics, accounts, postService, encrypted, indexed)
	conversationService := conversations.New(n.store, postService, accounts, n.store.Watermarks())
	insightService, census := n.startInsights()
	grants := oauth.New(oauth.Config{Rows: n.store, Users: accounts, Secrets: n.secrets, Now: n.deps.Now})
	signOn := n.makeSignOn(moderators)
	n.periodic = append(n.periodic, signOn.Task(), pushes.Task(), n.mail.Task())
	imports, takeovers := n.makeImports(accounts, postService, grants, signOn, pushes, moderators)
	api := httpapi.Config{
		Users: accounts, Graph: relations, Posts: postService, Timelines: timelines, Previews: previewService,
		Publishing: publisher,
		Moderation: moderators, Security: accounts, Passkeys: accounts, SignOn: signOn, Channels: inbox,
		Media:         uploads,
		Emoji:         n.emoji,
		Notifications: inbox,
		Filters:       filterService,
		Conversations: conversationService,
		Announcements: news,
		Live:          n.startLive(metrics, postService, inbox, timelines),
		Changes:       feed,
		Webhooks:      hooks,
		Jobs:          n.jobs,
		Background:    scheduler,
		AccessKeys:    n.objects,
		Lists:         listService,
		Search:        searchService,
		Federation:    n.federation,
		Trends:        trending,
		Takeout:       archives,
		Restoring:     n.restoring,
		AccessList:    access.Service{Rows: n.store, EnableAutoDelete: postService.EnableAutoDelete},
		Insights:      insightService,
		Bulk:          imports, Takeover: takeovers, Foreign: n.foreign,
		Cluster: n.operator, Inspector: n.operator, Backups: restorer, Rotation: n.keeper, Upgrade: n.upgrade,
		SendTestEmail:   n.sendTestEmail,
		ClusterSettings: n.settings, JoinTokens: n.joinTokens, BackupList: n.scheduled, LostFiles: n.operator,
		AdminOverview: n.adminOverview(moderators, census), SendsEmail: func() bool { return n.settings.Current().SMTP != "" },
		Applications: &changes.Applications{Secrets: n.secrets, Rows: n.store, Now: n.deps.Now},
		Secrets:      n.secrets,
		Log:          n.log, Metrics: metrics, Process: append(prometheus.Gatherers{n.summaries}, n.deps.Process...),
		Gateway: gw, Encoder: httpapi.NewPostEncoder(n.cache), Apps: grants, Signer: signer,
	}
	if err := n.followLogIns(); err != nil {
		return err
	}
	if err := n.shareAccess(); err != nil {
		return err
	}
	if n.cfg.UnsafeFaults && n.deps.Block != nil {
		api.Faults = faults{n.deps.Block}
	}
	site := pages.New(pages.Config{
		Gateway: gw, PublicURL: n.cfg.PublicURL, Rules: rules,
		Users: accounts, Graph: relations, Posts: postService, Timelines: timelines, Moderation: moderators, Emoji: n.emoji, Foreign: n.foreign,
	})
	api.Pages = site
	api.Builds = console.NewBuilds(console.Cluster{Self: n.deps.Transport.Self(), Members: n.deps.Members, Get: gw.Get})
	n.parts.add("the web app of the previous release", until(func(ctx context.Context) { api.Builds.Run(ctx, n.log) }))
	v1, err := httpapi.New(api)
	if err != nil {
		return err
	}
	apps := mastodon.New(mastodon.Config{
		Gateway: gw, PublicURL: n.cfg.PublicURL, PostLimit: publisher.Limit, Now: n.deps.Now,
		OAuth:         grants,
		Emoji:         n.emoji,
		Federation:    n.federation,
		Announcements: news,
		Users:         accounts, Graph: relations, Posts: postService, Publishing: publisher, Media: uploads, Timelines: timelines, Lists: listService,
		Notifications: inbox, Search: searchService, Trends: trending, Moderation: moderators, Jobs: n.jobs, Scheduler: scheduler,
		Filters: filterService, Conversations: conversationService, Push: pushes, Live: n.live, Announce: n.logInEnded, Census: census, Version: Version(),
		Cache: n.cache, Signer: signer, Foreign: n.foreign, FailureIsFresh: n.store.FailureIsFresh,
	})
	n.handler = activitypub.New(gw, n.federation, takeovers.IsEmpty).Before(site.Before(apps.Before(v1)))
	n.parts.add("forwarded requests", gw.AcceptForwarded(n.handler))
	n.parts.add("the history", n.saveHistory)
	n.tasks.Start(n.periodic...)
	n.parts.add("periodic tasks", n.tasks.Close)
	return nil
}

func (n *Node) startHomes() *routing.Homes {
	homes := routing.NewHomes(routing.HomesConfig{
		Transport: n.deps.Transport, Members: n.deps.Members, Router: n.deps.Router, Ring: n.store.Ring, Zone: n.cfg.Zone,
	})
	n.parts.add("the home nodes of accounts", until(homes.Run))
	return homes
}

func (n *Node) openStore(metrics prometheus.Registerer) error {
	if n.deps.Router == nil {
		router := routing.New(routing.Config{Self: n.deps.Transport.Self(), Alive: n.deps.Members.Alive})
		metrics.MustRegister(router)
		n.deps.Router = router
	}
	n.makeBlocks(metrics)
	var err error
	cached := n.deps.Cached
	if cached == nil {
		cached = schema.Cached
	}
	n.store, err = replica.Open(replica.Config{
		Self: n.deps.Transport.Self(), Engine: n.deps.Engine,
		Transport: n.deps.Transport, Broadcaster: n.deps.Broadcaster, Members: n.deps.Members,
		Cluster: &joining{Network: n.network, keeper: n.keeper, settings: n.settings, wanted: n.deps.Cluster}, Router: n.deps.Router, Yield: n.deps.Yield,
		Found: initialCluster(n.cfg, n.deps), Weight: n.cfg.Weight, AutoWeight: n.autoWeight(), Zone: n.cfg.Zone, Edge: n.cfg.Edge,
		Indexed: schema.Indexed, Cached: cached, Defaults: schema.Defaults, Stamp: schema.Stamp, Admit: n.version.Admit, Coordinated: n.coordinated,
		Publication: schema.Publication, Invalidate: n.invalidators.call, Listener: n.listeners.call,
		Public: schema.Public, Attachments: n.blocks, KeepChanges: keptChanges, CacheBytes: cmp.Or(n.deps.RowCacheBytes, cacheSizesOf(n.cfg).rows),
		Indexes: schema.Indexes(), AllHaveIndexes: n.allHaveIndexes, Finalized: n.isFinalized,
		Stages: fanout.Stages(), Rules: rules.Version, Container: schema.Container,
		Now: n.deps.Now, Log: n.log, Metrics: metrics,
	})
	if err != nil {
		return err
	}
	n.hasStore.Store(true)
	n.parts.add("the replicated store", n.store.Close)
	n.unconfined.Handle(protoBootstrapPeers, n.answerBootstrapPeers)
	if n.mayBootstrap() && n.store.RingView() == nil {
		n.parts.add("cluster bootstrap", until(n.bootstrap))
	}
	return nil
}

// autoWeight returns replica.Config.AutoWeight.
func (n *Node) autoWeight() func(uint32) uint32 {
	if n.cfg.Weight != config.AutoWeight {
		return nil
	}
	return func(current uint32) uint32 { return config.WeightOfDisk(n.deps.Engine.Stats().SizeBytes, current) }
}

// startOperator starts serving operators, and other nodes that query this one on their behalf.
func (n *Node) startOperator(
	metrics *prometheus.Registry, accounts *users.Service, postService *posts.Service,
	encrypted operator.Secrets, indexed func(store.Partition) bool,
) {
	members := roster.Open(roster.Config{Transport: n.deps.Transport, Members: n.deps.Members, Strangers: n.network.Strangers, File: n.deps.RosterFile, Log: n.log})
	if n.deps.RosterFile != "" {
		n.parts.add("the list of members", n.onceServing(members.Run))
	}
	n.operator = operator.New(operator.Config{
		Store: n.store, Engine: n.deps.Engine, Transport: n.deps.Transport, Members: n.deps.Members, Reachable: n.deps.Reachable, Posts: postService, Users: accounts,
		Draining: n.draining.Load, Stopping: n.stopping.Load, Heat: n.heat, Indexed: indexed, ExplainDelivery: n.federation.ExplainDelivery,
		Version: Version(), Formats: Formats(), Upgrade: n.upgrade, Started: n.started, Joins: n.joins, Strangers: n.network.Strangers, Bootstraps: n.mayBootstrap(), Edge: n.cfg.Edge,
		Settings: func() []string { return n.settings.Current().Common() }, LostFiles: n.lostFiles, LacksFFmpeg: n.cfg.FFmpeg == "", LastBackup: func() time.Time { return n.scheduled.Last() },
		Admin: n.deps.Admin, PublicURL: strings.TrimSuffix(n.cfg.PublicURL, "/"), Loopback: apitypes.OnLoopback(apitypes.URL(n.cfg.HTTP)),
		History: n.deps.History, Certificate: n.deps.Certificate, RenewCertificate: n.deps.RenewCertificate, HasOverdue: n.restoring.HasOverdue,
		Problems: n.problems, Tasks: n.tasks.Status,
		Revoke: n.keeper.Revoke, Roster: members, Revoked: n.isRevoked, Policy: n.policy,
		DigestKey: func() []byte { return n.secrets.Load().Current().Key("digests of what is explained") },
		Founding:  n.deps.Founding, SystemClock: n.systemClock, ClockProblem: n.clock.Problem,
		Now: n.deps.Now, Log: n.log, Metrics: metrics, Usage: n.deps.Usage,
		Finalized: n.isFinalized, BlockBytes: n.blocks.Bytes, Rows: n.store, Secrets: encrypted, Hold: restore.Hold,
	})
	n.summaries.MustRegister(n.tasks, n.operator.Findings())
	if after := n.cfg.ReplaceAfter; after > 0 {
		n.periodic = append(n.periodic, n.operator.ReplaceDown(after))
	}
}

// ownerCount returns the number of nodes that own a slot.
func (n *Node) ownerCount(slot store.Slot) int {
	r := n.store.Ring()
	return len(r.Owners(r.PartitionOf(slot)))
}

// joins reports whether --join names a node besides this one.
func (n *Node) joins() bool {
	return n.deps.Cluster == "" && len(n.cfg.Join) > 0 && (n.deps.Founders == nil || len(n.deps.Founders()) > 1)
}

// coordinated counts a write for the hot keys, and passes it to Deps.Coordinated.
func (n *Node) coordinated(p store.Partition, dot causal.Dot, rows []store.Entry) {
	n.heat.Record(p, rows)
	if n.deps.Coordinated != nil {
		n.deps.Coordinated(p, dot, rows)
	}
}

func (n *Node) startFanout(metrics prometheus.Registerer) error {
	var fanoutProgress *progress
	n.fanout = fanout.New(fanout.Config{
		Log: n.store, Rows: n.store, Leads: n.store.Leads, Lags: n.store.Lags, Hinted: n.store.Hinted, Applied: n.store.Applied,
		Generation:  n.store.Generation,
		PartitionOf: (*liveRing)(n).PartitionOf,
		Announce:    func(done []store.Seen) { fanoutProgress.announce(done) },
		Steady:      n.store.Steady,
		Current:     n.store.Current,
		Gather:      true,
		Work:        n.store.Watermarks().Tracker,
		Rules: rules.New(rules.Config{
			Rows: n.store, PartitionOf: (*liveRing)(n).PartitionOf, Cache: n.cache, WantedCard: n.wantedCard, HasRelays: n.policy.HasRelays, Now: n.deps.Now,
			HasFederated: func(ctx context.Context) (bool, error) {
				f, err := n.policy.Federation(ctx)
				return f.Domain != "", err
			},
		}),
		Logger: n.log, Metrics: metrics,
	})
	var err error
	if fanoutProgress, err = newProgress(n.deps, n.store.Ring, n.log, n.fanout.Done); err != nil {
		return err
	}
	n.parts.add("the fan-out progress topic", fanoutProgress.topic.Close)
	n.parts.add("fan-out progress updates", until(fanoutProgress.run))
	n.parts.add("fan-out", n.onceServing(n.runFanout))
	return nil
}

// onceServing is like until, but waits for the ring before it calls run.
func (n *Node) onceServing(run func(context.Context)) func() error {
	return until(func(ctx context.Context) {
		select {
		case <-n.store.Serving():
			run(ctx)
		case <-ctx.Done():
		}
	})
}

func (n *Node) runFanout(ctx context.Context) {
	if err := n.fanout.Run(ctx); err != nil {
		n.log.Error("fan-out stopped", "error", err)
	}
}

// Handler returns the node's HTTP API.
func (n *Node) Handler() http.Handler { return n.handler }

// ID returns the node's identity.
func (n *Node) ID() p2p.NodeID { return n.deps.Transport.Self() }

// Record starts to record the node's load and events. See Deps.History.
func (n *Node) Record() { n.tasks.Start(n.operator.Past().Start()...) }

func (n *Node) saveHistory() error {
	if err := n.operator.Past().Save(); err != nil { // not worth a failed shutdown
		n.log.Warn("could not save the node's history", "error", err)
	}
	return nil
}

// Active reports whether the node is a full member of the ring and has caught up.
func (n *Node) Active() bool { return n.store.Active() }

// Clock returns the node's source of time.
func (n *Node) Clock() *clock.Clock { return n.clock }

// Cache returns the cache of values that are computed from rows.
func (n *Node) Cache() *memo.Cache { return n.cache }

// Store returns the node's part of the replicated store.
func (n *Node) Store() *replica.Store { return n.store }

// Fanout returns the worker that derives the consequences of writes.
func (n *Node) Fanout() *fanout.Worker { return n.fanout }

// Files returns the service that reads and writes files.
func (n *Node) Files() *files.Service { return n.files }

// Jobs returns the job queue service.
func (n *Node) Jobs() *jobs.Service { return n.jobs }

// Objects returns the object store.
func (n *Node) Objects() *objects.Service { return n.objects }

// Close stops the node.
func (n *Node) Close() error {
	n.stopping.Store(true)
	return n.parts.close()
}

// Left reports whether the node has left the ring at an operator's request. The others then hold
// all its data.
func (n *Node) Left() bool { return isClosed(n.store.Left()) }

// apiListener is a listener of the node's HTTP server.
type apiListener struct {
	net.Listener
	handler http.Handler
	// operatorsAt is the URL of the listener that serves operators; "" means this one.
	operatorsAt string
	// unlimited means that it may use the file descriptors that are reserved from clients.
	unlimited bool
}

// handlerKey is the context key for the handler of a request's apiListener.
type handlerKey struct{}

// serve serves the API until ctx ends or the node has left the ring. On shutdown the node first
// drains (see linger), and then waits for requests in flight.
func (n *Node) serve(ctx context.Context, listeners []apiListener, ready config.Ready) error {
	server := gateway.Server(http.HandlerFunc(n.answer), n.log)
	limit := &connectionLimit{log: n.log, canAccept: n.deps.CanAccept, crowded: &n.crowded, idle: map[net.Conn]time.Time{}}
	server.ConnState = limit.track
	server.BaseContext = func(l net.Listener) context.Context {
		api := l.(*apiListener)
		return httpapi.PublicListener(context.WithValue(context.Background(), handlerKey{}, api.handler), api.operatorsAt)
	}
	failed := make(chan error, len(listeners))
	var serving sync.WaitGroup
	for _, l := range listeners {
		if !l.unlimited {
			l.Listener = &limitingListener{Listener: l.Listener, connectionLimit: limit}
		}
		serving.Go(func() { failed <- server.Serve(&l) })
	}
	defer serving.Wait()
	announced := until(func(ctx context.Context) { n.announceReady(ctx, ready) })
	var err error
	select {
	case err = <-failed:
		if n.isRevoked() { // it has closed its public listeners
			err = nil
			<-ctx.Done()
		}
	case <-n.store.Left():
		n.log.Info("left the ring: the other nodes have all of this node's data")
		err = n.linger(ctx, listeners, failed)
	case <-ctx.Done():
		err = n.linger(ctx, listeners, failed)
	}
	n.stopping.Store(true)
	_ = announced() // never fails
	if err != nil {
		_ = server.Close() // the other listeners
		return fmt.Errorf("serving HTTP: %w", err)
	}
	n.live.Drain()
	n.changes.Drain()
	drain, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTime)
	defer cancel()
	if err := server.Shutdown(drain); err != nil {
		_ = server.Close() // abort the remaining requests
	}
	return nil
}

// errFatal is the cancellation cause for a node that must stop serving at once.
var errFatal = errors.New("fatal error; stopping the node")

// linger keeps serving for DrainSeconds while the node reports itself as not ready, so that load
// balancers, DNS and peers switch to other nodes before requests are refused. It returns early if
// the server fails. It does not wait if no other node is alive, if the node is revoked, or after a fatal error.
//
// An http.Server drops requests that arrive while it shuts down, and proxies do not retry a POST.
// So linger first closes the listeners, and serves the connections already accepted.
func (n *Node) linger(ctx context.Context, listeners []apiListener, failed <-chan error) error {
	alone := !slices.ContainsFunc(n.deps.Members.Members(), func(m p2p.Member) bool { return m.Alive && m.ID != n.ID() })
	if n.cfg.DrainSeconds == 0 || alone || n.isRevoked() || errors.Is(context.Cause(ctx), errFatal) {
		return nil
	}
	n.draining.Store(true)
	n.log.Info("draining", "seconds", n.cfg.DrainSeconds)
	n.live.Drain()
	n.changes.Drain()
	n.store.Drain()
	over := time.NewTimer(time.Duration(n.cfg.DrainSeconds) * time.Second)
	defer over.Stop()
	select {
	case <-over.C:
	case err := <-failed:
		return err
	}
	for _, l := range listeners {
		if l, ok := l.Listener.(interface{ quiesce() }); ok {
			l.quiesce()
		}
		_ = l.Close() // the server reports this on failed, which is no longer read
	}
	time.Sleep(finalServeTime)
	return nil
}

// answer serves a request. While the node drains, is revoked or has too many connections, it closes the
// connection after the reply, so that the client's next request does not fail on it.
func (n *Node) answer(w http.ResponseWriter, r *http.Request) {
	if n.draining.Load() || n.crowded.Load() || n.isRevoked() {
		w.Header().Set("Connection", "close")
	}
	r.Context().Value(handlerKey{}).(http.Handler).ServeHTTP(w, r)
}
