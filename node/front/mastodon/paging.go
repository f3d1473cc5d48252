package mastodon

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/social"
)

// pageSize is the default number of items on a page. Apps may ask for twice as many.
type pageSize int

const (
	statusPage  pageSize = 20
	accountPage pageSize = 40
)

// paging is the input of every list. All bounds are exclusive.
type paging struct {
	Limit   int    `param:"limit"`
	MaxID   string `param:"max_id"`   // items further down the list
	MinID   string `param:"min_id"`   // the items directly above
	SinceID string `param:"since_id"` // the top of the list, down to this item
}

// paging returns the paging of a request. As in Mastodon, a limit out of range is no error.
func (c *call) paging(size pageSize) (paging, error) {
	var p paging
	err := c.bind(&p)
	p.Limit = min(cmp.Or(max(p.Limit, -p.Limit), int(size)), 2*int(size))
	return p, err
}

// link sets the Link header to the page after next and the one before prev. Either may be empty.
func (c *call) link(next, prev string) {
	query, _ := url.ParseQuery(c.Request.URL.RawQuery) // parseParams has refused a malformed one
	for _, name := range []string{"max_id", "min_id", "since_id", "access_token"} {
		query.Del(name)
	}
	address := c.base + c.Request.URL.EscapedPath() + "?"
	if len(query) > 0 {
		address += query.Encode() + "&"
	}
	var links []string
	if next != "" {
		links = append(links, "<"+address+"max_id="+url.QueryEscape(next)+`>; rel="next"`)
	}
	if prev != "" {
		links = append(links, "<"+address+"min_id="+url.QueryEscape(prev)+`>; rel="prev"`)
	}
	if len(links) > 0 {
		c.Header().Set("Link", strings.Join(links, ", "))
	}
}

// newerCursor begins the cursor for the items after an id; see schema.Timeline.
const newerCursor = "~"

// pageByID returns the page that a request asks for of a list that is sorted by id, newest
// first, and has the cursors of schema.Timeline. It sets the Link header.
func pageByID[T any](c *call, size pageSize, id func(T) string, fetch func(social.Cut) (social.Page[T], error)) ([]T, error) {
	p, err := c.paging(size)
	if err != nil {
		return nil, err
	}
	cut, above, below := social.Cut{Limit: p.Limit}, "", ""
	if p.MaxID != "" {
		below = idAtOrAbove(p.MaxID)
		cut.Cursor = below
	}
	if lower := cmp.Or(p.MinID, p.SinceID); lower != "" {
		above = idAtOrBelow(lower)
	}
	if p.MinID != "" {
		cut.Cursor = newerCursor + above
	}
	page, err := fetch(cut)
	if err != nil {
		return nil, err
	}
	items := slices.DeleteFunc(slices.Clone(page.Items), func(item T) bool { return id(item) <= above || below != "" && id(item) >= below })
	if len(items) > 0 {
		next := ""
		if page.Next != "" || len(items) < len(page.Items) {
			next = id(items[len(items)-1])
		}
		c.link(next, id(items[0]))
	}
	return items, nil
}

// The digits of ids, and the least and greatest id.
const (
	idDigits = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
	firstID  = "00000000000000000000000000"
	lastID   = "7ZZZZZZZZZZZZZZZZZZZZZZZZZ"
)

// idAtOrBelow returns the greatest valid id that is not above s. Apps make up bounds such as 0, or an
// id plus one, and compare ids by length first and then by character.
func idAtOrBelow(s string) string {
	switch {
	case len(s) < len(firstID):
		return firstID
	case len(s) > len(lastID) || s > lastID:
		return lastID
	}
	for i := range len(s) {
		place, valid := slices.BinarySearch([]byte(idDigits), s[i])
		switch {
		case valid:
		case place == 0:
			return s[:i] + firstID[i:]
		default:
			return s[:i] + idDigits[place-1:place] + lastID[i+1:]
		}
	}
	return s
}

// idAtOrAbove returns the least valid id that is not below s.
func idAtOrAbove(s string) string {
	id := idAtOrBelow(s)
	if id >= s && len(s) == len(id) || id == firstID || id == lastID {
		return id
	}
	head := strings.TrimRight(id, "Z")
	last := len(head) - 1
	return head[:last] + string(idDigits[strings.IndexByte(idDigits, head[last])+1]) + firstID[len(head):]
}
