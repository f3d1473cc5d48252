// Package operator implements cluster inspection and administration: the members and the ring, the
// state of the copies, the health and load of each node, where an item is stored and why, ring
// changes, and backups.
//
// A node reports its own state, and queries the others over the peer streams for the rest, so one
// node is enough to inspect the whole cluster.
package operator

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/node/founding"
	"grapevine/node/ops/history"
	"grapevine/node/ops/roster"
	"grapevine/node/upgrade"
	"grapevine/p2p"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Config gives a Service access to its node. All fields but History and those for certificates are required.
type Config struct {
	// SystemClock is the clock that nodes compare for the operator; nil means Now.
	SystemClock func() time.Time
	// ClockProblem is clock.Clock.Problem. It may be nil.
	ClockProblem func() *apitypes.HealthProblem

	Store     replicas
	Engine    interface{ Stats() store.EngineStats }
	Transport p2p.Transport
	Members   p2p.Members
	Roster    *roster.Roster
	// Posts decides which posts a viewer may see.
	Posts interface {
		Seen(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]bool, error)
	}
	// Users finds the accounts of other servers by their addresses, and the names of members after a loss.
	Users interface {
		Resolve(ctx context.Context, ref string) (string, error)
		Inspect(ctx context.Context, ref string) (social.User, social.Mailbox, error)
		LostClaims(ctx context.Context, lost int, isLost func(store.Slot) bool) ([]store.Mutation, error)
	}
	// Policy keeps the community closed when lost partitions are served again.
	Policy interface {
		ClosedSettings(ctx context.Context) ([]store.Mutation, error)
		CloseSignUp(ctx context.Context) error
		RestoredSettings(ctx context.Context) ([]store.Mutation, error)
	}
	// Hold, Rows and Secrets are for restoring lost partitions.
	Hold    func([]store.Entry, time.Time) []store.Entry
	Rows    store.Rows
	Secrets Secrets
	// BlockBytes returns the size of the node's file blocks.
	BlockBytes func() int64
	// Reachable reports whether there is a connection to a peer.
	Reachable func(p2p.NodeID) bool
	// Draining and Stopping report whether the node is about to stop, and whether it has stopped
	// serving.
	Draining, Stopping func() bool
	// Indexed reports whether this node serves searches and trends for a partition.
	Indexed func(store.Partition) bool
	// ExplainDelivery says whether a post has been sent to the server of a remote account and, if not, why.
	ExplainDelivery func(ctx context.Context, p social.Post, reader string) (string, error)
	// Heat counts the writes that the node coordinates.
	Heat *Heat

	Version string // of the build
	Formats apitypes.Formats
	Upgrade *upgrade.Tracker
	Started time.Time
	// Joins reports whether the node is configured to join others.
	Joins func() bool
	// Strangers returns the nodes that have the secret, but are in another cluster. Only Joins requires it.
	Strangers func() []p2p.Member
	// Founding knows whether the node may have founded its cluster by mistake. It may be nil.
	Founding *founding.Watch
	// Bootstraps means that a node without a cluster creates one after a short wait, unless Joins
	// is true.
	Bootstraps bool
	// Edge means that the node is configured to store no data.
	Edge bool
	// Admin is the URL at which the node serves operators; "" means the API's URL.
	Admin string
	// PublicURL is the URL at which the public reaches the cluster, or "".
	PublicURL string
	// Loopback says that the API's own listener cannot be reached from other machines.
	Loopback bool
	// LacksSignUpLimit is set if the operator has turned that limit off.
	LacksSignUpLimit bool
	// LacksFFmpeg is set if the node cannot convert videos.
	LacksFFmpeg bool
	LastBackup  func() time.Time // optional
	// Settings names the settings in use that should be set on all nodes or on none.
	Settings func() []string
	// LostFiles returns the files with blocks that this node should have, and that no node has.
	LostFiles func(context.Context) ([]apitypes.LostFile, error)
	// History is the file that stores the node's load history and events; "" means in memory.
	History string
	// HasOverdue, if not nil, reports whether the node stores work that a restore holds back.
	HasOverdue func() bool
	// Problems returns additional problems of the node.
	Problems func() []apitypes.HealthProblem
	// Tasks returns the state of its periodic tasks.
	Tasks func() []tasks.Status
	// Certificate returns the state of the node's TLS certificate. It is nil without HTTPS.
	Certificate func() apitypes.Certificate
	// RenewCertificate starts to replace the certificate, and returns its state. It is nil without --acme.
	RenewCertificate func(context.Context) apitypes.Certificate
	// Revoke bars a node from the cluster, and makes it count as dead.
	Revoke func(context.Context, p2p.NodeID) error
	// Revoked reports whether this node knows that it is barred.
	Revoked func() bool
	// DigestKey returns the key for the digests in explanations. It is the same on all nodes.
	DigestKey func() []byte

	Now     func() time.Time
	Log     *slog.Logger
	Metrics *prometheus.Registry // also read to estimate the load
	Usage   prometheus.Gatherers // process metrics, also for the load; may be nil
}

