package federation

import (
	"reflect"
	"time"

	"grapevine/services/social"
)

// renderedAge is how long the document of an unchanged post is reused. It also has the names of accounts, and
// the URIs of other posts, which may change meanwhile.
const renderedAge = 10 * time.Second

// rendered is a document, and the post from which it was made.
type rendered struct {
	Document
	post  social.Post
	until time.Time
}

func (r rendered) size() int { return 1024 + 2*len(r.JSON) }

// render returns one form of a post's document from the cache, or else from build. The caller has read the post
// and checked who may see it, so a deletion or an edit takes effect at once. Polls are not cached, since their
// votes are not part of the post, nor are private posts with recipients, whom the author may block at any time.
func (c renderer) render(p social.Post, form string, build func() (Document, error)) (Document, error) {
	key, now := p.ID+" "+form, c.cfg.Now()
	if r, _ := c.rendered.Get(key); r.until.After(now) && reflect.DeepEqual(r.post, p) {
		return r.Document, nil
	}
	d, err := build()
	if err == nil && p.Poll == nil && p.RepostOf == "" && (p.Visibility.Open() || len(p.Recipients()) == 0) {
		c.rendered.Put(key, rendered{d, p, now.Add(renderedAge)})
	}
	return d, err
}
