// Package httpapi serves a node's HTTP API. It has one file per noun, one table that maps
// errors to replies (errors.go), and one chain of steps for all requests (exchange.go,
// limits.go, auth.go).
//
// Operations are declared with huma, which validates their input and generates the
// OpenAPI document from the same declarations. The lists and single posts that clients
// read most are sent as the services encoded them; their schemas are declared beside the
// handlers.
package httpapi

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"grapevine/node/client"
	"grapevine/node/front/console"
	"grapevine/node/ops/trace"
	"grapevine/services/changes"
)

//go:generate go test -run TestTheCommittedOpenAPIDocumentIsCurrent -update .

// Config configures the API. The services, from Users to Inspector, Compressor and OperatorToken are required.
type Config struct {
	Users         Users
	Graph         Graph
	Posts         Posts
	Previews      Previews
	Media         Media
	Timelines     Timelines
	Live          Live
	Changes       ChangeFeed
	Search        Search
	Trends        Trends
	Lists         Lists
	Notifications Notifications
	Conversations Conversations
	Channels      Channels
	Moderation    Moderation
	Security      Security
	Webhooks      Webhooks
	Jobs          Jobs
	Background    Background
	AccessKeys    AccessKeys
	Takeout       Takeout
	Bulk          Bulk
	Insights      Insights
	Cluster       Cluster
	Backups       Backups
	Inspector     Inspector
	Compressor    *Compressor
	// Faults, when not nil, mounts POST /v1/unsafe/faults.
	Faults Faults
	// OperatorToken authorizes operations on the cluster.
	OperatorToken string
	// ChangeKeys checks the keys with which applications read the change feed.
	ChangeKeys changes.Keys
	// SealKey is the key, the same on all nodes, from which that of cursors and event ids is
	// derived. Nil means a random one.
	SealKey []byte
	// Mixed reports whether some node runs a build that takes only cursors and event ids
	// that are not sealed. While it does, this node does not seal them either. Nil means
	// never.
	Mixed func() bool
	// Log receives errors; nil means slog.Default(). Tokens, passwords and texts of users
	// are never logged.
	Log *slog.Logger
	// Tracer traces requests; nil means no tracing.
	Tracer *trace.Tracer
	// Metrics is served at /metrics, and the API registers its own metrics there. Nil
	// means a new registry.
	Metrics *prometheus.Registry
	// Process is served with Metrics. It may be nil.
	Process prometheus.Gatherers
	// MaxInFlight bounds the requests served at once and, separately, the requests whose
	// bodies are still being read; 0 means DefaultMaxInFlight. The limit falls while
	// requests take longer than a second. Probes, metrics and the operator's requests are
	// exempt.
	MaxInFlight int
	// SignUpsPerMinute bounds the sign-ups from one client address; 0 means no bound.
	SignUpsPerMinute int
	// PostsPerMinute bounds the posts, reposts and messages of one account; 0 means no bound.
	PostsPerMinute int
	// TrustedProxies are the networks of proxies whose forwarding headers are believed.
	TrustedProxies []netip.Prefix
	// Timeout bounds the duration of a request; 0 means DefaultTimeout.
	Timeout time.Duration
}

// Defaults and bounds of the API.
const (
	DefaultMaxInFlight = 2048
	DefaultTimeout     = 10 * time.Second
	MaxBody            = 64 << 10 // bytes of a request body
	MaxHeader          = 32 << 10 // bytes of a request's line and headers
)

// api is the handler. Its fields are set by New and not changed after.
type api struct {
	Config
	mux       *http.ServeMux
	huma      huma.API
	metrics   *metrics
	openapi   func() ([]byte, error) // generated on first use
	admission *admission
	bodies    gate       // requests whose bodies are being read
	leases    *admission // of requests for jobs, most of which wait
	profiles  gate
	limits    *limits
	seals     seals
	slowLines *rate.Limiter

	compressed http.HandlerFunc
}

// New returns the handler of a node's HTTP API. It fails if the API's metrics are already
// registered with Config.Metrics.
func New(c Config) (http.Handler, error) {
	a := &api{Config: c, mux: http.NewServeMux(), limits: newLimits(c.SignUpsPerMinute, c.PostsPerMinute), slowLines: newSlowLines()}
	a.setDefaults()
	exactNames()
	a.admission, a.leases = newAdmission(a.MaxInFlight), newAdmission(maxLeases)
	m, err := newMetrics(a.Metrics, a.admission)
	if err != nil {
		return nil, fmt.Errorf("httpapi: registering metrics: %w", err)
	}
	a.metrics = m
	if a.seals, err = newSeals(a.SealKey, a.Mixed); err != nil {
		return nil, fmt.Errorf("httpapi: %w", err)
	}
	a.huma = humago.New(a.mux, a.humaConfig())
	a.routes()
	a.openapi = sync.OnceValues(a.document)
	a.compressed = a.Compressor.wrap(http.HandlerFunc(a.serve))
	return a, nil
}

