package httpapi

import (
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2/queryparam"

	"grapevine/node/apitypes"
	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
)

// Policy implements gateway.Front.
func (a *api) Policy(r *http.Request) gateway.Policy {
	a.setUp()
	rt, path := a.routeOf(r), r.URL.Path
	p := rt.policy
	if !isVersioned(path) {
		// Operators need the console most when the node is busy. Its views have no routes: see noRoute.
		p.Exempt, p.MaxBody = p.Exempt || console.IsView(path) || console.IsFile(path), 0
		return p
	}
	p.Session, p.NameHome = true, true
	if r.Body == http.NoBody {
		p.MaxBody = 0
	}
	if p.PreferHome {
		usesCaches := queryparam.Get(r.URL.RawQuery, "consistency") != "quorum"
		p.PreferHome = usesCaches && r.Method == http.MethodGet
	}
	if !strings.HasPrefix(path, "/v1/cluster/") {
		p.CORS = &cors
	}
	if rt.hasTokenInQuery {
		p.Token = r.URL.Query().Get("access_token")
	}
	return p
}

var cors = gateway.CORS{
	RequestHeaders: strings.Join([]string{
		"Authorization", "Content-Type", "If-None-Match", "Last-Event-ID", apitypes.HeaderIdempotency, apitypes.HeaderRequestID, apitypes.HeaderSession,
		apitypes.HeaderHome, "Traceparent", "Tracestate",
	}, ", "),
	ReplyHeaders: strings.Join([]string{
		"ETag", "Location", "RateLimit", "RateLimit-Policy", "Retry-After", apitypes.HeaderCopies, apitypes.HeaderRequestID, apitypes.HeaderSession,
		apitypes.HeaderHome, apitypes.HeaderNode,
	}, ", "),
}

// isVersioned reports whether a path belongs to the /v1 API, unlike probes, docs and the console.
func isVersioned(path string) bool { return strings.HasPrefix(path, "/v1/") }
