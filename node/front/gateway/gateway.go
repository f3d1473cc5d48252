// Package gateway implements what all HTTP APIs of a node have in common: request ids, session
// tokens, authentication, admission, deadlines, trusted proxies, forwarding to an account's home
// node, CORS, compression, logs, metrics and traces. It is independent of paths and reply formats.
// An API is a Front, which says how each request is treated, serves it, and renders errors.
package gateway

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"time"

	"github.com/klauspost/compress/gzhttp"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"grapevine/node/ops/trace"
)

// Defaults and limits.
const (
	DefaultMaxInFlight = 2048
	DefaultTimeout     = 10 * time.Second
	MaxHeader          = 32 << 10        // bytes of a request's line and headers
	IdleTimeout        = 2 * time.Minute // of a connection between requests

	// maxLongPolls is the maximum number of concurrent long polls. A node accepts no more than 512
	// requests from a peer, and each long poll may hold one.
	maxLongPolls = 400
)

// Config configures a Gateway. Users is required.
type Config struct {
	Users Authenticator
	// Visitors may be nil; then the community is public.
	Visitors Visitors
	// IsOperatorToken identifies the operator. If it is nil, nobody is the operator.
	IsOperatorToken func(token string) bool
	// Closed, if not nil, returns why the node refuses requests, or "". Exempt requests, the operator's
	// and those for /v1/cluster are served anyway.
	Closed func() string
	// Refuses, if not nil, reports whether a request's client has no access. Exempt requests and the operator's are served anyway.
	Refuses func(context.Context) bool
	// Revoked, if not nil, reports whether the node is barred from its cluster. It then serves only probes and metrics.
	Revoked func() bool
	// NoteUse, if not nil, is called for each request that background work should yield to: those that are
	// subject to admission, unless they are slow or poll.
	NoteUse func()
	// MaxInFlight limits the requests served at once and, separately, the requests whose bodies are
	// still being read; 0 means DefaultMaxInFlight. The limit falls while requests take longer than
	// a second.
	MaxInFlight int
	// Timeout is the maximum duration of a request; 0 means DefaultTimeout.
	Timeout time.Duration
	// TrustedProxies are the networks of proxies whose forwarding headers are trusted.
	TrustedProxies []netip.Prefix
	// Cluster may be nil; then every request is served where it arrives.
	Cluster *Cluster
	// Log receives requests and errors; nil means slog.Default(). Paths, queries, headers, bodies
	// and the addresses of clients are never logged.
	Log *slog.Logger
	// Tracer and Metrics may be nil.
	Tracer  *trace.Tracer
	Metrics prometheus.Registerer
}

// Front is an HTTP API.
type Front interface {
	// Policy says how a request is treated. It does not read the body.
	Policy(r *http.Request) Policy
	// Serve answers a request that was admitted.
	Serve(x *Exchange)
	// WriteError writes the status and body of an error reply. Its headers are already set.
	WriteError(x *Exchange, e *Error)
}

// Policy is how the gateway treats a request. The zero Policy is that of a short request
// whose body the front reads itself.
type Policy struct {
	// Exempt requests bypass admission, as the operator's do.
	Exempt bool
	// Stream marks a reply that lasts until one side ends it. Streams bypass admission, so the
	// front must limit their number.
	Stream bool
	// LongPoll is how long the request may wait for something to happen, on top of the
	// timeout. Long polls have a concurrency limit of their own.
	LongPoll time.Duration
	// Slow requests take long for reasons other than load, so they do not lower the
	// concurrency limit.
	Slow bool
	// Progress marks a request that asks how far background work is, and so must not slow it down.
	Progress bool
	// Session makes reads reflect the writes in the request's session token.
	Session bool
	// Forward makes an account read its own writes through any node without a session token.
	// A request with a token goes to the account's home node, which remembers the session.
	// Streams, long polls and requests whose body was not read because of MaxBody are served
	// where they arrive, and share the session with the home node.
	Forward bool
	// Idempotent marks a write with Forward that is sent to the next owner if its reply is lost.
	Idempotent bool
	// IgnoreToken marks a route with Forward that never checks the token. It is served where it
	// arrives, so that a token cannot choose the node whose rate limits apply.
	IgnoreToken bool
	// Local makes a request with Forward be served on the node where it arrives. It is for replies
	// that are large, or that depend on the connection.
	Local bool
	// NameHome adds apitypes.HeaderHome to the reply once Authenticate has found the account. It
	// is for fronts without Forward.
	NameHome bool
	// PreferHome marks a read with NameHome that the account's home node serves more cheaply. It is
	// served where it arrives if that node fails or is slow. Its session is only the client's token.
	PreferHome bool
	// MaxBody, if positive, makes the gateway read a body of up to this many bytes before
	// admission, so that a slow sender does not count against the concurrency limit. Exchange.Body
	// returns it.
	MaxBody int64
	// Compress allows gzip and zstd for JSON, HTML and RSS of 1 KiB or more. Only replies to GET
	// are compressed: those to POST may contain secrets, which their length could reveal (BREACH).
	Compress bool
	// CORS, if not nil, lets pages of any origin make the request.
	CORS *CORS
	// Token is a bearer token that the front found elsewhere in the request. The
	// Authorization header takes precedence.
	Token string
}

