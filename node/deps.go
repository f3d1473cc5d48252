package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"net"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/node/config"
	"grapevine/node/founding"
	"grapevine/node/httpapi"
	"grapevine/node/rotation"
	"grapevine/p2p"
	"grapevine/services/accounts/users"
	"grapevine/services/content/previews"
	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/delivery"
	"grapevine/store"
	"grapevine/store/archive"
	"grapevine/store/blocks"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// Deps are the dependencies that differ between a real node and a simulated one. Engine,
// Transport, Broadcaster, Members and Secret are required.
type Deps struct {
	Engine      store.Engine
	Transport   p2p.Transport
	Broadcaster p2p.Broadcaster
	Members     p2p.Members
	Secret      config.Secret

	// Keeper has the node's secrets; nil means that it starts with only Secret each time.
	Keeper *rotation.Keeper
	// Version is the cluster version that the node has saved; zero means that of this build.
	Version int
	// SaveVersion makes a higher one durable. It may be nil.
	SaveVersion func(int) error
	// Revoked is closed when the node has learned that it is revoked; nil means never.
	Revoked <-chan struct{}
	// Index stores the search index; nil means in memory.
	Index text.Engine
	// Blocks stores file blocks; nil means in memory.
	Blocks blocks.Disk
	// Cache caches blocks that are stored on other nodes; nil means no cache.
	Cache blocks.Cache
	// Uploads is the directory for images that are being processed; "" means the system's temporary
	// directory.
	Uploads string
	// RemoteMedia is the directory that caches the media of other servers; "" means a temporary one.
	RemoteMedia string
	// History is the file that stores the node's load history and events; "" means in memory.
	History string
	// RosterFile is the file that remembers former members across restarts; "" means none.
	RosterFile string
	// TasksFile is the file that remembers the progress of sweeps across restarts; "" means none.
	TasksFile string
	// ClockFile is the file that remembers the time across restarts; "" means none.
	ClockFile string
	// AccessFile is the file that remembers the members-only setting across restarts; "" means none.
	AccessFile string
	// RulesFile is the same for the rules that posts are checked by.
	RulesFile string
	// BackupStorage stores the scheduled backups, whatever --backup-to says. It may be nil.
	BackupStorage archive.Storage
	// OpenBackups opens a --backup-to. It is required if that can be set.
	OpenBackups func(location, keyID, key string) (archive.Storage, error)

	// Settings are the cluster's settings as SaveSettings has last saved them. That may be nil.
	Settings     config.Stored
	SaveSettings func(config.Stored) error

	// Cluster is the ID in the node's join token, or "". The node takes part in no other cluster.
	Cluster string
	// AddressProblem says why others cannot reach the node at the address that it advertises, and what to do. It may be nil.
	AddressProblem func() (what, do string)
	// StartProblems names what the node has had to start without.
	StartProblems []apitypes.HealthProblem

	// IsRestarted means that a node has run with this identity before, perhaps on another disk.
	IsRestarted bool
	// Rejoins means that this node has been a member of a cluster. With an empty disk it
	// must then rejoin that cluster instead of creating one.
	Rejoins bool
	// Founding watches for signs that the node has founded its cluster by mistake. It may be nil.
	Founding *founding.Watch
	// SecretGiven means that this node was given a cluster secret instead of generating it.
	SecretGiven bool
	// Founders returns the sorted gossip addresses of the nodes that may bootstrap a cluster
	// together: those in --join and this node's own. If it is nil, a node that is given a secret
	// creates a cluster at once without --join, and never with it.
	Founders func() []string
	// Seeds returns the gossip addresses of the nodes that answer at those in --join. It may be nil.
	Seeds func() []string
	// Admin is the URL at which the node serves operators; "" means the API's URL.
	Admin string
	// Certificate returns the state of the node's TLS certificate. It is nil without HTTPS.
	Certificate func() apitypes.Certificate
	// RenewCertificate starts to replace the certificate, and returns its state. It is nil without --acme.
	RenewCertificate func(context.Context) apitypes.Certificate
	// Reachable reports whether there is a connection to a peer; nil means Members.Alive.
	Reachable func(p2p.NodeID) bool
	// Faults injects faults into the network. Nil means that this is not possible.
	Faults httpapi.Faults
	// CanAccept reports whether the API may accept another connection; nil means always.
	CanAccept func() bool
	// Yield is passed to replica.Config. It may be nil.
	Yield func()
	// Process gathers the process metrics for /metrics. Usage gathers at least CPU time and memory,
	// and must be cheap, since the node reads it continually. Both may be nil.
	Process, Usage prometheus.Gatherers
	// Router selects the replicas to query; nil means routing by health.
	Router replica.Router
	// Now is the system clock; nil means time.Now.
	Now func() time.Time
	// Coordinated is called for every write that this node coordinates; see
	// replica.Config. It may be nil.
	Coordinated func(store.Partition, causal.Dot, []store.Entry)
	// Cached reports whether a family may be read from the row cache; nil means schema.Cached.
	Cached func(store.Family) bool
	// RowCacheBytes is the size limit of the row cache; zero means its share of --cache-mb.
	RowCacheBytes uint64
	// HashCost is the cost of password hashes; zero means the default.
	HashCost users.Cost
	// Webhooks sends webhooks and push messages; nil means over HTTP.
	Webhooks delivery.Poster
	// Servers sends the requests to other ActivityPub servers; nil means over HTTP.
	Servers delivery.Client
	// DialMail connects to the SMTP server; nil means over TCP.
	DialMail func(ctx context.Context, network, address string) (net.Conn, error)
	// Web fetches the pages that posts link to; nil means over HTTP, if link previews are enabled.
	Web previews.Web
	// S3 is required for --s3. Without it, no object is public.
	S3 S3Front
}

