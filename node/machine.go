//go:build !wasip1

package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/certs"
	"grapevine/node/config"
	"grapevine/node/front/dns"
	"grapevine/node/front/gateway"
	"grapevine/node/join"
	"grapevine/node/ops/finding"
	"grapevine/node/rotation"
	"grapevine/p2p"
	"grapevine/p2p/libp2pnet"
	"grapevine/p2p/swim"
	"grapevine/services/discovery/search/segments"
	"grapevine/services/platform/secrets"
	"grapevine/store/backupstore"
	"grapevine/store/badgerdb"
	"grapevine/store/blocks"
)

// ErrIdentityInUse is returned by New and Run if another process runs with the identity
// in this node's data directory. The error says what to do.
var ErrIdentityInUse = swim.ErrIdentityInUse

// ErrClusterTooOld is returned by New if the cluster has nodes from before the previous release.
var ErrClusterTooOld = swim.ErrClusterTooOld

// Machine is a node with a real disk and a real network.
type Machine struct {
	*Node
	log      *slog.Logger
	parts    closers
	base     closers      // closed after parts; a revoked node keeps them open
	listener net.Listener // of the API
	admin    net.Listener // for operators; nil if the API serves them
	s3       net.Listener // for S3 clients; nil without --s3
	host     *libp2pnet.Host
	swim     *swim.Swim
	engine   *badgerdb.DB
	rejoins  bool // it has met other nodes before
	ready    config.Ready
	scheme   string // of the API's URL: http:// or https://

	certificate     func() apitypes.Certificate // nil without HTTPS
	pair            *certificate                // nil without --tls-cert
	certs           *certs.Manager              // nil without --acme
	https, redirect net.Listener                // the public listeners of --acme

	// Metrics has the registries that /metrics serves.
	Metrics prometheus.Gatherers
}

// Option adds a dependency that this package does not import.
type Option func(*Deps)

// WithS3 sets Deps.S3.
func WithS3(front S3Front) Option { return func(d *Deps) { d.S3 = front } }

// New opens the data directory, binds all addresses, and starts a node. The node joins
// the cluster in the background. Run serves the API.
func New(ctx context.Context, cfg config.Config, log *slog.Logger, options ...Option) (*Machine, error) {
	if err := cfg.Verify(); err != nil {
		return nil, err
	}
	if cfg.CacheMB == 0 {
		cfg.CacheMB = config.DefaultCacheMB()
	}
	for _, warning := range cfg.AddressWarnings() {
		log.Warn(warning)
	}
	m := &Machine{log: log}
	if err := m.open(ctx, cfg, log, options); err != nil {
		return nil, errors.Join(err, m.Close())
	}
	return m, nil
}

