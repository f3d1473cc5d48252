package httpapi

import (
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// Policy implements gateway.Front.
func (a *api) Policy(r *http.Request) gateway.Policy {
	a.setUp()
	path := r.URL.Path
	p := gateway.Policy{
		Exempt:   isProbe(path) || isConsole(path),
		Stream:   isLive(path),
		Slow:     isSlow(r),
		Compress: !isLive(path) && !isContent(path),
		LogPath:  loggedPath(r),
	}
	if !isVersioned(path) {
		return p
	}
	p.Session, p.NameHome = true, true
	if r.Body != http.NoBody && !isUpload(r) && a.hasRoute(r) {
		p.MaxBody = bodyLimit(path)
	}
	if r.Method == http.MethodGet && queryparam.Get(r.URL.RawQuery, "consistency") != "quorum" { // which uses no cache
		_, pattern := a.mux.Handler(r)
		p.PreferHome = forwarded[pattern]
	}
	if !strings.HasPrefix(path, "/v1/cluster/") {
		p.CORS = &cors
	}
	if isLease(r) {
		p.LongPoll = social.MaxLeaseWait * time.Second
	}
	if path == streamPath {
		p.Token = r.URL.Query().Get("access_token")
	}
	return p
}

// forwarded has the patterns of the reads that an account's home node serves. Clients of /v1 send
// session tokens, so a route belongs here only if that node's caches save more than the hop costs.
var forwarded = map[string]bool{
	"GET /v1/timelines/home":       true,
	"GET /v1/timelines/mentions":   true,
	"GET /v1/timelines/lists/{id}": true,
	"GET /v1/notifications":        true,
	"GET /v1/conversations":        true,
}

var cors = gateway.CORS{
	RequestHeaders: strings.Join([]string{
		"Authorization", "Content-Type", "If-None-Match", "Last-Event-ID", apitypes.HeaderIdempotency, apitypes.HeaderRequestID, apitypes.HeaderSession,
		apitypes.HeaderHome, "Traceparent", "Tracestate",
	}, ", "),
	ReplyHeaders: strings.Join([]string{
		"ETag", "Location", "RateLimit", "RateLimit-Policy", "Retry-After", apitypes.HeaderCopies, apitypes.HeaderRequestID, apitypes.HeaderSession,
		apitypes.HeaderHome,
	}, ", "),
}

// isVersioned reports whether a path belongs to the /v1 API, unlike probes, docs and the console.
func isVersioned(path string) bool { return strings.HasPrefix(path, "/v1/") }

// isLive reports whether a path is that of a stream that lasts until one side ends it.
func isLive(path string) bool { return path == streamPath || path == changesPath }

// isProbe reports whether a path must be served even when the node is too busy for
// anything else.
func isProbe(path string) bool {
	return path == "/healthz" || path == "/readyz" || path == "/metrics"
}

// checksPassword reports whether a request hashes a password, and so waits in a queue that has its
// own limit.
func checksPassword(r *http.Request) bool {
	switch r.Method + " " + r.URL.Path {
	case "POST /v1/users", "POST /v1/sessions", "POST /v1/appeals", "POST /v1/suspended/export", "POST /v1/suspended/delete", "POST /v1/passkeys/challenges":
		return true
	}
	switch r.Method + " " + path.Base(r.URL.Path) {
	case "PUT password", "PUT email", "POST two-factor", "POST disable", "POST move", "POST options", "POST remove", "POST unlink", "POST deletion":
		return true
	}
	return strings.HasPrefix(r.URL.Path, resetsPath)
}

// asksOtherServers reports whether a request may wait for another server.
func asksOtherServers(path string) bool {
	return path == resolvePath || strings.HasSuffix(path, "/aliases") || path == relaysPath || strings.HasPrefix(path, subscriptionsPath) ||
		strings.HasPrefix(path, "/v1/sso/") || path == "/v1/cluster/sso"
}

// isUpload reports whether a request's body has limits of its own.
func isUpload(r *http.Request) bool {
	return r.URL.Path == restorePath || r.URL.Path == bulkPath || r.URL.Path == takeoverPath || r.URL.Path == blocklistPath || isRuleImport(r) || isImport(r) || isMediaUpload(r)
}

func isSlow(r *http.Request) bool {
	switch path := r.URL.Path; path {
	case bulkActionsPath, purgePlanPath, "/v1/moderation/actions", backupListPath, autoDeleteCountPath:
		return true
	default:
		return checksPassword(r) || isUpload(r) || strings.HasSuffix(path, "/export") || isPreview(path) ||
			asksOtherServers(path) || isContent(path)
	}
}
