package client

import (
	"context"
	"net/url"
	"strconv"
	"time"

	"grapevine/services/social"
)

// Lists of posts are newest first. Their methods take at most one filter; others are
// ignored.

// UserPosts lists an account's posts and reposts.
func (c *Client) UserPosts(ctx context.Context, ref string, page social.PageRequest, only ...social.PostFilter) (social.Page[social.Post], error) {
	return listPosts(ctx, c, userPath(ref)+"/posts", page, only)
}

// Home lists the posts of the accounts that the client's account follows.
func (c *Client) Home(ctx context.Context, page social.PageRequest, only ...social.PostFilter) (social.Page[social.Post], error) {
	return listPosts(ctx, c, "/v1/timelines/home", page, only)
}

// Mentions lists the posts that mention the client's account.
func (c *Client) Mentions(ctx context.Context, page social.PageRequest, only ...social.PostFilter) (social.Page[social.Post], error) {
	return listPosts(ctx, c, "/v1/timelines/mentions", page, only)
}

// Tagged lists the public posts with a hashtag.
func (c *Client) Tagged(ctx context.Context, tag string, page social.PageRequest, only ...social.PostFilter) (social.Page[social.Post], error) {
	return listPosts(ctx, c, "/v1/timelines/tags/"+url.PathEscape(tag), page, only)
}

// Public lists all public posts, without reposts.
func (c *Client) Public(ctx context.Context, page social.PageRequest, only ...social.PostFilter) (out PublicPage, err error) {
	return out, c.call(ctx, "GET", "/v1/timelines/public"+postQuery(page, only), nil, &out)
}

// SchedulePost schedules a post for publication. DeleteJob cancels it. Scheduled posts are jobs in
// the queue "grapevine.posts".
func (c *Client) SchedulePost(ctx context.Context, in NewPost, at time.Time) (out social.Job, err error) {
	return out, c.call(ctx, "POST", "/v1/posts", struct {
		NewPost
		PublishAt time.Time `json:"publish_at"`
	}{in, at}, &out, HeaderIdempotency, in.Key)
}

// Like likes a post.
func (c *Client) Like(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", postPath(id)+"/like", nil, nil)
}

// Unlike removes a like.
func (c *Client) Unlike(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/like", nil, nil)
}

// Likes lists the accounts that like a post.
func (c *Client) Likes(ctx context.Context, id string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, postPath(id)+"/likes", page)
}

// Repost shares a post with the followers of the client's account. The visibility is public, unlisted or
// followers, or empty for the default.
func (c *Client) Repost(ctx context.Context, id string, v Visibility) error {
	return c.call(ctx, "PUT", postPath(id)+"/repost"+optionalQuery("visibility", string(v)), nil, nil)
}

// Unrepost removes a repost.
func (c *Client) Unrepost(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/repost", nil, nil)
}

// Reposts lists the accounts that reposted a post.
func (c *Client) Reposts(ctx context.Context, id string, page social.PageRequest) (social.Page[social.User], error) {
	return list[social.User](ctx, c, postPath(id)+"/reposts", page)
}

// Thread returns a post with its ancestors and a page of its descendants.
func (c *Client) Thread(ctx context.Context, id string, page social.PageRequest) (out social.Thread[social.Post], err error) {
	return out, c.call(ctx, "GET", postPath(id)+"/thread"+pageQuery(page), nil, &out)
}

// PostHistory lists the versions of a post, newest first.
func (c *Client) PostHistory(ctx context.Context, id string, page social.PageRequest) (social.Page[social.PostVersion], error) {
	return list[social.PostVersion](ctx, c, postPath(id)+"/history", page)
}

// Preview returns the preview of the first link in a post.
func (c *Client) Preview(ctx context.Context, id string) (out social.Preview, err error) {
	return out, c.call(ctx, "GET", postPath(id)+"/preview", nil, &out)
}

func listPosts(ctx context.Context, c *Client, path string, page social.PageRequest, only []social.PostFilter) (out social.Page[social.Post], err error) {
	return out, c.call(ctx, "GET", path+postQuery(page, only), nil, &out)
}

func postQuery(page social.PageRequest, only []social.PostFilter) string {
	q := pageValues(page)
	if len(only) > 0 {
		addFilter(q, only[0])
	}
	if len(q) == 0 {
		return ""
	}
	return "?" + q.Encode()
}