func (a *api) setDefaults() {
	if a.Log == nil {
		a.Log = slog.Default()
	}
	if a.Metrics == nil {
		a.Metrics = prometheus.NewRegistry()
	}
	if a.MaxInFlight == 0 {
		a.MaxInFlight = DefaultMaxInFlight
	}
	if a.Timeout == 0 {
		a.Timeout = DefaultTimeout
	}
}

func (a *api) routes() {
	a.userRoutes()
	a.sessionRoutes()
	a.recoveryRoutes()
	a.factorRoutes()
	a.reportRoutes()
	a.ruleRoutes()
	a.takeoutRoutes()
	a.backgroundRoutes()
	a.bulkRoutes()
	a.followRoutes()
	a.friendRoutes()
	a.blockRoutes()
	a.postRoutes()
	a.markRoutes()
	a.collectionRoutes()
	a.previewRoutes()
	a.mediaRoutes()
	a.contentRoutes()
	a.timelineRoutes()
	a.streamRoutes()
	a.changeRoutes()
	a.groupRoutes()
	a.exportRoutes()
	a.listRoutes()
	a.notificationRoutes()
	a.privateChannelRoutes()
	a.conversationRoutes()
	a.webhookRoutes()
	a.jobRoutes()
	a.queueRoutes()
	a.keyRoutes()
	a.searchRoutes()
	a.trendRoutes()
	a.clusterRoutes()
	a.planRoutes()
	a.inspectRoutes()
	a.overviewRoutes()
	a.insightRoutes()
	a.operateRoutes()
	a.backupRoutes()
	a.probeRoutes()
	a.profileRoutes()
	a.docsRoutes()
	a.consoleRoutes()
	if a.Faults != nil {
		a.faultRoutes()
	}
	a.mux.HandleFunc("/", a.noRoute)
}

// Server returns an HTTP server with limits on the size and time of headers, on idle
// connections, and on slow readers, which would otherwise hold their places among the
// requests in flight. The handler itself bounds the body and the duration of a request.
func Server(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler:           h,
		ReadHeaderTimeout: 5 * time.Second,
		WriteTimeout:      30 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    MaxHeader,
		ConnContext:       withConnection,
		ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

// IsOrdinary reports whether a request needs nothing of its connection but a reply, so that
// node/http1 may serve it. Streams, files and what is for operators need more.
func IsOrdinary(r *http.Request) bool {
	path := r.URL.Path
	return strings.HasPrefix(path, "/v1/") && !isLive(path) && !isLease(r) && !isUpload(r) && !isContent(path) && !client.IsForOperators(path)
}

// noRoute handles requests that match no other pattern: a CORS preflight, 405 if the path
// accepts other methods, and 404 otherwise.
func (a *api) noRoute(w http.ResponseWriter, r *http.Request) {
	allowed := a.methods(r)
	if len(allowed) == 0 {
		writeFault(w, newFault(notFound, "", "there is no such path; /openapi.json lists them"))
		return
	}
	list := strings.Join(allowed, ", ")
	if r.Method == http.MethodOptions && w.Header().Get("Access-Control-Allow-Origin") != "" {
		preflight(w.Header(), list)
		w.WriteHeader(http.StatusNoContent)
		return
	}
	f := newFault(wrongMethod, "", "this path takes "+list)
	f.header.Set("Allow", list)
	writeFault(w, f)
}

// takes reports whether there is an operation for a request's method and path.
func (a *api) takes(r *http.Request) bool {
	_, pattern := a.mux.Handler(r)
	return pattern != "/"
}

// methods returns the methods that a request's path accepts.
func (a *api) methods(r *http.Request) []string {
	var allowed []string
	for _, m := range []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"} {
		asked := r.Clone(r.Context())
		asked.Method = m
		if a.takes(asked) {
			allowed = append(allowed, m)
		}
	}
	return allowed
}

// logger adapts slog to promhttp.
type logger struct{ log *slog.Logger }

func (l logger) Println(v ...any) { l.log.Warn("serving metrics", "error", fmt.Sprint(v...)) }

// consoleRoutes registers the console at / and its assets.
func (a *api) consoleRoutes() {
	files, err := console.New()
	if err != nil {
		panic(err) // they are embedded
	}
	a.mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) {
		if adminOf(r.Context()) != "" {
			files[console.Apart].ServeHTTP(w, r)
			return
		}
		files["/"].ServeHTTP(w, r)
	})
	for path, file := range files {
		if strings.HasPrefix(path, console.Prefix) {
			a.mux.Handle("GET "+path, file)
		}
	}
}

// isConsole reports whether a request is for the console's files. They bypass admission,
// because operators need the console most when the node is busy.
func isConsole(path string) bool { return path == "/" || strings.HasPrefix(path, console.Prefix) }
