package console

import (
	"cmp"
	"html/template"
	"io/fs"
	"net/http"
	"slices"
	"strings"
	"sync"
)

const indexFile = "index.html"

// sections are the first segments of the app's paths, which web/src/shell/routes.ts lists in full.
// Profiles, posts and hashtags have public pages, from which a script takes members on to the app.
var sections = []string{
	"", "blocked", "bookmarks", "channel", "cluster", "confirm", "filters", "followers", "following", "friends", "home", "jobs", "join",
	"likes", "list", "lists", "login", "me", "mentions", "menu", "messages", "moderation", "muted", "notifications", "post", "public",
	"reset", "scheduled", "search", "settings", "share", "sso", "tags", "user", "welcome",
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
	// Language and Direction are the lang and dir of Head and Intro; the default is English. The app
	// replaces them with its own.
	Language, Direction string
	// Head has the title and the tags for previews. Intro is shown by browsers without JavaScript.
	// Both have defaults.
	Head, Intro template.HTML
	// Entries, unless empty, replaces the tags that load the app's files, to load those of another build.
	Entries string
}

func (f Frame) fill(page []byte) []byte {
	root := `<html lang="` + f.Language + `" dir="` + f.Direction + `"`
	if f.Apart {
		root += " data-apart"
	}
	if f.Entries != "" {
		page = entryTag.ReplaceAll(page, nil)
	}
	return []byte(strings.NewReplacer(
		"</head>", f.Entries+"</head>",
		`<html lang="en"`, root,
		"<!--head-->", string(cmp.Or(f.Head, "<title>Grapevine</title>")),
		"<!--intro-->", string(cmp.Or(f.Intro, `<p class="empty">This site needs JavaScript.</p>`)),
	).Replace(string(page)))
}

// maxFrames is the number of pages that an Index keeps: enough for each language on each listener.
const maxFrames = 32

// Index serves the app's page. It keeps the latest ones, so that they are rarely compressed. The zero
// Index is ready to use.
type Index struct {
	mu    sync.Mutex
	pages map[Frame]asset
}

// Serve answers a request with the page in a frame.
func (i *Index) Serve(w http.ResponseWriter, r *http.Request, f Frame) {
	f.Language, f.Direction = cmp.Or(f.Language, "en"), cmp.Or(f.Direction, "ltr")
	w.Header().Set("Content-Language", f.Language)
	i.page(f).ServeHTTP(w, r)
}

func (i *Index) page(f Frame) asset {
	i.mu.Lock()
	defer i.mu.Unlock()
	page, ok := i.pages[f]
	if ok {
		return page
	}
	if i.pages == nil || len(i.pages) >= maxFrames {
		i.pages = map[Frame]asset{}
	}
	source, _ := fs.ReadFile(bundle, indexFile) // it is embedded
	page = newAsset(indexFile, f.fill(source))
	page.vary += ", Accept-Language"
	i.pages[f] = page
	return page
}
