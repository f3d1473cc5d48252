package pages

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// access says who is served by a route.
type access int

const (
	visitors access = iota // anyone, unless the community is for members only
	everyone               // the route shows nothing about members
)

// route serves the paths that match a pattern. http.ServeMux cannot match a part of a segment, as in
// /@{name}.rss.
type route struct {
	pattern  string
	access   access
	serve    func(*visit) error
	segments []string
	methods  []string
}

func newRoute(pattern string, who access, serve func(*visit) error) route {
	return route{pattern, who, serve, strings.Split(pattern[1:], "/"), []string{http.MethodGet, http.MethodHead}}
}

// withForm lets a route take the form of its page.
func (r route) withForm() route {
	r.methods = append(r.methods, http.MethodPost)
	return r
}

// routes returns the route table. The first match applies.
func routes() []route {
	return slices.Concat(accountRedirects(), []route{
		newRoute("/@{name}.rss", visitors, postsTab.feed),
		newRoute("/@{name}", visitors, postsTab.page),
		newRoute("/@{name}/with_replies.rss", visitors, repliesTab.feed),
		newRoute("/@{name}/with_replies", visitors, repliesTab.page),
		newRoute("/@{name}/media.rss", visitors, mediaTab.feed),
		newRoute("/@{name}/media", visitors, mediaTab.page),
		newRoute("/@{name}/tagged/{tag}.rss", visitors, withTag(tab.feed)),
		newRoute("/@{name}/tagged/{tag}", visitors, withTag(tab.page)),
		newRoute("/@{name}"+followSuffix, visitors, followPage).withForm(),
		newRoute("/@{name}/{id}", visitors, threadPage),
		newRoute("/@{name}/{id}"+embedSuffix, visitors, embedPage),
		newRoute(oEmbedPath, visitors, oEmbed),
		newRoute(oEmbedPath+".json", visitors, oEmbed),
		newRoute("/@{name}/{id}/history", visitors, historyPage),
		newRoute("/@{name}/{id}"+replySuffix, visitors, replyPage).withForm(),
		newRoute("/@{name}/{rest...}", visitors, func(*visit) error { return errNotFound }),
		newRoute("/tags/{tag}.rss", visitors, tagFeed),
		newRoute("/tags/{tag}", visitors, tagPage),

		newRoute("/about", everyone, aboutPage),
		newRoute(termsPath, everyone, documentPage(social.Terms, termsPath)),
		newRoute("/terms", everyone, documentPage(social.Terms, termsPath)),
		newRoute(privacyPath, everyone, documentPage(social.PrivacyPolicy, privacyPath)),
		newRoute("/robots.txt", everyone, robots),
		newRoute("/manifest.webmanifest", everyone, manifest),
		newRoute("/favicon.ico", everyone, redirectToIcon(social.IconTab)),
		newRoute("/apple-touch-icon.png", everyone, redirectToIcon(social.IconSmall)),
		newRoute(accentPrefix+"{colour}.css", everyone, accentSheet),
	}, staticRoutes(), redirectRoutes())
}

// match returns the route of an escaped path, or nil, and the values of its wildcards. A trailing
// slash is ignored.
func (f *Front) match(path string) (*route, map[string]string) {
	if strings.HasPrefix(path, "/v1/") || strings.HasPrefix(path, "/api/") && !strings.HasPrefix(path, oEmbedPath) { // most requests
		return nil, nil
	}
	segments := strings.Split(strings.TrimSuffix(strings.TrimPrefix(path, "/"), "/"), "/")
	for i, escaped := range segments {
		if segments[i], _ = url.PathUnescape(escaped); segments[i] == "" {
			return nil, nil
		}
	}
	for i := range f.routes {
		if values, ok := f.routes[i].match(segments); ok {
			return &f.routes[i], values
		}
	}
	return nil, nil
}

// match compares the segments of a path with the pattern. {rest...} matches any number of segments,
// and its value is an escaped path.
func (r *route) match(segments []string) (values map[string]string, ok bool) {
	set := func(name, value string) {
		if values == nil {
			values = map[string]string{}
		}
		values[name] = value
	}
	for i, want := range r.segments {
		if want == "{rest...}" {
			var rest strings.Builder
			for _, segment := range segments[i:] {
				rest.WriteString("/" + url.PathEscape(segment))
			}
			set("rest", rest.String())
			return values, true
		}
		if i == len(segments) {
			return nil, false
		}
		prefix, wildcard, isWild := strings.Cut(want, "{")
		name, suffix, _ := strings.Cut(wildcard, "}")
		value, hasPrefix := strings.CutPrefix(segments[i], prefix)
		value, hasSuffix := strings.CutSuffix(value, suffix)
		if !hasPrefix || !hasSuffix || isWild == (value == "") {
			return nil, false
		}
		if isWild {
			set(name, value)
		}
	}
	return values, len(segments) == len(r.segments)
}

// The paths of pages. They are Mastodon's, by which apps recognize links.

const (
	loginPath   = "/login" // followed by the path that it leads on to
	termsPath   = "/terms-of-service"
	privacyPath = "/privacy-policy"
)

func profilePath(username string) string { return "/@" + url.PathEscape(username) }

func postPath(username, id string) string { return profilePath(username) + "/" + oldids.Numbered(id) }

func tagPath(tag string) string { return "/tags/" + url.PathEscape(tag) }
