package console

import (
	"cmp"
	"html/template"
	"net/http"
	"strings"
	"sync/atomic"
)

const indexFile = "assets/index.html"

// Frame is what varies in the page at /.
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

// Index serves the page at /. It keeps the latest one, so that it is rarely compressed. The zero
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
		source, _ := embedded.ReadFile(indexFile) // it is embedded
		last = &framed{f, newAsset(indexFile, f.fill(source))}
		i.last.Store(last)
	}
	last.page.ServeHTTP(w, r)
}
