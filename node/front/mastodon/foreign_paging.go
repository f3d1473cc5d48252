package mastodon

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// An app that is open during a takeover asks for the page after one that Mastodon gave it. Where our order differs
// from Mastodon's, this file restores that.

// The posts of one millisecond are in the order of their slots here, and were in that of their numbers. Posts
// from other servers often share one. So that no page repeats or skips any, timelines are sorted by rank.

// rank returns an id without its slot, if its time is part of its number.
func rank(id string) string {
	if n := social.NumberOf(id); n >= 1<<32 {
		return social.ForeignID(0, n, time.Time{})
	}
	return id
}

func postRank(p *social.Post) string { return rank(p.ID) }

// tiedPosts is how many further posts are read to find the end of a millisecond.
const tiedPosts = 4

// byRank returns the pages of a timeline in the order of ranks.
func (c *call) byRank(fetch func(social.PageRequest) (postPage, error)) func(social.PageRequest) (postPage, error) {
	return func(asked social.PageRequest) (page postPage, err error) {
		if !c.f.Foreign.Known().Exists() {
			return fetch(asked)
		}
		bound, newer := strings.CutPrefix(asked.Cursor, newerCursor)
		prefix, wide := strings.TrimSuffix(asked.Cursor, bound), asked
		if wide.Limit = min(asked.Limit+tiedPosts, social.MaxPage); social.IsForeign(bound) {
			wide.Cursor = prefix + beyondTies(bound, newer)
		}
		var all []*social.Post
		var kept postPage
		for range maxPages {
			if page, err = fetch(wide); err != nil {
				return page, err
			}
			all = append(all, page.Items...)
			if kept = slicePage(all, postRank, asked); len(page.Items) < wide.Limit {
				break
			}
			edge := farthest(page.Items, newer)
			if len(kept.Items) == asked.Limit && !(social.IsForeign(edge) && social.TimeOf(edge).Equal(social.TimeOf(farthest(kept.Items, newer)))) {
				break
			}
			wide.Cursor = prefix + edge
		}
		page.Items, page.Next = kept.Items, cmp.Or(page.Next, kept.Next)
		return page, nil
	}
}

// beyondTies returns a bound that includes all posts with the time of an id.
func beyondTies(id string, newer bool) string {
	if newer {
		return schema.Earliest(social.TimeOf(id))
	}
	return schema.Earliest(social.TimeOf(id).Add(time.Millisecond))
}

// farthest returns the id of the post of a page that is farthest from its bound.
func farthest(page []*social.Post, newer bool) string {
	if newer {
		return page[0].ID
	}
	return page[len(page)-1].ID
}

// positionRows has the lists that are sorted by account or name here, and mostly by age in Mastodon. Each function
// returns the row with an item's position there, given the caller and the id in the path.
var positionRows = map[string]func(user, id, item string) store.Key{
	"/api/v1/accounts/{id}/followers":     func(_, id, item string) store.Key { return schema.Following(item, id) },
	"/api/v1/accounts/{id}/following":     func(_, id, item string) store.Key { return schema.Following(id, item) },
	"/api/v1/accounts/{id}/endorsements":  func(_, id, item string) store.Key { return schema.FeaturedAccount(id, item) },
	"/api/v1/statuses/{id}/favourited_by": func(_, id, item string) store.Key { return schema.Liked(item, id) },
	"/api/v1/statuses/{id}/reblogged_by":  func(_, id, item string) store.Key { return schema.Reposted(item, id) },
	"/api/v1/follow_requests":             func(user, _, item string) store.Key { return schema.Applied(item, user) },
	"/api/v1/blocks":                      func(user, _, item string) store.Key { return schema.Block(user, item) },
	"/api/v1/mutes":                       func(user, _, item string) store.Key { return schema.Mute(user, item) },
	"/api/v1/endorsements":                func(user, _, item string) store.Key { return schema.FeaturedAccount(user, item) },
	"/api/v1/followed_tags":               func(user, _, item string) store.Key { return schema.FollowedTag(user, item) },
	"/api/v1/domain_blocks":               func(user, _, item string) store.Key { return schema.DomainBlock(user, item) },
	"/api/v1/lists/{id}/accounts":         schema.ListMember,
}

// hasPosition reports whether a request for one of these lists has a bound of Mastodon.
func (c *call) hasPosition() bool {
	return oldids.Number(cmp.Or(c.param("max_id"), c.param("min_id"), c.param("since_id"))) != 0 && c.f.Foreign.Known().Exists()
}

// pageByPosition returns the requested page of such a list, given all its items. It sets the Link header.
func pageByPosition[T any](c *call, size pageSize, all []T, name func(T) string) ([]T, error) {
	p, err := c.paging(size)
	if err != nil {
		return nil, err
	}
	keys := make([]store.Key, len(all))
	for i, item := range all {
		keys[i] = positionRows[c.routePath()](c.who.User, c.id(), name(item))
	}
	positions, err := c.f.Foreign.Positions(c.ctx, keys)
	above, below := oldids.Number(cmp.Or(p.MinID, p.SinceID)), oldids.Number(p.MaxID)
	var within []int
	for i, at := range positions {
		if at > above && (below == 0 || at < below) {
			within = append(within, i)
		}
	}
	slices.SortStableFunc(within, func(a, b int) int { return cmp.Compare(positions[b], positions[a]) })
	page := make([]T, min(len(within), p.Limit))
	if p.MinID != "" {
		within = within[len(within)-len(page):]
	}
	for i := range page {
		page[i] = all[within[i]]
	}
	if len(page) < len(within) {
		c.link(strconv.FormatInt(positions[within[len(page)-1]], 10), "")
	}
	return page, err
}

// maxPositioned is the number of accounts from which a list is too long to be read and sorted for each page.
const maxPositioned = maxPages * social.MaxPage

// accountsByPosition is accountList for a bound of Mastodon. A list that is too long begins again.
func (c *call) accountsByPosition(fetch func(social.PageRequest) (userPage, error)) ([]*account, error) {
	users, err := collect(maxPositioned, fetch)
	if len(users) == maxPositioned {
		for _, name := range bounds {
			delete(c.params, name)
		}
		return c.accountList(fetch)
	}
	if err == nil {
		users, err = pageByPosition(c, accountPage, users, func(u social.User) string { return u.ID })
	}
	if err != nil {
		return nil, err
	}
	return c.accounts(users)
}

// namesByPosition is pageByPosition for hashtags and domains.
func (c *call) namesByPosition(size pageSize, all []string) ([]string, error) {
	return pageByPosition(c, size, all, func(name string) string { return name })
}
