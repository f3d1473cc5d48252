package mastodon

import (
	"fmt"
	"slices"

	"grapevine/services/content/emoji"
	"grapevine/services/social"
	"grapevine/store/memo"
)

// rawJSON is a reply that is already encoded.
type rawJSON []byte

// encodedStatus is the JSON of a status, with all the input that it was rendered from. The posts service
// returns the same pointer, to whichever viewer, only while a post looks the same. An entry is used only for the
// same input, so nothing needs invalidation and no viewer gets another viewer's version.
type encodedStatus struct {
	post   *social.Post
	people []person // in the order of appendPeople
	emoji  *emoji.Set
	json   []byte
}

func newStatusCache(c *memo.Cache) memo.Table[*encodedStatus] {
	const inputBytes = 1024 // besides its texts
	return memo.NewTable(c, "encoded_statuses", func(e *encodedStatus) int { return len(e.json)*3/2 + inputBytes })
}

// encodeStatuses is like statuses, but returns JSON, for a page that is the whole reply.
func (c *call) encodeStatuses(posts []*social.Post) (rawJSON, error) {
	people, err := c.peopleIn(posts)
	if err != nil {
		return nil, err
	}
	items, size := make([][]byte, 0, len(posts)), len("[]")
	for _, p := range posts {
		item, err := c.encodeStatus(p, people)
		if err != nil {
			return nil, err
		}
		if item != nil {
			items, size = append(items, item), size+len(item)+1
		}
	}
	page := append(make(rawJSON, 0, size), '[')
	for i, item := range items {
		if i > 0 {
			page = append(page, ',')
		}
		page = append(page, item...)
	}
	return append(page, ']'), nil
}

// encodeStatus returns the JSON of a post, which must not be modified, or nil if the post is
// omitted.
func (c *call) encodeStatus(p *social.Post, people map[string]person) ([]byte, error) {
	ids := appendPeople(make([]string, 0, 4), p)
	key := p.ID + c.base + c.f.Federation.Base()
	if slices.Contains(ids, c.who.User) { // the viewer's own account and posts show more
		key += " " + c.who.User
	}
	same := func(id string, cached person) bool { return people[id] == cached }
	current := c.f.Emoji.Current() // before rendering, so that an entry never claims newer emoji than it has
	if e, ok := c.f.encoded.Get(key); ok && e.post == p && e.emoji == current && slices.EqualFunc(ids, e.people, same) {
		return e.json, nil
	}
	s := c.renderStatus(p, people)
	if s == nil {
		return nil, nil
	}
	b, err := social.JSON(s)
	if err != nil {
		return nil, fmt.Errorf("encode post %s: %w", p.ID, err)
	}
	e := &encodedStatus{post: p, emoji: current, json: slices.Clip(b)}
	for _, id := range ids {
		e.people = append(e.people, people[id])
	}
	c.f.encoded.Put(key, e)
	return e.json, nil
}