func addFilter(q url.Values, f social.PostFilter) {
	if f.Author != "" {
		q.Set("author", f.Author)
	}
	if f.Tag != "" {
		q.Set("tag", f.Tag)
	}
	if !f.Since.IsZero() {
		q.Set("since", f.Since.Format(time.RFC3339Nano))
	}
	if !f.Until.IsZero() {
		q.Set("until", f.Until.Format(time.RFC3339Nano))
	}
	if f.Replies != nil {
		q.Set("replies", strconv.FormatBool(*f.Replies))
	} else if f.SelfReplies {
		q.Set("replies", "self")
	}
	if f.NoDirect {
		q.Set("exclude_direct", "true")
	}
	if f.Local {
		q.Set("origin", "local")
	} else if f.Remote {
		q.Set("origin", "remote")
	}
	if f.Concise {
		q.Set("concise", "true")
	}
}

func pageValues(page social.PageRequest) url.Values {
	q := url.Values{}
	if page.Cursor != "" {
		q.Set("cursor", page.Cursor)
	}
	if page.Limit != 0 {
		q.Set("limit", strconv.Itoa(page.Limit))
	}
	if page.AuthorFirst {
		q.Set("author_first", "true")
	}
	return q
}

// Vote votes in the poll of a post, replacing any earlier vote.
func (c *Client) Vote(ctx context.Context, id string, choices ...int) error {
	return c.call(ctx, "PUT", postPath(id)+"/vote", Vote{Choices: choices}, nil)
}

// Bookmark bookmarks a post.
func (c *Client) Bookmark(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", postPath(id)+"/bookmark", nil, nil)
}

// Unbookmark removes a bookmark.
func (c *Client) Unbookmark(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/bookmark", nil, nil)
}

// SavedOptions orders a list of likes or bookmarks.
type SavedOptions struct {
	LatestFirst bool // by the time of the like or bookmark, instead of that of the post
}

// Bookmarks lists the bookmarks of the client's account.
func (c *Client) Bookmarks(ctx context.Context, page PageRequest, o SavedOptions) (social.Page[social.Post], error) {
	return c.saved(ctx, "/v1/bookmarks", page, o)
}

// Liked lists the posts that the client's account likes.
func (c *Client) Liked(ctx context.Context, page PageRequest, o SavedOptions) (social.Page[social.Post], error) {
	return c.saved(ctx, "/v1/likes", page, o)
}

func (c *Client) saved(ctx context.Context, path string, page PageRequest, o SavedOptions) (out Page[Post], err error) {
	q := pageValues(page)
	if o.LatestFirst {
		q.Set("sort", "saved")
	}
	return out, c.call(ctx, "GET", path+"?"+q.Encode(), nil, &out)
}

// Pin pins a post of the client's account to its profile.
func (c *Client) Pin(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", postPath(id)+"/pin", nil, nil)
}

// Unpin undoes Pin.
func (c *Client) Unpin(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", postPath(id)+"/pin", nil, nil)
}

// Pins lists the posts that an account has pinned.
func (c *Client) Pins(ctx context.Context, ref string) (social.Page[social.Post], error) {
	return listPosts(ctx, c, userPath(ref)+"/pins", social.PageRequest{}, nil)
}

// PostingDefaults returns the default settings for new posts of the client's account, for use by
// apps.
func (c *Client) PostingDefaults(ctx context.Context) (out social.PostingDefaults, err error) {
	return out, c.call(ctx, "GET", userPath(Me)+"/posting-defaults", nil, &out)
}

// SetPostingDefaults changes the default settings for new posts.
func (c *Client) SetPostingDefaults(ctx context.Context, in social.PostingDefaultsPatch) (out social.PostingDefaults, err error) {
	return out, c.call(ctx, "PATCH", userPath(Me)+"/posting-defaults", in, &out)
}

const followedTagsPath = "/v1/followed-tags"

// FollowedTags lists the hashtags that the client's account follows, all on one page.
func (c *Client) FollowedTags(ctx context.Context) (social.Page[social.FollowedTag], error) {
	return list[social.FollowedTag](ctx, c, followedTagsPath, social.PageRequest{})
}

// FollowTag adds the public posts with a hashtag to the home timeline of the client's account.
func (c *Client) FollowTag(ctx context.Context, tag string) error {
	return c.call(ctx, "PUT", followedTagsPath+"/"+url.PathEscape(tag), nil, nil)
}

// UnfollowTag undoes FollowTag.
func (c *Client) UnfollowTag(ctx context.Context, tag string) error {
	return c.call(ctx, "DELETE", followedTagsPath+"/"+url.PathEscape(tag), nil, nil)
}
