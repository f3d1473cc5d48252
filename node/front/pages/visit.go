package pages

import (
	"bytes"
	"context"
	"encoding/hex"
	"net/http"
	"strconv"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/node/front/console"
	"grapevine/node/front/gateway"
	"grapevine/node/locales"
	"grapevine/services/content/emoji"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// caching lets proxies absorb a popular link. A deleted post stays in their caches for as long.
	caching = "public, max-age=30"

	// policy lets a page load its own files and the community's media, and nothing from other sites,
	// which would learn who reads it.
	policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; media-src 'self'; manifest-src 'self'; " +
		"base-uri 'none'; require-trusted-types-for 'script'"

	// communityWait is how long a page waits for the community's name.
	communityWait = 2 * time.Second
)

// visit is one request and its reply.
type visit struct {
	*gateway.Exchange
	*locales.Locale
	f      *Front
	ctx    context.Context
	base   string            // the prefix of absolute URLs
	values map[string]string // of the route's wildcards
	emoji  *emoji.Set

	people  map[string]social.User // by id; see meet
	noIndex bool                   // the reply has something that search engines must not index
	partial bool                   // the reply lacks something that could not be read
	isEmbed bool                   // other sites may frame it
	hasForm bool                   // which leads to another server
}

func (f *Front) newVisit(x *gateway.Exchange) *visit {
	v := &visit{Exchange: x, f: f, ctx: x.Request.Context(), base: f.PublicURL, emoji: f.Emoji.Current()}
	v.Locale = locales.Match(social.RequestLanguages(v.ctx))
	if v.base == "" {
		v.base = x.Origin()
	}
	return v
}

// community reads the community for the frame of a page, which is better shown under the default name
// than not at all.
func (v *visit) community(wait time.Duration) social.Community {
	ctx, cancel := context.WithTimeout(v.ctx, wait)
	defer cancel()
	c, err := v.readCommunity(ctx)
	if err != nil {
		v.partial = true
		return v.f.lastCommunity()
	}
	return c
}

func (v *visit) readCommunity(ctx context.Context) (social.Community, error) {
	c, err := v.f.Moderation.Community(ctx)
	if err == nil {
		v.f.community.Store(&c)
	}
	return c, err
}

// lastCommunity returns the community without a read.
func (f *Front) lastCommunity() social.Community {
	if c := f.community.Load(); c != nil {
		return *c
	}
	return social.Community{Name: social.DefaultCommunityName}
}

// show answers with a page.
func (v *visit) show(name string, p page) error { return v.showWith(http.StatusOK, name, p) }

func (v *visit) showWith(status int, name string, p page) error {
	if p.Community.Name == "" {
		p.Community = v.community(communityWait)
	}
	body, err := v.render(name, "page", p)
	if err != nil {
		return err
	}
	return v.send(status, htmlType, body)
}

const htmlType = "text/html; charset=utf-8"

// render executes a template of a page's file.
func (v *visit) render(file, name string, p page) ([]byte, error) {
	p.Base, p.NoIndex, p.IsEmbed = v.base, v.noIndex, v.isEmbed
	var body bytes.Buffer
	err := v.f.templates(v.Locale)[file].ExecuteTemplate(&body, name, p)
	return body.Bytes(), err
}

// send writes a whole reply. Only a complete and successful one may be cached.
func (v *visit) send(status int, contentType string, body []byte) error {
	h := v.Header()
	formAction, referrer := "'none'", "no-referrer"
	if v.hasForm {
		// Browsers apply form-action to the redirect too, and send the form's Origin only with a referrer.
		formAction, referrer = "'self' https:", "same-origin"
	}
	framing := "; frame-ancestors 'none'"
	if v.isEmbed {
		framing = ""
	}
	h.Set("Content-Security-Policy", policy+framing+"; form-action "+formAction)
	h.Set("Referrer-Policy", referrer)
	if contentType == htmlType {
		h.Set("Content-Language", v.Language)
		h.Add("Vary", "Accept-Language")
	}
	if v.noIndex {
		h.Set("X-Robots-Tag", "noindex")
	}
	if status == http.StatusOK && !v.partial && store.RequestOf(v.ctx).Gaps() == 0 {
		sum := xxh3.Hash128(body).Bytes()
		tag := `"` + hex.EncodeToString(sum[:]) + `"`
		h.Set("ETag", "W/"+tag) // weak, because the body may be compressed
		h.Set("Cache-Control", caching)
		if v.f.PublicURL == "" {
			h.Add("Vary", "X-Forwarded-Host, X-Forwarded-Proto")
		}
		if console.Matches(v.Request.Header.Get("If-None-Match"), tag) {
			v.WriteHeader(http.StatusNotModified)
			return nil
		}
	}
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	v.WriteHeader(status)
	if v.Request.Method != http.MethodHead {
		_, _ = v.Write(body) // the client went away
	}
	return nil
}

// redirect leads to a path on the same host. It is never permanent, since usernames change hands.
func (v *visit) redirect(path string) error {
	v.Header().Set("Location", path)
	v.Header().Set("Cache-Control", caching)
	v.WriteHeader(http.StatusFound)
	return nil
}
