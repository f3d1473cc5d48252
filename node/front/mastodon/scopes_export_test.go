package mastodon

import (
	"net/http"

	"grapevine/services/social"
)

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
