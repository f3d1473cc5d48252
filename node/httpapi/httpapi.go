// Package httpapi is the front that serves /v1, the probes, the docs and the console. It is
// mounted on node/front/gateway, and has one file per noun.
//
// Operations are declared with huma, which validates their input and generates the
// OpenAPI document from the same declarations.
package httpapi

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/apitypes"
	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
	"grapevine/services/content/media"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

//go:generate go test -run TestTheCommittedOpenAPIDocumentIsCurrent|TestTheClientSpeaksEveryRoute|TestTheTableOfRoutes -update .

// Config configures the API. The services, from Users to Inspector, Gateway and Encoder are required.
type Config struct {
	Users         Users
	Graph         Graph
	Posts         Posts
	Publishing    Publishing
	Previews      Previews
	Media         Media
	Emoji         Emoji
	Timelines     Timelines
	Live          Live
	Changes       ChangeFeed
	Applications  Applications
	Search        Search
	Federation    Federation
	Trends        Trends
	Lists         Lists
	Notifications Notifications
	Conversations Conversations
	Filters       Filters
	Channels      Channels
	Moderation    Moderation
	Announcements Announcements
	Security      Security
	Passkeys      Passkeys
	SignOn        SignOn
	Webhooks      Webhooks
	Jobs          Jobs
	Background    Background
	AccessKeys    AccessKeys
	Takeout       Takeout
	Bulk          Bulk
	Takeover      Takeover
	Insights      Insights
	Cluster       Cluster
	Backups       Backups
	Restoring     Restoring
	AccessList    AccessList
	Inspector     Inspector
	Gateway       *gateway.Gateway
	Encoder       *PostEncoder
	// Apps, when not nil, lets an app's own token, which has no account, read public data.
	Apps Apps
	// Foreign, when not nil, translates the paths of a server that the community has taken over.
	Foreign *oldids.Map
	// Signer, when not nil, signs the media URLs of a members-only community.
	Signer *media.Signer
	// Pages, when not nil, describes the community at /, and answers browsers that ask for an unknown path.
	Pages Pages
	// Builds, when not nil, has the web app of nodes that run another build.
	Builds *console.Builds
	// Faults, when not nil, mounts POST /v1/unsafe/faults.
	Faults   Faults
	Rotation Rotation
	Upgrade  Upgrade

	ClusterSettings ClusterSettings
	SendTestEmail   func(ctx context.Context, to string) error
	JoinTokens      JoinTokens
	BackupList      BackupList
	AdminOverview   func(context.Context, social.Identity) (apitypes.AdminOverview, error)
	SendsEmail      func() bool
	LostFiles       LostFiles

	// Secrets encrypts cursors and event ids.
	Secrets *secrets.Keyring
	// Log receives errors; nil means slog.Default(). Tokens, passwords and user content are never
	// logged.
	Log *slog.Logger
	// Metrics is served at /metrics. Nil means a new registry.
	Metrics *prometheus.Registry
	// Process is served with Metrics. It may be nil.
	Process prometheus.Gatherers
}

// MaxBody is the maximum size of a request body in bytes, except for uploads.
const MaxBody = 64 << 10

// api is the handler. Its fields are set by New and not changed after.
type api struct {
	Config
	http.Handler // the gateway's, which calls Serve

	mux       *http.ServeMux
	declared  map[string]route // by pattern
	huma      huma.API
	lazy      *lazyMux
	setUp     func()                 // registers the routes on the first request, because that takes longer than the rest of node startup
	openapi   func() ([]byte, error) // generated on first use
	profiling sync.Mutex             // held while a profile is recorded
	seals     seals

	consolePage console.Index
}

// New returns the handler of a node's HTTP API.
func New(c Config) (http.Handler, error) {
	c.Log, c.Metrics = cmp.Or(c.Log, slog.Default()), cmp.Or(c.Metrics, prometheus.NewRegistry())
	a := &api{Config: c, seals: newSeals(c.Secrets), mux: http.NewServeMux(), declared: map[string]route{}}
	exactNames()
	a.lazy = &lazyMux{ServeMux: a.mux}
	a.huma = humago.New(a.lazy, a.humaConfig())
	a.setUp = sync.OnceFunc(a.routes)
	a.openapi = sync.OnceValues(a.document)
	a.Handler = a.Gateway.Mount(a)
	return a, nil
}