func (m *Machine) open(ctx context.Context, cfg config.Config, log *slog.Logger, options []Option) error {
	metrics := prometheus.NewRegistry()
	deps := Deps{
		Faults: faults{m}, CanAccept: descriptorsLeft, Yield: yield, History: filepath.Join(cfg.Data, "history"),
		Uploads: cfg.Data, RemoteMedia: filepath.Join(cfg.Data, "remote-media"),
	}
	for _, option := range options {
		option(&deps)
	}
	deps.AccessFile = filepath.Join(cfg.Data, "members-only")
	deps.RulesFile = filepath.Join(cfg.Data, "rules.json")
	deps.ClockFile = filepath.Join(cfg.Data, "clock")
	deps.TasksFile = filepath.Join(cfg.Data, "sweeps.json")
	deps.RosterFile = filepath.Join(cfg.Data, "roster.json")
	deps.Process, deps.Usage = processMetrics()
	m.Metrics = append(prometheus.Gatherers{metrics}, deps.Process...)
	deps.OpenBackups, deps.SaveSettings = backupstore.OpenWithKeys, func(s config.Stored) error { return saveSettings(cfg, s) }
	given, err := withCluster(ctx, cfg, &deps, log)
	if err != nil {
		return err
	}
	if cfg = given.Usable(); cfg.S3 != given.S3 {
		deps.StartProblems = append(deps.StartProblems,
			finding.ListenerMissing.Found("it does not serve S3, because acme is not usable").OfNode())
		log.Error("starting without --s3, because acme is not usable, and so it would not be encrypted")
	}
	_, err = cfg.FindSecret()
	deps.SecretGiven = err == nil
	if deps.Secret, err = cfg.LoadSecret(); err != nil {
		return err
	}
	if err := checkLeft(cfg.Data); err != nil {
		return err
	}
	if err := checkRevoked(cfg.Data); err != nil {
		return err
	}
	format, err := readFormat(cfg.Data)
	if err != nil {
		return err
	}
	if format < keyringFormat && hadOtherSecret(cfg, deps.Secret) {
		return otherSecret(cfg)
	}
	if err := os.MkdirAll(cfg.Data, 0o700); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	if deps.Founding, err = openFounding(cfg); err != nil {
		return err
	}
	if format, err = prepareFormat(cfg, format); err != nil {
		return err
	}
	deps.SaveVersion = func(version int) error {
		err := writeFormat(cfg.Data, version)
		if err == nil {
			m.swim.RefusePrevious()
		}
		return err
	}
	if deps.Keeper, err = openSecrets(cfg, deps.Secret, log); err != nil {
		return err
	}
	db, err := badgerdb.Open(ctx, badgerdb.Config{Dir: cfg.StoreDir(), Ballast: filepath.Join(cfg.Data, "ballast"), CacheBytes: cacheSizesOf(cfg).blocks, Log: log, Metrics: metrics})
	if err != nil {
		return err
	}
	m.base.add("the engine", db.Close)
	m.engine, deps.Engine = db, db
	if cfg.FileCache > 0 {
		if deps.Cache, err = blocks.OpenCache(filepath.Join(cfg.Data, "cache"), int64(cfg.FileCache)<<20); err != nil {
			return err
		}
	}
	if deps.Blocks, err = blocks.OpenDir(filepath.Join(cfg.Data, "blocks")); err != nil {
		return err
	}
	index, err := segments.Open(filepath.Join(cfg.Data, "search"), log)
	if err != nil {
		return err
	}
	m.base.add("the search index files", index.Close)
	deps.Index = index
	if err := m.listen(cfg, deps.Keeper.Keyring(), metrics); err != nil {
		return err
	}
	if deps.Certificate = m.certificate; m.certificate != nil {
		exportExpiry(m.certificate, metrics)
	}
	if m.certs != nil {
		deps.RenewCertificate = m.certs.Renew
	}
	_, err = ReadID(cfg.Data)
	deps.IsRestarted = err == nil
	if err := m.openNetwork(ctx, cfg, deps.Keeper, log, metrics); err != nil {
		return err
	}
	unbound, err := m.listenPublic(cfg)
	if err != nil {
		return err
	}
	deps.StartProblems = append(deps.StartProblems, unbound...)
	// Not before the node has met its cluster: if that is too old, the directory must still be able to run in it.
	if deps.Version, err = startingVersion(cfg.Data, format); err != nil {
		return err
	}
	if deps.Version > format {
		log.Warn("raised the cluster version to the lowest that this release supports; --hold-upgrade cannot hold that back",
			"version", deps.Version)
	}
	if deps.Version == DataFormat {
		m.swim.RefusePrevious()
	}
	deps.Transport, deps.Broadcaster, deps.Members = m.host, m.host, m.swim
	deps.Reachable, deps.Rejoins = m.host.Reachable, m.rejoins && !deps.Founding.NeverHadCluster() || deps.Founding.Joins() != "" || deps.Cluster != ""
	if m.admin != nil {
		deps.Admin = m.scheme + m.ready.Admin
	}
	deps.Founders = func() []string { return m.swim.SeedAddrs(ctx) }
	deps.Seeds, deps.Revoked, deps.AddressProblem = m.swim.Seeds, m.swim.Revoked(), m.swim.AddressProblem
	m.Node, err = assemble(given, deps, log, metrics)
	if err != nil {
		return err
	}
	m.parts.add("the node", m.Node.Close)
	m.Metrics = append(m.Metrics, m.summaries)
	m.swim.HandleGuests(join.Greeting, m.joinTokens.Serve)
	m.watchFounding()
	m.tasks.Start(m.operator.EstimateLoad(badgerdb.DefaultMinFreeBytes))
	if m.pair != nil {
		m.tasks.Start(m.pair.task())
	}
	m.Record()
	if err := m.keepCertificate(cfg); err != nil {
		return err
	}
	if err := m.serveS3(cfg); err != nil {
		return err
	}
	if err := m.answerDNS(cfg, metrics); err != nil {
		return err
	}
	m.keepRecord()
	return nil
}

