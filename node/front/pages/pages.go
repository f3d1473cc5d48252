// Package pages is the front that serves a community's public pages and feeds, which need no
// JavaScript. It is mounted on node/front/gateway.
//
// It calls the services as a visitor and never reads a token or a cookie, so a page is the same for
// everybody who reads a language, and proxies may cache it. A script takes members on to the console.
// Templates get plain strings, never markup, so html/template escapes everything that people wrote.
package pages

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"grapevine/node/front/gateway"
	"grapevine/node/locales"
	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/emoji"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/timeline"
	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// Config holds the services that the front calls. Only PublicURL and Foreign are optional.
type Config struct {
	Gateway *gateway.Gateway
	// PublicURL is the prefix of all absolute URLs. If it is empty, the request's address is used.
	PublicURL string

	Rules      Rules
	Users      *users.Service
	Graph      *graph.Service
	Posts      *posts.Service
	Timelines  *timeline.Service
	Moderation *moderation.Service
	Emoji      *emoji.Service
	Foreign    *oldids.Map
}

// Rules is what the front needs of services/moderation/policy.
type Rules interface {
	// AdmitVisitor fails unless people without an account may read the community.
	AdmitVisitor(ctx context.Context) error
}

// Front implements gateway.Front.
type Front struct {
	Config
	routes    []route
	mounted   http.Handler
	templates func(*locales.Locale) templates // parsed on first use, not at node startup

	community   atomic.Pointer[social.Community] // the latest that was read
	introducing sync.Mutex                       // held while Introduce reads the community
}

// visitor is the viewer of every page.
var visitor social.Identity

// New returns the front.
func New(cfg Config) *Front {
	cfg.PublicURL = strings.TrimSuffix(cfg.PublicURL, "/")
	f := &Front{Config: cfg, routes: routes(), templates: locales.Once(parseTemplates)}
	f.mounted = cfg.Gateway.Mount(f)
	return f
}

// Before returns a handler that serves the paths of this front, and passes all others to next.
func (f *Front) Before(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if route, _ := f.match(r.URL.EscapedPath()); route != nil {
			f.mounted.ServeHTTP(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Policy implements gateway.Front.
func (f *Front) Policy(r *http.Request) gateway.Policy {
	p := gateway.Policy{Session: true, Compress: true}
	if r.Method == http.MethodPost {
		p.MaxBody = maxForm
	}
	return p
}

// Serve implements gateway.Front.
func (f *Front) Serve(x *gateway.Exchange) {
	v := f.newVisit(x)
	route, values := f.match(x.Request.URL.EscapedPath())
	v.values, x.Request.Pattern = values, "GET "+route.pattern
	if x.Request.Method == http.MethodPost && slices.Contains(route.methods, http.MethodPost) {
		x.Request.Pattern = "POST " + route.pattern
	}
	if strings.HasSuffix(route.pattern, ".rss") { // a feed is the same for all who subscribe
		v.Locale = locales.English()
	}
	v.isEmbed = strings.HasSuffix(route.pattern, embedSuffix)
	var err error
	switch {
	case !slices.Contains(route.methods, x.Request.Method):
		allowed := strings.Join(route.methods, ", ")
		x.Header().Set("Allow", allowed)
		err = gateway.NewError(gateway.WrongMethod, "", "this path allows "+allowed)
	case route.access == visitors:
		err = f.Rules.AdmitVisitor(v.ctx)
	}
	if id := values["id"]; err == nil && id != "" && strings.HasPrefix(route.pattern, "/@") {
		values["id"], err = f.Foreign.ID(v.ctx, schema.ForeignPost, id)
	}
	if err == nil {
		err = route.serve(v)
	}
	if err != nil {
		v.fail(err)
	}
}
