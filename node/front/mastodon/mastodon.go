// Package mastodon is the front that serves Mastodon's client API. It is mounted on
// node/front/gateway and only translates: rules and storage belong to the services.
//
// There is one file per noun, with its routes, handlers and entities.
package mastodon

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"grapevine/node/front/gateway"
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/oauth"
	"grapevine/services/accounts/users"
	"grapevine/services/content/announcements"
	"grapevine/services/content/emoji"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/discovery/insights"
	"grapevine/services/discovery/search"
	"grapevine/services/discovery/trends"
	"grapevine/services/federation"
	"grapevine/services/feeds/conversations"
	"grapevine/services/feeds/filters"
	"grapevine/services/feeds/lists"
	"grapevine/services/feeds/live"
	"grapevine/services/feeds/notify"
	"grapevine/services/feeds/push"
	"grapevine/services/feeds/timeline"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/jobs/builtin"
	"grapevine/services/moderation"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store/memo"
)

// Config holds the services that the front calls. Only PublicURL, PostLimit, Foreign and Signer are optional.
type Config struct {
	// FailureIsFresh reports whether a read that has reached no owner is worth repeating.
	FailureIsFresh func() bool
	// MayBeSplit reports whether nodes that cannot be reached may have new posts.
	MayBeSplit func() bool

	Gateway *gateway.Gateway
	// PublicURL is the prefix of all absolute URLs. If it is empty, the request's address is used.
	PublicURL string
	// PostLimit is the limit that Publishing applies. Replies report the remaining quota.
	PostLimit *ratelimit.Limiter
	Now       func() time.Time
	// Version is the program's version.
	Version string
	// Announce makes an account's streams, on all nodes, reload its filters, hashtags and lists.
	Announce func(ctx context.Context, user string)

	Users         *users.Service
	OAuth         *oauth.Service
	Graph         *graph.Service
	Posts         *posts.Service
	Publishing    Publishing
	Media         *media.Service
	Signer        *media.Signer
	Emoji         *emoji.Service
	Federation    *federation.Service
	Foreign       *oldids.Map
	Timelines     *timeline.Service
	Lists         *lists.Service
	Notifications *notify.Service
	Push          *push.Service
	Search        *search.Service
	Trends        *trends.Service
	Moderation    *moderation.Service
	Announcements *announcements.Service
	Filters       *filters.Service
	Conversations *conversations.Service
	Live          *live.Service
	Census        *insights.Census
	Jobs          *jobs.Service
	Scheduler     *builtin.Service
	Cache         *memo.Cache
}

// Publishing is what the front needs of services/content/publishing.
type Publishing interface {
	Post(ctx context.Context, who social.Identity, in social.NewPost, at *time.Time) (*social.Post, *social.Job, error)
	RepostAs(ctx context.Context, who social.Identity, id string, v social.Visibility) error
	Redraft(ctx context.Context, who social.Identity, p *social.Post) ([]social.Media, error)
	Complain(ctx context.Context, who social.Identity, c social.Complaint) (last social.Report, category string, err error)
	Upload(ctx context.Context, who social.Identity, file io.Reader, description string) (social.Media, error)
	SetPicture(ctx context.Context, who social.Identity, user social.User, place media.Place, file io.Reader) (social.User, error)
}

// Front implements gateway.Front. Its fields do not change after New.
type Front struct {
	Config
	mux             *http.ServeMux
	table           []*route
	mounted         http.Handler
	encodedAccounts memo.Table[*encodedAccount]
	encoded         memo.Table[*encodedStatus]
}

// New returns the front.
func New(cfg Config) *Front {
	cfg.PublicURL = strings.TrimSuffix(cfg.PublicURL, "/")
	f := &Front{Config: cfg, mux: http.NewServeMux(), encodedAccounts: newAccountCache(cfg.Cache), encoded: newStatusCache(cfg.Cache)}
	f.routes()
	f.mux.HandleFunc("/", f.noRoute)
	f.mounted = cfg.Gateway.Mount(f)
	return f
}

// routes fills the route table.
func (f *Front) routes() {
	f.oauthRoutes()
	f.accountRoutes()
	f.profileRoutes()
	f.relationRoutes()
	f.statusRoutes()
	f.postingRoutes()
	f.markRoutes()
	f.quoteRoutes()
	f.pollRoutes()
	f.scheduledRoutes()
	f.mediaRoutes()
	f.emojiRoutes()
	f.listRoutes()
	f.searchRoutes()
	f.discoveryRoutes()
	f.reportRoutes()
	f.adminAccountRoutes()
	f.adminReportRoutes()
	f.domainBlockRoutes()
	f.adminDomainRoutes()
	f.adminSignUpRoutes()
	f.handle("POST /api/v1/admin/measures", member, "admin:read", (*call).measures)
	f.announcementRoutes()
	f.unsupportedRoutes()

	f.timelineRoutes()

	f.notificationRoutes()
	f.markerRoutes()
	f.conversationRoutes()
	f.filterRoutes()
	f.threadMuteRoutes()
	f.pushRoutes()

	f.instanceRoutes()
	f.tagRoutes()
	f.streamingRoutes()
	f.webRoutes()
	f.webFingerRoutes()
}

// prefixes are the path prefixes of this front.
var prefixes = []string{"/api/", "/oauth/", "/nodeinfo/", "/.well-known/", "/avatars/", "/headers/"}

// Before returns a handler that serves the paths of this front, and passes all others to next.
func (f *Front) Before(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == healthPath || slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(r.URL.Path, p) }) {
			f.mounted.ServeHTTP(w, routable(r))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// routable returns a request without a trailing slash, which the mux would not match.
func routable(r *http.Request) *http.Request {
	if !strings.HasSuffix(r.URL.Path, "/") {
		return r
	}
	r = r.Clone(r.Context())
	r.URL.Path, r.URL.RawPath = strings.TrimRight(r.URL.Path, "/"), ""
	return r
}