// serveS3 serves the object store if an address for it is configured.
func (m *Machine) serveS3(cfg config.Config) (err error) {
	if m.s3 == nil {
		return nil
	}
	if m.deps.S3 == nil {
		return errors.New("--s3: this program has no S3 server; pass node.WithS3 to node.New")
	}
	m.parts.add("S3", until(func(ctx context.Context) {
		admit := func() string {
			m.store.NoteUse() // so that background work yields
			return m.whyClosed()
		}
		err := m.deps.S3.Serve(ctx, m.s3, cfg.MaxInFlight, m.objects, m.policy, admit, gateway.WithoutAddresses(m.log))
		if err != nil {
			m.log.Error("the S3 server stopped", "error", err)
		}
	}))
	m.ready.S3, err = advertised(cfg, cfg.S3, m.s3)
	return err
}

// answerDNS starts the DNS server if it is configured.
func (m *Machine) answerDNS(cfg config.Config, metrics prometheus.Registerer) error {
	if cfg.DNS == "" {
		return nil
	}
	server, err := dns.New(dns.Config{
		Listen: cfg.DNS, Name: cfg.DNSName, Nodes: m.healthy, Log: gateway.WithoutAddresses(m.log), Metrics: metrics,
	})
	if err != nil {
		return fmt.Errorf("--dns: %w", err)
	}
	m.parts.add("DNS", server.Close)
	m.ready.DNS = server.Addr()
	return nil
}

// listener is a listener, with or without TLS, and its socket.
type listener struct {
	net.Listener
	tcp *net.TCPListener
}

// listen binds the addresses of the API, with TLS if a certificate is configured.
func (m *Machine) listen(cfg config.Config, keyring *secrets.Keyring, metrics prometheus.Registerer) error {
	m.scheme = "http://"
	var encrypted *tls.Config
	if cfg.TLSCert != "" {
		pair, err := openCertificate(cfg.TLSCert, cfg.TLSKey, m.log, metrics)
		if err != nil {
			return err
		}
		m.scheme, encrypted, m.certificate, m.pair = "https://", pair.config(), pair.status, pair
	}
	var err error
	if m.listener, err = m.bind(&m.base, "--http", cfg.HTTP, encrypted); err != nil {
		return err
	}
	if cfg.Admin != "" {
		if m.admin, err = m.bind(&m.base, "--admin", cfg.Admin, encrypted); err != nil {
			return err
		}
	}
	if cfg.ACME {
		if encrypted, err = m.openCerts(cfg, keyring, metrics); err != nil {
			return err
		}
	}
	if cfg.S3 == "" {
		return nil
	}
	if encrypted != nil {
		encrypted = encrypted.Clone()
		encrypted.NextProtos = []string{"http/1.1"} // the only protocol that the S3 server supports
	}
	m.s3, err = m.bind(&m.parts, "--s3", cfg.S3, encrypted)
	return err
}

