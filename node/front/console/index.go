package console

import (
	"cmp"
	"html/template"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
)

const indexFile = "index.html"

// sections are the first segments of the app's paths, which web/src/shell/routes.ts lists in full.
// Profiles, posts and hashtags have public pages, from which a script takes members on to the app.
var sections = []string{
	"", "blocked", "bookmarks", "channel", "cluster", "confirm", "filters", "followers", "following", "friends", "home", "jobs", "join",
	"likes", "list", "lists", "login", "me", "mentions", "menu", "messages", "moderation", "muted", "notifications", "post", "public",
	"reset", "scheduled", "search", "settings", "share", "tags", "user", "welcome",
}

// IsView reports whether the page of the app is served at a path.
func IsView(path string) bool {
	section, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return slices.Contains(sections, section)
}

// Frame is what varies in the app's page.
type Frame struct {
	// Apart omits the operator views, for a listener without operator routes.
	Apart bool
	// Head has the title and the tags for previews. Intro is shown by browsers without JavaScript.
	// Both have defaults.
	Head, Intro template.HTML
}

func (f Frame) fill(page []byte) []byte {
	root := "<html"
	if f.Apart {
		root += " data-apart"
	}
	return []byte(strings.NewReplacer(
		"<html", root,
		"<!--head-->", string(cmp.Or(f.Head, "<title>Grapevine</title>")),
		"<!--intro-->", string(cmp.Or(f.Intro, `<p class="empty">This site needs JavaScript.</p>`)),
	).Replace(string(page)))
}

// Index serves the app's page. It keeps the latest one, so that it is rarely compressed. The zero
// Index is ready to use.
type Index struct{ last atomic.Pointer[framed] }

type framed struct {
	Frame
	page asset
}

// Serve answers a request with the page in a frame.
func (i *Index) Serve(w http.ResponseWriter, r *http.Request, f Frame) {
	last := i.last.Load()
	if last == nil || last.Frame != f {
		source, _ := fs.ReadFile(bundle, indexFile) // it is embedded
		last = &framed{f, newAsset(indexFile, f.fill(source))}
		i.last.Store(last)
	}
	last.page.ServeHTTP(w, r)
}