func (a *api) routes() {
	a.userRoutes()
	a.sessionRoutes()
	a.recoveryRoutes()
	a.factorRoutes()
	a.passkeyRoutes()
	a.signOnRoutes()
	a.identityLinkRoutes()
	a.reportRoutes()
	a.caseworkRoutes()
	a.ruleRoutes()
	a.signUpRuleRoutes()
	a.suspendedRoutes()
	a.communityRoutes()
	a.documentRoutes()
	a.announcementRoutes()
	a.takeoutRoutes()
	a.backgroundRoutes()
	a.bulkRoutes()
	a.takeoverRoutes()
	a.followRoutes()
	a.friendRoutes()
	a.blockRoutes()
	a.postRoutes()
	a.markRoutes()
	a.quoteRoutes()
	a.authorRoutes()
	a.postingDefaultsRoutes()
	a.collectionRoutes()
	a.previewRoutes()
	a.mediaRoutes()
	a.contentRoutes()
	a.emojiRoutes()
	a.timelineRoutes()
	a.followedTagRoutes()
	a.featuredTagRoutes()
	a.streamRoutes()
	a.changeRoutes()
	a.groupRoutes()
	a.applicationRoutes()
	a.applicationUserRoutes()
	a.exportRoutes()
	a.listRoutes()
	a.notificationRoutes()
	a.privateChannelRoutes()
	a.conversationRoutes()
	a.filterRoutes()
	a.webhookRoutes()
	a.jobRoutes()
	a.workerTokenRoutes()
	a.queueRoutes()
	a.keyRoutes()
	a.accessListRoutes()
	a.searchRoutes()
	a.federationRoutes()
	a.trendRoutes()
	a.clusterRoutes()
	a.planRoutes()
	a.inspectRoutes()
	a.overviewRoutes()
	a.insightRoutes()
	a.operateRoutes()
	a.secretRoutes()
	a.upgradeRoutes()
	a.setupRoutes()
	a.backupListRoutes()
	a.backupRoutes()
	a.restoringRoutes()
	a.probeRoutes()
	a.profileRoutes()
	a.docsRoutes()
	a.consoleRoutes()
	if a.Faults != nil {
		a.faultRoutes()
	}
	a.handle("/", anyone.with(open, takesUpTo(0)), a.noRoute)
}

// noRoute handles requests that match no other pattern: a view of the console, a CORS preflight, 405 if
// the path accepts other methods, and 404 otherwise.
func (a *api) noRoute(w http.ResponseWriter, r *http.Request) {
	if isRead(r) && console.IsView(r.URL.Path) {
		a.serveConsole(w, r)
		return
	}
	if isRead(r) && console.IsFile(r.URL.Path) && a.serveConsoleFile(w, r) {
		return
	}
	x, allowed := exchangeOf(r.Context()), strings.Join(a.methods(r), ", ")
	if allowed == "" && a.Pages != nil && wantsPage(r) {
		a.Pages.NotFound(x.Exchange)
	} else if allowed == "" {
		x.Fail(errUnknownPath)
	} else if !x.Preflight(allowed) {
		x.Header().Set("Allow", allowed)
		x.Fail(gateway.NewError(gateway.WrongMethod, "", "this path allows "+allowed))
	}
}

// hasRoute reports whether there is an operation for a request's method and path.
func (a *api) hasRoute(r *http.Request) bool {
	_, pattern := a.mux.Handler(r)
	return pattern != "/"
}

// methods returns the methods that a request's path accepts.
func (a *api) methods(r *http.Request) []string {
	var allowed []string
	for _, m := range []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"} {
		asked := r.Clone(r.Context())
		asked.Method = m
		if a.hasRoute(asked) {
			allowed = append(allowed, m)
		}
	}
	return allowed
}

// logger adapts slog to promhttp.
type logger struct{ log *slog.Logger }

func (l logger) Println(v ...any) { l.log.Warn("serving metrics", "error", fmt.Sprint(v...)) }
