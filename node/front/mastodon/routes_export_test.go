package mastodon

import (
	"net/http"
	"sync"
)

// Routes has the patterns of all routes, and whether each needs the token of an account.
var Routes = sync.OnceValue(func() map[string]bool {
	f := &Front{mux: http.NewServeMux()}
	f.routes()
	all := map[string]bool{}
	for _, rt := range f.table {
		all[rt.pattern] = rt.need == member
	}
	return all
})
