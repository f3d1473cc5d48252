// Package node wires a node together from the packages of the lower layers. The command,
// the testnet and the simulations all use it.
package node

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/clock"
	"grapevine/node/config"
	"grapevine/node/join"
	"grapevine/node/ops/operator"
	"grapevine/node/ops/trace"
	"grapevine/node/rotation"
	"grapevine/node/settings"
	"grapevine/node/upgrade"
	"grapevine/p2p"
	"grapevine/p2p/cluster"
	"grapevine/services/fanout"
	"grapevine/services/feeds/live"
	"grapevine/services/integrations/changes"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/objects"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/store/memo"
	"grapevine/store/replica"
)

// Node is one member of a cluster.
type Node struct {
	cfg       config.Config
	deps      Deps
	log       *slog.Logger
	metrics   *prometheus.Registry
	summaries *prometheus.Registry // metrics that are too dear to read for each estimate of the load
	tracer    *trace.Tracer
	heat      *operator.Heat

	clock       *clock.Clock
	systemClock func() time.Time
	started     time.Time
	network     *cluster.Network
	unconfined  p2p.Transport // only for nodes that have no cluster yet

	// These are from openStorage.
	keeper     *rotation.Keeper
	secrets    *secrets.Keyring
	upgrade    *upgrade.Tracker
	version    schema.ClusterVersion
	settings   *settings.Store
	joinTokens *join.Server
	store      *replica.Store
	cache      *memo.Cache
	blocks     *blocks.Store
	tasks      *tasks.Runner

	// These are the parts of later stages that the node itself uses or offers.
	policy   *policy.Service
	jobs     *jobs.Service
	files    *files.Service
	fanout   *fanout.Worker
	objects  *objects.Service
	live     *live.Service
	changes  *changes.Service
	operator *operator.Service
	handler  http.Handler

	parts    closers
	periodic []tasks.Task  // to start once all parts are made
	built    chan struct{} // closed then

	invalidators callbacks[[]store.Key]
	listeners    callbacks[store.Event]
	standIns     callbacks[store.Partition]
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
	n := &Node{
		cfg: cfg.Usable(), deps: deps, log: log, metrics: metrics, summaries: prometheus.NewRegistry(),
		heat: operator.NewHeat(), built: make(chan struct{}),
	}
	n.setClock(metrics)
	n.confineNetwork()
	if deps.Reachable == nil {
		n.deps.Reachable = n.deps.Members.Alive
	}
	n.startTracing(metrics)
	n.paceTransfers()
	if err := n.build(cfg); err != nil {
		return nil, errors.Join(err, n.parts.close())
	}
	return n, nil
}

// build makes the node in stages, which docs/architecture.md lists. Each has a file of its name, and uses only what
// earlier ones have returned or have put into the Node. Background work begins after the last.
func (n *Node) build(given config.Config) error {
	if err := n.openStorage(given); err != nil {
		return err
	}
	platform, err := n.buildPlatform()
	if err != nil {
		return err
	}
	accounts, err := n.buildAccounts(platform)
	if err != nil {
		return err
	}
	content := n.buildContent(accounts)
	discovery := n.buildDiscovery(content)
	feeds, err := n.buildFeeds(content)
	if err != nil {
		return err
	}
	backups, err := n.buildBackups(feeds)
	if err != nil {
		return err
	}
	community := n.buildCommunity(feeds, backups)
	integrations, err := n.buildIntegrations(community)
	if err != nil {
		return err
	}
	n.buildOperations(integrations, backups, discovery)
	if err := n.buildFronts(integrations, backups, discovery); err != nil {
		return err
	}
	close(n.built)
	n.tasks.Start(n.periodic...)
	n.parts.add("periodic tasks", n.tasks.Close)
	return nil
}

// schedule adds periodic tasks, which start once the node is built.
func (n *Node) schedule(more ...tasks.Task) { n.periodic = append(n.periodic, more...) }

// onceServing is like until, but calls run only once the node is built and knows the ring.
func (n *Node) onceServing(run func(context.Context)) func() error {
	return until(func(ctx context.Context) {
		for _, ready := range []<-chan struct{}{n.built, n.store.Serving()} {
			select {
			case <-ready:
			case <-ctx.Done():
				return
			}
		}
		run(ctx)
	})
}

// Handler returns the node's HTTP API.
func (n *Node) Handler() http.Handler { return n.handler }

// ID returns the node's identity.
func (n *Node) ID() p2p.NodeID { return n.deps.Transport.Self() }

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
