package mastodon

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"
	"time"

	"grapevine/services/discovery/trends"
	"grapevine/services/social"
)

func (f *Front) trendRoutes() {
	tags := func(c *call) (any, error) { return c.trendingTags(f.Trends) }
	f.handle("GET /api/v1/trends", visitor, "read:statuses", tags)
	f.handle("GET /api/v1/trends/tags", visitor, "read:statuses", tags)
	f.handle("GET /api/v1/trends/links", visitor, "read:statuses", func(c *call) (any, error) { return c.trendingLinks(f.Trends, c.who) })
	f.handle("GET /api/v1/trends/statuses", visitor, "read:statuses", func(c *call) (any, error) {
		posts, err := c.trendingPosts(f.Trends, c.who)
		if err != nil {
			return nil, err
		}
		return c.encodeStatuses(posts)
	})
	f.handle("GET /api/v1/timelines/link", visitor, "read:statuses", func(c *call) (any, error) {
		link, err := c.text("url")
		if err != nil {
			return nil, err
		}
		return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
			page, _, err := f.Trends.Linking(c.ctx, c.who, link, pageReq)
			return page, err
		})
	})
}

// pageOfTrends is like pageByOffset, and sets the Link header, by which Tusky finds the next page.
func pageOfTrends[T any](c *call, size pageSize, fetch func(social.PageRequest) (social.Page[T], error)) ([]T, error) {
	items, err := pageByOffset(c, size, fetch)
	if err != nil {
		return nil, err
	}
	p, _ := c.paging(size) // pageByOffset has checked both
	offset, _ := strconv.Atoi(c.param("offset"))
	var links []string
	link := func(rel string, offset int) {
		query := url.Values{"limit": {strconv.Itoa(p.Limit)}, "offset": {strconv.Itoa(offset)}}
		links = append(links, "<"+c.base+c.Request.URL.EscapedPath()+"?"+query.Encode()+`>; rel="`+rel+`"`)
	}
	if len(items) == p.Limit {
		link("next", offset+p.Limit)
	}
	if offset >= p.Limit {
		link("prev", offset-p.Limit)
	}
	if len(links) > 0 {
		c.Header().Set("Link", strings.Join(links, ", "))
	}
	return items, nil
}

func (c *call) trendingPosts(from *trends.Service, viewer social.Identity) ([]*social.Post, error) {
	return pageOfTrends(c, statusPage, func(pageReq social.PageRequest) (postPage, error) {
		page, _, err := from.Posts(c.ctx, viewer, pageReq)
		return page, err
	})
}

func (c *call) trendingTags(from *trends.Service) ([]tag, error) {
	trending, err := pageOfTrends(c, social.DefaultTrends, func(social.PageRequest) (social.Page[social.TrendingTag], error) {
		all, _, err := from.Tags(c.ctx, social.MaxPage)
		return social.Page[social.TrendingTag]{Items: all}, err
	})
	if err != nil {
		return nil, err
	}
	names := make([]string, len(trending))
	for i, t := range trending {
		names[i] = t.Tag
	}
	return c.tags(names)
}

// trendingLink is Mastodon's Trends::Link.
type trendingLink struct {
	card
	History []tagDay `json:"history"`
}

func (c *call) trendingLinks(from *trends.Service, viewer social.Identity) ([]trendingLink, error) {
	links, err := pageOfTrends(c, social.DefaultTrends, func(pageReq social.PageRequest) (social.Page[social.TrendingLink], error) {
		page, _, err := from.Links(c.ctx, viewer, pageReq)
		return page, err
	})
	all := make([]trendingLink, len(links))
	for i, l := range links {
		all[i] = c.trendingLink(l)
	}
	return all, err
}

// greyBlurHash is the BlurHash of a plain grey image.
const greyBlurHash = "00P6~x"

func (c *call) trendingLink(l social.TrendingLink) trendingLink {
	t := trendingLink{card: *c.card(&l.Card)}
	// Mastodon lists only links with an image, and the iOS app rejects the whole list if one has none.
	t.Image, t.BlurHash = cmp.Or(t.Image, new(c.base+defaultHeader)), cmp.Or(t.BlurHash, new(greyBlurHash))
	today := c.f.Now().UTC().Truncate(24 * time.Hour)
	for ago, n := range l.History {
		t.History = append(t.History, tagDay{unixText(today.AddDate(0, 0, -ago)), strconv.Itoa(n.Posts), strconv.Itoa(n.Authors)})
	}
	return t
}
