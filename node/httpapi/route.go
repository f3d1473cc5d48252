package httpapi

import (
	"net/http"
	"strings"
	"time"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// route is all that a route needs besides its handler. It is declared where the route is registered, and
// testdata/routes.txt lists the result.
type route struct {
	need  access
	scope social.Scope // that the token of an OAuth app must have
	// policy has what the traits set. Policy completes it for each request.
	policy gateway.Policy

	isOpen, isFile, hasTokenInQuery, writesNothing, isRateLimited bool
}

// declaration is a route, or an access for one without a scope or traits.
type declaration interface{ with(...trait) route }

// with declares a route that OAuth apps cannot use for an account. That is right for one that manages credentials, or
// creates something that would give access beyond a token's scopes or after its revocation.
func (need access) with(traits ...trait) route { return need.scoped(noApps, traits...) }

// scoped declares a route that an OAuth app can use with a scope.
func (need access) scoped(scope social.Scope, traits ...trait) route {
	return route{need: need, scope: scope, policy: gateway.Policy{MaxBody: MaxBody, Compress: true}}.with(traits...)
}

func (rt route) with(traits ...trait) route {
	for _, apply := range traits {
		apply(&rt)
	}
	return rt
}

// A trait is a way in which a route differs from a short exchange of JSON that a members-only community keeps
// from visitors.
type trait func(*route)

// open has a members-only community serve the route without an account.
func open(rt *route) { rt.isOpen = true }

// exempt has the route served even when the node is too busy for anything else.
func exempt(rt *route) { rt.policy.Exempt = true }

// slow is for a route that hashes a password, waits for another server, or does much work.
func slow(rt *route) { rt.policy.Slow = true }

// showsProgress is for a route that clients poll while they wait for background work.
func showsProgress(rt *route) { rt.policy.Progress = true }

// takesUpload leaves the body to the handler, which has limits of its own.
func takesUpload(rt *route) { rt.policy.MaxBody, rt.policy.Slow = 0, true }

// takesUpTo replaces MaxBody.
func takesUpTo(bytes int64) trait { return func(rt *route) { rt.policy.MaxBody = bytes } }

// servesFile is for a download. A signature in its URL replaces an account.
func servesFile(rt *route) { rt.isFile, rt.policy.Slow, rt.policy.Compress = true, true, false }

// streams is for a reply that lasts until one side ends it.
func streams(rt *route) { rt.policy.Stream, rt.policy.Compress = true, false }

// takesTokenInQuery is for browsers, which cannot add a header to a stream's request.
func takesTokenInQuery(rt *route) { rt.hasTokenInQuery = true }

// waits is for a long poll.
func waits(most time.Duration) trait { return func(rt *route) { rt.policy.LongPoll = most } }

// prefersHome forwards a read to the account's home node. Clients of /v1 send session tokens, so it is only for a
// route for which that node's caches save more than the hop costs.
func prefersHome(rt *route) { rt.policy.PreferHome = true }

// writesNothing is for a POST that succeeds without changing rows, such as a login.
func writesNothing(rt *route) { rt.writesNothing = true }

// rateLimited documents the headers of a rate limit.
func rateLimited(rt *route) { rt.isRateLimited = true }

// handle routes a pattern to a handler that checks its own tokens.
func (a *api) handle(pattern string, d declaration, h http.HandlerFunc) {
	a.declared[pattern] = d.with()
	a.mux.HandleFunc(pattern, h)
}

// routeOf returns the route of a request, which may be that of noRoute.
func (a *api) routeOf(r *http.Request) route {
	if strings.HasPrefix(r.URL.Path, oldids.FilesPath) { // useOwnPath has not translated it yet
		return anyone.with(servesFile)
	}
	_, pattern := a.mux.Handler(r)
	return a.declared[pattern]
}
