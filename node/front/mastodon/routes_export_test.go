package mastodon

import (
	"net/http"
	"sync"

	"grapevine/services/social"
)

// routed is a front that has nothing but its routes.
var routed = sync.OnceValue(func() *Front {
	f := &Front{mux: http.NewServeMux()}
	f.routes()
	return f
})

// Routes has the patterns of all routes, and whether each needs the token of an account.
var Routes = sync.OnceValue(func() map[string]bool {
	all := map[string]bool{}
	for _, rt := range routed().table {
		all[rt.pattern] = rt.need == member || rt.need == applicant
	}
	return all
})

// RouteScopes returns the scopes of the routes that take a token, by their patterns.
func RouteScopes() map[string]social.Scope {
	scopes := map[string]social.Scope{}
	for _, rt := range routed().table {
		if rt.need != anyone {
			scopes[rt.pattern] = social.Scope(rt.scope)
		}
	}
	return scopes
}

// PatternOf returns the pattern of the route that serves a request, or "".
func PatternOf(r *http.Request) string {
	_, pattern := routed().mux.Handler(r)
	return pattern
}