func (m *Machine) bind(owner *closers, flag, addr string, encrypted *tls.Config) (net.Listener, error) {
	var plain net.ListenConfig
	plain.SetMultipathTCP(false) // multipath sockets do not support the filter that quiesce needs
	tcp, err := plain.Listen(context.Background(), "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	l := listener{tcp, tcp.(*net.TCPListener)}
	if encrypted != nil {
		l.Listener = tls.NewListener(tcp, encrypted)
	}
	owner.add("the listener of "+flag, func() error {
		if err := l.Close(); !errors.Is(err, net.ErrClosed) { // the HTTP server has usually closed it already
			return err
		}
		return nil
	})
	return l, nil
}

// ReadID returns the identity of the node whose data is in dir, or fs.ErrNotExist if
// there is none.
func ReadID(dir string) (p2p.NodeID, error) { return libp2pnet.ReadID(dir) }

// openNetwork starts the streams and the failure detector, each of which needs
// the other's addresses.
func (m *Machine) openNetwork(ctx context.Context, cfg config.Config, keeper *rotation.Keeper, log *slog.Logger, metrics prometheus.Registerer) error {
	key, err := libp2pnet.LoadOrCreateKey(cfg.Data)
	if err != nil {
		return err
	}
	p2pHost, err := cfg.AdvertiseHost(cfg.P2P)
	if err != nil {
		return err
	}
	gossipHost, err := cfg.AdvertiseHost(cfg.Gossip)
	if err != nil {
		return err
	}
	ownHost, err := config.Config{}.AdvertiseHost(cfg.Gossip)
	if err != nil {
		return err
	}
	var members atomic.Pointer[swim.Swim]
	m.host, err = libp2pnet.New(ctx, libp2pnet.Config{
		Key: key, Secrets: keeper.Access().Secrets, Listen: cfg.P2P, Advertise: p2pHost, Log: log, Metrics: metrics,
		Addr: func(id p2p.NodeID) (string, bool) {
			s := members.Load()
			if s == nil {
				return "", false
			}
			member, ok := s.Member(id)
			return member.Addrs.P2P, ok
		},
		Refuses: func(id p2p.NodeID) bool {
			s := members.Load()
			return keeper.IsRevoked(id) || s != nil && s.Refuses(id)
		},
	})
	if err != nil {
		return fmt.Errorf("--p2p: %w", err)
	}
	m.parts.add("the streams", m.host.Close)
	httpAddr, err := advertised(cfg, cfg.HTTP, m.listener)
	if err != nil {
		return err
	}
	adminAddr := ""
	if m.admin != nil {
		inside := cfg
		inside.Advertise = "" // it may name another interface
		if adminAddr, err = advertised(inside, cfg.Admin, m.admin); err != nil {
			return err
		}
	}
	peers := peersFile(filepath.Join(cfg.Data, "peers.json"))
	remembered := peers.load(log)
	m.rejoins = len(remembered) > 0
	usual := portFile(filepath.Join(cfg.Data, "gossip-port"))
	m.swim, err = swim.New(ctx, swim.Config{
		Self: m.host.Self(), Name: cfg.NodeName(), Edge: cfg.Edge, Key: key, Secrets: keeper.Access().Secrets, Revoked: keeper.IsRevoked, Listen: cfg.Gossip, Port: usual.load(), Advertise: gossipHost,
		Addrs: p2p.Addrs{P2P: m.host.Addr(), HTTP: apitypes.Address(m.scheme + httpAddr)}, Join: cfg.Join,
		IsGuessed: cfg.Advertise == "", Fallback: ownHost, Retired: keeper.Access().Retired, Connected: m.host.Reachable,
		Answered: m.host.Answered, Remembered: remembered, Save: func(addrs []string) { peers.save(addrs, log) },
		Log: log, Metrics: metrics,
	})
	if err != nil {
		return fmt.Errorf("--gossip: %w", err)
	}
	m.parts.add("the failure detector", m.leave)
	usual.save(m.swim.GossipAddr(), log)
	members.Store(m.swim)
	m.followSecrets(keeper)
	// Detect another process with this identity, a cluster that is too old, or a revocation, before this node acts.
	if err := m.swim.Meet(ctx); err != nil {
		return err
	}
	if isClosed(m.swim.Revoked()) {
		m.markRevoked(cfg.Data)
		return fmt.Errorf("%s: %w", cfg.Data, ErrRevoked)
	}
	m.parts.add("the connections", until(m.keepConnected))
	m.ready = config.Ready{HTTP: httpAddr, URL: m.scheme + httpAddr, Admin: adminAddr, P2P: m.host.Addr(), Gossip: m.swim.GossipAddr(), ID: string(m.host.Self())}
	return nil
}

// keepConnected keeps the host connected to every living member.
func (m *Machine) keepConnected(ctx context.Context) {
	updates, stop := m.swim.Updates()
	defer stop()
	for {
		var alive []p2p.NodeID
		for _, member := range m.swim.Members() {
			if member.Alive {
				alive = append(alive, member.ID)
			}
		}
		m.host.SetPeers(alive)
		select {
		case <-updates:
		case <-ctx.Done():
			return
		}
	}
}

// Run serves the API until ctx ends or the node has left the ring. When ctx ends, it goes
// on serving for DrainSeconds while it reports itself as not ready. Then it waits for
// requests in flight, and closes the node.
//
// The error wraps swim.ErrIdentityInUse if another process has been running for longer
// with this node's identity, and badgerdb.ErrDamaged if a file in the data directory is
// damaged. A write that failed midway ends the node too. It wraps ErrRestart if the node is to
// join another cluster.
func (m *Machine) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watched := until(func(watch context.Context) {
		select {
		case <-m.swim.Displaced():
			m.log.Error("shutting down", "error", m.swim.DisplacedBy())
			cancel(errFatal)
		case <-m.engine.Failed():
			m.log.Error("shutting down", "error", m.engine.Err())
			cancel(errFatal)
		case <-m.deps.Founding.Yielded():
			cancel(errFatal)
		case <-m.swim.Revoked():
			m.stopRevoked()
		case <-watch.Done():
		}
	})
	err := m.serve(ctx, m.apiListeners(), m.ready)
	_ = watched() // never fails
	if err == nil {
		err = m.abandonCluster()
	}
	if m.Left() {
		err = errors.Join(err, markLeft(m.cfg.Data))
	}
	return errors.Join(m.swim.DisplacedBy(), m.engine.Err(), err, m.Close())
}

