package mastodon

import (
	"encoding/xml"
	"html"
	"io"
	"strings"

	"grapevine/services/social"
)

// webFingerRoutes lets apps find the server of a handle such as ada@example.org. While the community
// federates, node/front/activitypub answers instead.
func (f *Front) webFingerRoutes() {
	f.handle("GET /.well-known/host-meta", anyone, "", hostMeta)
	f.handle("GET /.well-known/webfinger", anyone, "", f.webFinger)
}

func hostMeta(c *call) (any, error) {
	c.Header().Set("Content-Type", "application/xrd+xml; charset=utf-8")
	_, err := io.WriteString(c, xml.Header+`<XRD xmlns="http://docs.oasis-open.org/ns/xri/xrd-1.0"><Link rel="lrdd" template="`+
		html.EscapeString(c.base)+`/.well-known/webfinger?resource={uri}"/></XRD>`)
	return nil, err
}

func (f *Front) webFinger(c *call) (any, error) {
	handle := strings.TrimPrefix(c.param("resource"), "acct:")
	if handle == "" {
		return nil, malformed("resource is required, such as acct:ada@example.org")
	}
	u, err := f.Users.Get(c.ctx, "@"+c.localName(handle))
	if err == nil && u.Origin != nil {
		err = social.Errorf(social.NotFound, "@%s is on another server", u.Username)
	}
	if err != nil {
		return nil, err
	}
	profile := c.profileURL(u.Username)
	body, err := social.JSON(object{
		"subject": "acct:" + u.Username + "@" + c.handleDomain(), "aliases": []string{profile},
		"links": []object{{"rel": "http://webfinger.net/rel/profile-page", "type": "text/html", "href": profile}},
	})
	if err == nil {
		c.Header().Set("Content-Type", "application/jrd+json")
		_, err = c.Write(body)
	}
	return nil, err
}
