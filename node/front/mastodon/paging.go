package mastodon

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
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

// bounds names the parameters that bound a page.
var bounds = [...]string{"max_id", "min_id", "since_id"}

// paging returns the paging of a request. As in Mastodon, a limit out of range is no error.
func (c *call) paging(size pageSize) (paging, error) {
	var p paging
	err := c.bind(&p)
	p.Limit = min(cmp.Or(max(p.Limit, -p.Limit), int(size)), 2*int(size))
	return p, err
}

// link sets the Link header to the page after next and the one before prev. Either may be empty.
func (c *call) link(next, prev string) {
	query, _ := url.ParseQuery(c.Request.URL.RawQuery) // parseParams has already rejected a malformed query
	for _, name := range []string{"max_id", "min_id", "since_id", "access_token"} {
		query.Del(name)
	}
	address := c.base + c.Request.URL.EscapedPath() + "?"
	if len(query) > 0 {
		address += query.Encode() + "&"
	}
	if c.isNumbered() {
		next, prev = oldids.Numbered(next), oldids.Numbered(prev)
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

// newerCursor is the prefix of the cursor for the items newer than an id; see paging.Timeline.
const newerCursor = "~"

// pageByID returns the requested page of a list that is sorted by id, newest first, and uses the
// cursors of paging.Timeline. It sets the Link header.
func pageByID[T any](c *call, size pageSize, id func(T) string, fetch func(social.PageRequest) (social.Page[T], error)) ([]T, error) {
	p, err := c.paging(size)
	if err != nil {
		return nil, err
	}
	pageReq, above, below := social.PageRequest{Limit: p.Limit}, "", ""
	if p.MaxID != "" {
		below = idAtOrAbove(p.MaxID)
		pageReq.Cursor = below
	}
	if lower := cmp.Or(p.MinID, p.SinceID); lower != "" {
		above = idAtOrBelow(lower)
	}
	if p.MinID != "" {
		pageReq.Cursor = newerCursor + above
	}
	var page social.Page[T]
	// Apps treat an empty page as the end of the list, so look beyond a long run of hidden items.
	for range maxPages {
		if page, err = fetch(pageReq); err != nil {
			return nil, err
		}
		at := stoppedAt(page, id, pageReq)
		if len(page.Items) > 0 || at <= above {
			break
		}
		if pageReq.Cursor = at; p.MinID != "" {
			pageReq.Cursor = newerCursor + at
		}
	}
	items := slices.DeleteFunc(slices.Clone(page.Items), func(item T) bool { return id(item) <= above || below != "" && id(item) >= below })
	if len(items) > 0 {
		next := ""
		if page.Next != "" || len(items) < len(page.Items) {
			next = id(items[len(items)-1])
		}
		c.link(next, id(items[0]))
	} else if p.MinID == "" && len(page.Items) == 0 && page.Next > above {
		c.link(page.Next, "")
	}
	return items, nil
}

// stoppedAt returns the id at which a service stopped scanning for a page that is not full, or ""
// if the page is full or the list has ended.
func stoppedAt[T any](page social.Page[T], id func(T) string, pageReq social.PageRequest) string {
	newest, newer := strings.CutPrefix(pageReq.Cursor, newerCursor)
	switch {
	case len(page.Items) >= pageReq.Limit:
		return ""
	case !newer:
		return page.Next
	case len(page.Items) > 0:
		newest = id(page.Items[0])
	}
	// A page with a hole has a second id in its cursor.
	if at, _, _ := strings.Cut(strings.TrimPrefix(page.Prev, newerCursor), newerCursor); at > newest {
		return at
	}
	return ""
}

// mergePages returns the page of the union of several lists, given the page of each. It ends where
// the first of them stopped, because that list may have further items.
func mergePages[T any](pages []social.Page[T], id func(T) string, pageReq social.PageRequest) social.Page[T] {
	newer := strings.HasPrefix(pageReq.Cursor, newerCursor)
	beyond := func(a, b string) bool { return newer && a > b || !newer && a < b }
	var all []T
	end, more := "", false
	for _, page := range pages {
		all, more = append(all, page.Items...), more || page.Next != ""
		if at := stoppedAt(page, id, pageReq); at != "" && (end == "" || beyond(end, at)) {
			end = at
		}
	}
	merged := slicePage(slices.DeleteFunc(all, func(item T) bool { return end != "" && beyond(id(item), end) }), id, pageReq)
	switch n := len(merged.Items); {
	case n > 0 && more:
		merged.Next = id(merged.Items[n-1])
	case n == 0 && newer:
		merged.Prev = newerCursor + end
	case n == 0:
		merged.Next = end
	}
	return merged
}

// slicePage returns a page, as pageByID expects it, of in-memory items that may be unsorted and
// contain duplicates.
func slicePage[T any](items []T, id func(T) string, pageReq social.PageRequest) (page social.Page[T]) {
	bound, newer := strings.CutPrefix(pageReq.Cursor, newerCursor)
	items = slices.SortedFunc(slices.Values(items), func(a, b T) int { return cmp.Compare(id(b), id(a)) })
	items = slices.CompactFunc(items, func(a, b T) bool { return id(a) == id(b) })
	items = slices.DeleteFunc(items, func(item T) bool { return newer && id(item) <= bound || !newer && bound != "" && id(item) >= bound })
	n := min(len(items), pageReq.Limit)
	if page.Items = items[:n]; newer {
		page.Items = items[len(items)-n:]
	}
	if n > 0 && (newer || n < len(items)) {
		page.Next = id(page.Items[n-1])
	}
	return page
}

// maxPages is the maximum number of pages that one request collects from a service.
const maxPages = 10

// collect returns the first n items of a list, or as many as maxPages pages have.
func collect[T any](n int, fetch func(social.PageRequest) (social.Page[T], error)) (items []T, _ error) {
	pageReq := social.PageRequest{Limit: min(n, social.MaxPage)}
	for range maxPages {
		page, err := fetch(pageReq)
		if err != nil {
			return nil, err
		}
		if items = append(items, page.Items...); len(items) >= n || page.Next == "" {
			break
		}
		pageReq = social.PageRequest{Cursor: page.Next, Limit: social.MaxPage}
	}
	return items[:min(n, len(items))], nil
}

// pageByOffset returns the page that the request selects with offset and limit.
func pageByOffset[T any](c *call, size pageSize, fetch func(social.PageRequest) (social.Page[T], error)) ([]T, error) {
	var in struct {
		Offset int `param:"offset"`
	}
	p, err := c.paging(size)
	if err = cmp.Or(err, c.bind(&in)); err != nil {
		return nil, err
	}
	if in.Offset < 0 {
		return nil, social.InvalidField("offset", "must not be negative")
	}
	if in.Offset >= maxPages*social.MaxPage {
		return nil, nil
	}
	items, err := collect(in.Offset+p.Limit, fetch)
	return items[min(in.Offset, len(items)):], err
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
