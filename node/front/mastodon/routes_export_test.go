package mastodon

import (
	"net/http"
	"sync"

	"grapevine/services/social"
)

// Routes has the patterns of all routes, and whether each needs the token of an account.
var Routes = sync.OnceValue(func() map[string]bool {
	f := &Front{mux: http.NewServeMux()}
	f.routes()
	all := map[string]bool{}
	for _, rt := range f.table {
		all[rt.pattern] = rt.need == member || rt.need == applicant
	}
	return all
})

// RouteScopes returns the scopes of the routes that take a token, by their patterns.
func RouteScopes() map[string]social.Scope {
	f := &Front{mux: http.NewServeMux()}
	f.routes()
	scopes := map[string]social.Scope{}
	for _, rt := range f.table {
		if rt.need != anyone {
			scopes[rt.pattern] = social.Scope(rt.scope)
		}
	}
	return scopes
}