// replicas is the part of the replicated store that operators see and control.
type replicas interface {
	RingView() *ring.View
	Ring() *ring.Ring
	Active() bool
	AwaitedOwners() []p2p.NodeID
	CheckWritable(ctx context.Context) error
	Status() []replica.PartitionStatus
	Totals() replica.Totals
	Lags(p store.Partition) bool
	Digest(p store.Partition) (digest uint64, rows int, err error)
	Held(p store.Partition, keys []store.Key) ([]crdt.Row, *causal.Vector, error)
	Leave() error
	Stay(ctx context.Context) error
	Forget(id p2p.NodeID) error
	Replace(id p2p.NodeID) error
	SetCopies(n int) error
	Repair()
	CompleteCopies(ctx context.Context) (holders [][]p2p.NodeID, silent []p2p.NodeID)
	StartEmpty(ctx context.Context, lost []store.Partition, first []store.Mutation) error
	StartFrom(ctx context.Context, from map[store.Partition]*causal.Vector, first []store.Mutation) error
	Stage(ctx context.Context, kept, changed []store.Entry) error
	StageWrites(ctx context.Context, ms []store.Mutation) error
	store.Copies
}

// Service serves operators' requests about one node and, through it, about the others.
type Service struct {
	cfg          Config
	links        *links
	peerProgress *peerProgress
	indexes      indexWait
	statusCache  statusCache
	past         *history.History
	load         atomic.Pointer[apitypes.LoadEstimate] // nil before the first estimate
	notReplaced  atomic.Pointer[[]p2p.NodeID]          // for lack of disk space
}

// New returns a Service, and starts answering requests from other nodes.
func New(cfg Config) *Service {
	if cfg.SystemClock == nil {
		cfg.SystemClock = cfg.Now
	}
	if cfg.ClockProblem == nil {
		cfg.ClockProblem = func() *apitypes.HealthProblem { return nil }
	}
	s := &Service{
		cfg: cfg, links: newLinks(cfg.Transport, cfg.SystemClock, cfg.Version), statusCache: statusCache{lock: make(chan struct{}, 1)},
	}
	s.peerProgress, s.indexes.peers = newPeerProgress(s.askCaughtUp), newPeerProgress(s.askIndexed)
	cfg.Metrics.MustRegister(nodeMetrics{s}, loadMetrics{s})
	cfg.Transport.Handle(protoCaughtUp, s.answerCaughtUp)
	cfg.Transport.Handle(protoIndexed, s.answerIndexed)
	cfg.Transport.Handle(protoClock, s.answerClock)
	cfg.Transport.Handle(protoHeld, s.answerHeld)
	cfg.Transport.Handle(protoReport, s.answerReport)
	cfg.Transport.Handle(protoReportOf, s.answerReportOf)
	cfg.Transport.Handle(protoLostFiles, s.answerLostFiles)
	cfg.Transport.Handle(protoPairs, s.answerPairs)
	s.past = s.newHistory()
	cfg.Transport.Handle(protoHistory, s.answerHistory)
	cfg.Transport.Handle(protoOthers, s.answerOthers)
	cfg.Transport.Handle(protoEvents, s.answerEvents)
	return s
}

func (s *Service) self() p2p.NodeID { return s.cfg.Transport.Self() }
