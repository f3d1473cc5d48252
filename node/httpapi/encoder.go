package httpapi

import (
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"

	"grapevine/services/platform/cache"
	"grapevine/services/social"
)

// encodedBytes is the capacity of the cache of encoded posts.
const encodedBytes = 16 << 20

// PostEncoder encodes posts and caches the latest JSON of each: most viewers see the same post, and
// comparing it costs much less than encoding it. An entry is used only for an equal post, so
// nothing needs invalidation and no viewer gets another viewer's version.
type PostEncoder struct {
	cache *cache.Cache[*encodedPost]
}

type encodedPost struct {
	post atomic.Pointer[social.Post] // the latest equal post, since services often return the same pointer
	json []byte
}

// NewPostEncoder returns a PostEncoder with an empty cache.
func NewPostEncoder() (*PostEncoder, error) {
	const overhead = 768 // of an entry and its post, excluding strings
	c, err := cache.New(encodedBytes, func(_ string, e *encodedPost) uint32 { return uint32(2*len(e.json) + overhead) })
	return &PostEncoder{c}, err
}

// Caches returns the encoder's cache, keyed by its name in metrics.
func (c *PostEncoder) Caches() map[string]cache.Measured {
	return map[string]cache.Measured{"encoded_posts": c.cache}
}

// encode returns the JSON of a post. Neither may be modified afterwards.
func (c *PostEncoder) encode(p *social.Post) ([]byte, error) {
	if e, ok := c.cache.Get(p.ID); ok && (e.post.Load() == p || reflect.DeepEqual(e.post.Load(), p)) {
		e.post.Store(p)
		return e.json, nil
	}
	b, err := social.JSON(p)
	if err != nil {
		return nil, fmt.Errorf("encode post %s: %w", p.ID, err)
	}
	e := &encodedPost{json: slices.Clip(b)}
	e.post.Store(p)
	c.cache.Put(p.ID, e, 0) // entries are never invalidated
	return e.json, nil
}

// page returns the reply for a page of posts. Extra holds additional encoded members of the object,
// each preceded by a comma.
func (c *PostEncoder) page(p social.Page[*social.Post], extra string) (*rawReply, error) {
	items := make([][]byte, len(p.Items))
	size := 2*(len(p.Next)+len(p.Prev)) + len(extra) + 128 // cursors grow when they are sealed
	for i, post := range p.Items {
		var err error
		if items[i], err = c.encode(post); err != nil {
			return nil, err
		}
		size += len(items[i]) + 1
	}
	b := append(make([]byte, 0, size), `{"items":[`...)
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, item...)
	}
	return rawPage(append(append(b, ']'), extra...), p.Next, p.Prev), nil
}
