package httpapi

import (
	"net/http"
	"strings"

	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
)

// Pages is what this front needs of node/front/pages.
type Pages interface {
	// Introduce returns a frame that describes the community, in the request's language.
	Introduce(x *gateway.Exchange) console.Frame
	// NotFound answers with a 404 in HTML.
	NotFound(x *gateway.Exchange)
}

// consoleRoutes registers the console's files. See noRoute for its other paths than /.
func (a *api) consoleRoutes() {
	files, err := console.Files()
	if err != nil {
		panic(err) // they are embedded
	}
	a.handle("GET /{$}", anyone.with(open), a.serveConsole)
	for path := range files {
		a.handle("GET "+path, anyone.with(open), func(w http.ResponseWriter, r *http.Request) { a.serveConsoleFile(w, r) })
	}
}

// serveConsoleFile serves a file of this build or of a peer's, and reports whether there is one.
func (a *api) serveConsoleFile(w http.ResponseWriter, r *http.Request) bool {
	file := a.Builds.File(r, exchangeOf(r.Context()).FromPeer())
	if file != nil {
		file.ServeHTTP(w, r)
	}
	return file != nil
}

func (a *api) serveConsole(w http.ResponseWriter, r *http.Request) {
	var frame console.Frame
	if a.Pages != nil {
		frame = a.Pages.Introduce(exchangeOf(r.Context()).Exchange)
	}
	frame.Apart = adminOf(r.Context()) != ""
	if !exchangeOf(r.Context()).FromPeer() {
		frame.Entries = a.Builds.Entries(r.Context())
	}
	a.consolePage.Serve(w, r, frame)
}

func isRead(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

// wantsPage reports whether a browser has navigated to a path outside the API.
func wantsPage(r *http.Request) bool {
	return isRead(r) && !isVersioned(r.URL.Path+"/") && strings.Contains(r.Header.Get("Accept"), "text/html")
}