// initialCluster returns the cluster to create immediately, or nil if the node may have to join an
// existing one.
func initialCluster(cfg config.Config, deps Deps) *ring.Cluster {
	if len(cfg.Join) > 0 || deps.Rejoins || deps.SecretGiven && deps.Founders != nil {
		return nil
	}
	made := newCluster(cfg)
	return &made
}

func newCluster(cfg config.Config) ring.Cluster {
	var id [8]byte
	rand.Read(id[:])
	return ring.Cluster{ID: hex.EncodeToString(id[:]), PartitionBits: uint8(cfg.PartitionBits), Copies: cfg.Copies}
}

// warnOfIgnoredSettings logs each setting of this node that has no effect because the cluster was
// created with another value.
func (n *Node) warnOfIgnoredSettings(made ring.Cluster) {
	for _, s := range []struct {
		name       string
		value, has int
	}{
		{"copies", n.cfg.Copies, made.Copies},
		{"partition-bits", cmp.Or(n.cfg.PartitionBits, ring.DefaultPartitionBits), int(made.PartitionBits)},
	} {
		if given := n.cfg.Given(s.name); given != "" && s.value != s.has {
			n.log.Warn("ignoring a setting because the cluster has a different value; remove it, or use the cluster's value",
				"setting", given, "value", s.value, "cluster", s.has)
		}
	}
}

// closers are closed in reverse order of opening.
type closers []namedCloser

type namedCloser struct {
	name  string
	close func() error
}

func (c *closers) add(name string, close func() error) {
	*c = append(*c, namedCloser{name, close})
}

func (c *closers) close() error {
	var first error
	for i := len(*c) - 1; i >= 0; i-- {
		if err := (*c)[i].close(); err != nil && first == nil {
			first = fmt.Errorf("closing %s: %w", (*c)[i].name, err)
		}
	}
	*c = nil
	return first
}

// until runs fn in a goroutine. The returned function cancels its context and waits for
// it to return.
func until(fn func(context.Context)) func() error {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		fn(ctx)
	}()
	return func() error {
		cancel()
		<-done
		return nil
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
