package httpapi

import (
	"fmt"
	"slices"

	"grapevine/services/social"
	"grapevine/store/memo"
)

// PostEncoder encodes posts and caches the latest JSON of each. The posts service returns the same
// pointer, to whichever viewer, only while a post looks the same. An entry is used only for that pointer, so
// nothing needs invalidation and no viewer gets another viewer's version.
type PostEncoder struct {
	cache memo.Table[*encodedPost]
}

type encodedPost struct {
	post *social.Post
	json []byte
}

// NewPostEncoder returns a PostEncoder that uses a cache, which may be nil.
func NewPostEncoder(c *memo.Cache) *PostEncoder {
	const postBytes = 768 // which the entry may keep in memory, besides its texts
	return &PostEncoder{memo.NewTable(c, "encoded_posts", func(e *encodedPost) int { return 2*len(e.json) + postBytes })}
}

// encode returns the JSON of a post. Neither may be modified afterwards.
func (c *PostEncoder) encode(p *social.Post) ([]byte, error) {
	if e, ok := c.cache.Get(p.ID); ok && e.post == p {
		return e.json, nil
	}
	b, err := social.JSON(p)
	if err != nil {
		return nil, fmt.Errorf("encode post %s: %w", p.ID, err)
	}
	e := &encodedPost{p, slices.Clip(b)}
	c.cache.Put(p.ID, e)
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
