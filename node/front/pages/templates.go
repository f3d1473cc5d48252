package pages

import (
	"cmp"
	"embed"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strings"
	"time"

	"grapevine/node/front/console"
	"grapevine/node/locales"
	"grapevine/services/social"
)

//go:embed templates static
var embedded embed.FS

// page is what the layout needs. Content is for the page's own template.
type page struct {
	Title       string // without the community's name; empty for the community itself
	Headline    string // replaces Title in previews
	Description string // for previews and search results
	Path        string // canonical; empty for an error or a form
	Feed        string // the path of its RSS feed, if any
	HasEmbed    bool
	Image       *image // for previews; nil means the community's
	Published   time.Time
	Origin      *social.Origin // of the remote account or post that the page is a copy of; it then has no preview
	Content     any

	Community social.Community
	Base      string
	NoIndex   bool
	IsEmbed   bool
}

// image is the picture of a preview.
type image struct {
	Path, Description string
	Large             bool
}

// Preview returns the page's image, or else the community's.
func (p page) Preview() image {
	switch picture := p.Community.Picture; {
	case p.Image != nil:
		return *p.Image
	case picture != nil:
		return image{cmp.Or(picture.PreviewURL, picture.URL), picture.Description, true}
	}
	return image{Path: cmp.Or(p.Community.IconURL(social.IconLarge), largeIconPath)}
}

// templates has the templates of each kind of page, by the name of its file.
type templates map[string]*template.Template

func parseTemplates(l *locales.Locale) templates {
	shared := template.Must(template.New("").Funcs(l.Funcs()).Funcs(template.FuncMap{
		"host": hostOf,
		"iso":  func(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") },
	}).ParseFS(embedded, "templates/layout.html", "templates/parts.html", "templates/post.html", "templates/media.html"))
	all := templates{}
	for _, name := range []string{"about", "document", "embed", "error", "history", "interact", "profile", "tag", "thread"} {
		all[name] = template.Must(template.Must(shared.Clone()).ParseFS(embedded, "templates/"+name+".html"))
	}
	return all
}

const (
	staticPrefix  = "/pages/"
	iconPath      = staticPrefix + "icon-192.png"
	largeIconPath = staticPrefix + "icon-512.png"
)

func staticRoutes() (all []route) {
	names, _ := fs.Glob(embedded, "static/*") // the pattern is valid
	for _, name := range names {
		source, _ := embedded.ReadFile(name) // it is embedded
		all = append(all, newRoute(staticPrefix+strings.TrimPrefix(name, "static/"), everyone, serveFile(console.Asset(path.Base(name), source))))
	}
	return all
}

func serveFile(file http.Handler) func(*visit) error {
	return func(v *visit) error {
		file.ServeHTTP(v, v.Request)
		return nil
	}
}
