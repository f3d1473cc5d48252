package pages

import (
	"cmp"
	"net/http"
	"net/url"
	"path"
	"regexp"
	"strconv"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

const embedSuffix, oEmbedPath = "/embed", "/api/oembed"

// embeddable returns a member's post that visitors can read.
func (v *visit) embeddable(id string) (*post, error) {
	found, err := v.f.Posts.View(v.ctx, visitor, id)
	if err == nil {
		err = v.meet(found)
	}
	if err != nil {
		return nil, err
	}
	p := v.post(found)
	if p == nil || p.Origin != nil || p.RepostedBy != nil {
		return nil, errNotFound
	}
	p.IsFocus, v.noIndex = true, true
	return p, nil
}

func embedPage(v *visit) error {
	p, err := v.embeddable(v.values["id"])
	if err != nil {
		return err
	}
	return v.show("embed", v.pageOf(p, p))
}

// postInPath matches the paths of a post's page and of its URI.
var postInPath = regexp.MustCompile(`^(?:/@[^/]+/|/(?:ap/)?users/[^/]+/statuses/|` + social.ObjectsPath + `)(\w+)/?$`)

// oEmbed tells other sites how to embed a post: see oembed.com.
func oEmbed(v *visit) error {
	query := v.Request.URL.Query()
	link, err := url.Parse(query.Get("url"))
	if err != nil || !strings.EqualFold(link.Host, hostOf(v.base)) || !postInPath.MatchString(link.Path) {
		return errNotFound
	}
	if cmp.Or(query.Get("format"), "json") != "json" {
		return social.InvalidField("format", "must be json")
	}
	id, err := v.f.Foreign.ID(v.ctx, schema.ForeignPost, path.Base(link.Path))
	if err != nil {
		return err
	}
	p, err := v.embeddable(id)
	if err != nil {
		return err
	}
	side := func(limit string) int {
		const usual = 400
		most, _ := strconv.Atoi(query.Get(limit))
		return min(cmp.Or(max(most, 0), usual), usual)
	}
	frame := struct{ Width, Height int }{side("maxwidth"), side("maxheight")}
	snippet, err := v.render("embed", "snippet", v.pageOf(p, frame))
	if err != nil {
		return err
	}
	v.Header().Set("Access-Control-Allow-Origin", "*")
	return v.send(http.StatusOK, "application/json", schema.Document(map[string]any{
		"type": "rich", "version": "1.0", "title": titleOf(v.people[p.Author]), "author_name": nameOf(v.people[p.Author]), "author_url": v.base + p.By.Link,
		"provider_name": hostOf(v.base), "provider_url": v.base + "/", "cache_age": 86400, "html": string(snippet), "width": frame.Width, "height": frame.Height,
	}))
}
