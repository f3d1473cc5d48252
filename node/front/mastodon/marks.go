package mastodon

import (
	"cmp"
	"context"
	"strings"

	"grapevine/services/social"
)

func (f *Front) markRoutes() {
	const status = "POST /api/v1/statuses/{id}/"
	f.handle(status+"favourite", member, "write:favourites", mark(f.Posts.Like)).idempotent()
	f.handle(status+"unfavourite", member, "write:favourites", mark(f.Posts.Unlike)).idempotent()
	f.handle(status+"reblog", member, "write:statuses", f.reblog).idempotent()
	f.handle(status+"unreblog", member, "write:statuses", mark(f.Posts.Unrepost)).idempotent()
	f.handle(status+"bookmark", member, "write:bookmarks", mark(f.Posts.Bookmark)).idempotent()
	f.handle(status+"unbookmark", member, "write:bookmarks", mark(f.Posts.Unbookmark)).idempotent()
	f.handle(status+"pin", member, "write:accounts", mark(f.Posts.Pin)).idempotent()
	f.handle(status+"unpin", member, "write:accounts", mark(f.Posts.Unpin)).idempotent()

	f.handle("GET /api/v1/statuses/{id}/favourited_by", visitor, "read:statuses", accountsOf(f.Posts.UnmutedLikes))
	f.handle("GET /api/v1/statuses/{id}/reblogged_by", visitor, "read:statuses", accountsOf(f.Posts.UnmutedReposts))
	f.handle("GET /api/v1/favourites", member, "read:favourites", f.saved(social.MarkLike))
	f.handle("GET /api/v1/bookmarks", member, "read:bookmarks", f.saved(social.MarkBookmark))
}

// postChange is an action on a post, such as liking it.
type postChange func(ctx context.Context, who social.Identity, id string) error

func mark(change postChange) handler {
	return func(c *call) (any, error) {
		p, err := c.mark(change)
		if err != nil {
			return nil, err
		}
		return c.status(p)
	}
}

// mark applies a change to the post in the path, or to the original of a repost, and returns that
// post. Counts are updated later by fan-out, but apps show the reply, so its counts are the earlier
// ones plus the change.
func (c *call) mark(change postChange) (*social.Post, error) {
	before, lookupErr := c.subject()
	if err := change(c.ctx, c.who, c.id()); err != nil || lookupErr != nil { // a mark can be removed from a post that has become hidden
		return nil, cmp.Or(err, lookupErr)
	}
	shown, err := c.f.Posts.View(c.ctx, c.who, before.ID)
	if err != nil || before.Counts == nil || before.Viewer == nil || shown.Viewer == nil {
		return shown, err
	}
	after, counts := *shown, *before.Counts // the post may be shared with a cache
	counts.Likes = recount(counts.Likes, before.Viewer.Liked, after.Viewer.Liked)
	counts.Reposts = recount(counts.Reposts, before.Viewer.Reposted, after.Viewer.Reposted)
	after.Counts = &counts
	return &after, nil
}

// recount returns a count after the viewer's own mark has changed.
func recount(n int, was, is bool) int {
	switch {
	case is && !was:
		return n + 1
	case was && !is:
		return max(n-1, 0)
	}
	return n
}

// reblog returns the repost, with the original in it.
func (f *Front) reblog(c *call) (any, error) {
	asked, err := c.text("visibility")
	if err != nil {
		return nil, err
	}
	v, err := parseVisibility("visibility", cmp.Or(asked, string(social.Public)))
	if err != nil {
		return nil, err
	}
	p, err := c.subject()
	if err != nil {
		return nil, err
	}
	if p.Visibility == social.Followers { // apps do not ask for that
		v = v.Narrower(social.Followers)
	}
	original, err := c.mark(func(ctx context.Context, who social.Identity, id string) error {
		return f.Publishing.RepostAs(ctx, who, id, v)
	})
	if err != nil {
		return nil, err
	}
	shown, err := f.Posts.RepostOf(c.ctx, c.who, original.ID)
	if err != nil {
		return nil, err
	}
	repost := *shown
	repost.Reposted = original
	return c.status(&repost)
}

// saved lists likes or bookmarks, the latest first. As in Mastodon, the ids in Link are not those of posts.
func (f *Front) saved(kind social.MarkKind) handler {
	return func(c *call) (any, error) {
		p, err := c.paging(statusPage)
		if err != nil {
			return nil, err
		}
		pageReq, since := social.PageRequest{Limit: p.Limit}, ""
		switch {
		case p.MinID != "":
			pageReq.Cursor = newerCursor + idAtOrBelow(p.MinID)
		case p.MaxID != "":
			pageReq.Cursor = idAtOrAbove(p.MaxID)
		}
		if p.SinceID != "" {
			since = idAtOrBelow(p.SinceID)
		}
		page, err := f.Posts.Saved(c.ctx, c.who, kind, since, pageReq)
		if err != nil {
			return nil, err
		}
		if len(page.Items) > 0 {
			c.link(page.Next, strings.TrimPrefix(page.Prev, newerCursor))
		}
		return c.encodeStatuses(page.Items)
	}
}