// apiListeners returns the listeners of the API. Operators are served only at --admin or, without
// that, at --http.
func (m *Machine) apiListeners() []apiListener {
	all := []apiListener{{Listener: m.listener, handler: m.handler, operatorsAt: m.deps.Admin}}
	if m.admin != nil {
		all = append(all, apiListener{Listener: m.admin, handler: m.handler, isAdmin: true})
	}
	if m.certs != nil {
		operatorsAt := cmp.Or(m.deps.Admin, m.localURL(m.listener, m.ready.HTTP))
		all = append(all,
			apiListener{Listener: m.https, handler: http.HandlerFunc(m.answerHTTPS), operatorsAt: operatorsAt},
			apiListener{Listener: m.redirect, handler: http.HandlerFunc(m.answerPlain), operatorsAt: operatorsAt})
	}
	return slices.DeleteFunc(all, func(l apiListener) bool { return l.Listener == nil })
}

// Close stops the node and releases its resources.
func (m *Machine) Close() error { return errors.Join(m.parts.close(), m.base.close()) }

// leave announces that this node stops, so that the others need not detect it.
func (m *Machine) leave() error {
	if m.swim.DisplacedBy() != nil {
		return m.swim.Close() // the other process keeps the identity
	}
	ctx, cancel := context.WithTimeout(context.Background(), leaveTime)
	defer cancel()
	if err := m.swim.Leave(ctx); err != nil {
		// The others will detect it. If all nodes stop at once, there is nobody to notify.
		m.log.Debug("could not notify the other nodes", "error", err)
	}
	return m.swim.Close()
}

// faults implements httpapi.Faults.
type faults struct{ m *Machine }

func (to faults) Inject(f apitypes.Faults) {
	blocked := func(id p2p.NodeID) bool { return slices.Contains(f.Block, string(id)) }
	to.m.host.Block(blocked)
	to.m.swim.Block(blocked)
	to.m.host.LimitUplink(f.Uplink)
}

// advertised returns the address at which others reach a listener on addr.
func advertised(cfg config.Config, addr string, l net.Listener) (string, error) {
	_, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		return "", err
	}
	host, err := cfg.AdvertiseHost(addr)
	return net.JoinHostPort(host, port), err
}

// peersFile stores the gossip addresses of members between runs.
type peersFile string

func (f peersFile) load(log *slog.Logger) []string {
	b, err := os.ReadFile(string(f))
	var addrs []string
	if err == nil {
		err = json.Unmarshal(b, &addrs)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		log.Warn("could not read the saved peer list; --join still works", "file", string(f), "error", err)
	}
	return addrs
}

func (f peersFile) save(addrs []string, log *slog.Logger) {
	b, err := json.Marshal(addrs)
	if err == nil {
		temporary := string(f) + ".new"
		if err = os.WriteFile(temporary, b, 0o600); err == nil {
			err = os.Rename(temporary, string(f))
		}
	}
	if err != nil {
		log.Warn("could not save the peer list", "file", string(f), "error", err)
	}
}