// Gateway is shared by the fronts of a node, so that they share its limits.
type Gateway struct {
	cfg       Config
	admission *admission
	longPolls *admission
	bodies    *semaphore.Weighted // requests whose bodies are being read
	durations *prometheus.HistogramVec
	slowLog   *rate.Limiter
	compress  func(http.Handler) http.HandlerFunc
	forwarder *forwarder // nil without Config.Cluster
}

// New returns a Gateway. It fails if its metrics are already registered.
func New(cfg Config) (*Gateway, error) {
	cfg.MaxInFlight = cmp.Or(cfg.MaxInFlight, DefaultMaxInFlight)
	cfg.Timeout = cmp.Or(cfg.Timeout, DefaultTimeout)
	cfg.Log = WithoutAddresses(cmp.Or(cfg.Log, slog.Default()))
	compress, err := gzhttp.NewWrapper(gzhttp.ContentTypes([]string{"application/json", "text/html", "application/rss+xml"}), gzhttp.CompressionLevel(gzip.BestSpeed))
	if err != nil {
		return nil, fmt.Errorf("gateway: set up compression: %w", err)
	}
	g := &Gateway{
		cfg: cfg, admission: newAdmission(cfg.MaxInFlight), longPolls: newAdmission(maxLongPolls),
		bodies: semaphore.NewWeighted(int64(cfg.MaxInFlight)), durations: newDurations(),
		slowLog: rate.NewLimiter(slowLines, slowLines), compress: compress,
	}
	collectors := []prometheus.Collector{g.durations, g.admission}
	if cfg.Cluster != nil {
		if g.forwarder, err = newForwarder(*cfg.Cluster); err != nil {
			return nil, err
		}
		collectors = append(collectors, g.forwarder.counts)
	}
	if cfg.Metrics == nil {
		return g, nil
	}
	for _, c := range collectors {
		if err := cfg.Metrics.Register(c); err != nil {
			return nil, fmt.Errorf("gateway: register metrics: %w", err)
		}
	}
	return g, nil
}

// Mount returns the handler of a front.
func (g *Gateway) Mount(f Front) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x := &Exchange{gateway: g, front: f, policy: f.Policy(r)}
		x.inbound, _ = r.Context().Value(inboundKey{}).(*inbound)
		if x.policy.Compress && r.Method == http.MethodGet {
			g.compress(http.HandlerFunc(x.serve))(w, r)
			return
		}
		x.serve(w, r)
	})
}

type connectionKey struct{}

// Server returns an HTTP server for mounted fronts. It limits the size of headers, and has timeouts
// for headers, idle connections and slow readers, which would otherwise keep counting as requests
// in flight.
func Server(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: 5 * time.Second,
		WriteTimeout:      StallTimeout,
		IdleTimeout:       IdleTimeout,
		MaxHeaderBytes:    MaxHeader,
		ErrorLog:          slog.NewLogLogger(WithoutAddresses(log).Handler(), slog.LevelDebug),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, connectionKey{}, c)
		},
	}
}
