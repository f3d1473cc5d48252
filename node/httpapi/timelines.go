package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// PostSpan is the input of every list of posts.
type PostSpan struct {
	Paging
	Since   time.Time `query:"since" doc:"Only posts created at this time or later."`
	Until   time.Time `query:"until" doc:"Only posts created before this time."`
	Replies string    `query:"replies" enum:"true,false,self" doc:"true: only replies. false: no replies. self: no replies but those that continue an author's own thread."`
	Concise bool      `query:"concise" doc:"Select posts as Mastodon does. Home and lists leave out replies to accounts that you do not follow, posts that mention accounts that you block or mute, and reposts of what they have just shown; lists also direct posts. The public timeline leaves out replies to others; it and hashtags, silenced accounts; and a profile, reposts of accounts that you mute."`

	ExcludeDirect bool `query:"exclude_direct" doc:"Leave out direct messages."`
}

// AuthorFilter is the additional input of lists with posts by many authors.
type AuthorFilter struct {
	Author string `query:"author" maxLength:"321" doc:"Only posts by this user: an ID, @name or @name@host."`
}

// TagFilter is the additional input of lists with posts of many hashtags.
type TagFilter struct {
	Tag string `query:"tag" maxLength:"65" doc:"Only posts with this hashtag."`
}

// OriginFilter is the additional input of lists with posts of many servers.
type OriginFilter struct {
	Origin string `query:"origin" enum:"local,remote" doc:"local: only posts of this community. remote: only posts of other servers."`
}

func (o OriginFilter) narrow(f social.PostFilter) social.PostFilter {
	f.Local, f.Remote = o.Origin == "local", o.Origin == "remote"
	return f
}

// PostFilter is the input of lists that mix authors and hashtags.
type PostFilter struct {
	PostSpan
	AuthorFilter
	TagFilter
}

func (s PostSpan) filter(author, tag string) social.PostFilter {
	f := social.PostFilter{
		Author: author, Tag: tag, Since: s.Since, Until: s.Until, SelfReplies: s.Replies == "self", Concise: s.Concise, NoDirect: s.ExcludeDirect,
	}
	if s.Replies != "" && !f.SelfReplies {
		replies := s.Replies == "true"
		f.Replies = &replies
	}
	return f
}

func (f PostFilter) filter() social.PostFilter { return f.PostSpan.filter(f.Author, f.Tag) }

const directions = "Posts are sorted by ID, which is by time. Use `next` as the cursor for older posts, and `prev` for newer ones: it returns those " +
	"directly after this page, in the same order. If there are none yet, the page repeats `prev`, so that a client can poll with it."

// pageOfPosts returns the reply for a page of posts.
func (a *api) pageOfPosts(p social.Page[*social.Post], err error) (*rawReply, error) {
	if err != nil {
		return nil, err
	}
	return a.Encoder.page(p, "")
}

func (a *api) timelineRoutes() {
	tags := []string{"timelines"}
	register(a, account.scoped("read:statuses", prefersHome), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "home-timeline", Method: http.MethodGet, Path: "/v1/timelines/home", Tags: tags,
		Summary: "List the posts of the accounts and hashtags you follow, newest first", Description: directions,
	}), func(ctx context.Context, in *PostFilter) (*rawReply, error) {
		return a.pageOfPosts(a.Timelines.Home(ctx, viewer(ctx), in.filter(), in.pageRequest()))
	})
	register(a, account.scoped("read:statuses", prefersHome), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "mentions-timeline", Method: http.MethodGet, Path: "/v1/timelines/mentions", Tags: tags,
		Summary: "List the posts that mention you, newest first", Description: directions,
	}), func(ctx context.Context, in *PostFilter) (*rawReply, error) {
		return a.pageOfPosts(a.Timelines.Mentions(ctx, viewer(ctx), in.filter(), in.pageRequest()))
	})
	register(a, visitor.scoped("read:statuses"), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "tag-timeline", Method: http.MethodGet, Path: "/v1/timelines/tags/{tag}", Tags: tags,
		Summary: "List the public posts with a hashtag, newest first", Description: directions,
	}), func(ctx context.Context, in *struct {
		Of string `path:"tag" maxLength:"65" doc:"A hashtag, with or without the #."`
		PostSpan
		AuthorFilter
		OriginFilter
	}) (*rawReply, error) {
		return a.pageOfPosts(a.Timelines.Tagged(ctx, viewer(ctx), in.Of, in.narrow(in.filter(in.Author, "")), in.pageRequest()))
	})
	register(a, visitor.scoped("read:statuses"), replies[apitypes.PublicPage](a, huma.Operation{
		OperationID: "public-timeline", Method: http.MethodGet, Path: "/v1/timelines/public", Tags: tags,
		Summary: "List all public posts, without reposts, newest first", Description: directions,
	}), a.publicTimeline)
	register(a, account.scoped("read:statuses"), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "timeline-context", Method: http.MethodGet, Path: "/v1/timelines/context", Tags: tags,
		Summary: "Get several posts with those above them in their threads",
		Description: "Send the `reply_to` of a page of posts. It returns up to 200 posts of 25 levels, each once. A thread ends at a post that you cannot see, " +
			"or have muted or filtered out of Home.",
	}), func(ctx context.Context, in *struct {
		IDs []string `query:"ids" maxItems:"100" doc:"The IDs of posts. Unknown IDs are skipped."`
	}) (*rawReply, error) {
		found, err := a.Posts.WithAncestors(ctx, viewer(ctx), in.IDs)
		return a.pageOfPosts(social.Page[*social.Post]{Items: found}, err)
	})
}

// TagInput is the path parameter of a hashtag.
type TagInput struct {
	Tag string `path:"tag" maxLength:"65" doc:"A hashtag, with or without the #."`
}

func (a *api) followedTagRoutes() {
	const path = "/v1/followed-tags"
	tags := []string{"timelines"}
	register(a, account.scoped("read:follows"), huma.Operation{
		OperationID: "list-followed-tags", Method: http.MethodGet, Path: path, Tags: tags,
		Summary: "List the hashtags you follow, alphabetically and on one page",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.FollowedTag], error) {
		names, err := a.Posts.FollowedTags(ctx, viewer(ctx))
		followed := make([]social.FollowedTag, len(names))
		for i, name := range names {
			followed[i].Tag = name
		}
		return whole(followed, err)
	})
	register(a, account.scoped("write:follows"), huma.Operation{
		OperationID: "follow-tag", Method: http.MethodPut, Path: path + "/{tag}", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Follow a hashtag", Description: "Its public posts appear in your home timeline. You can follow up to 500 hashtags; nobody else sees which.",
	}, func(ctx context.Context, in *TagInput) (*struct{}, error) {
		return nil, a.Posts.FollowTag(ctx, viewer(ctx), in.Tag)
	})
	register(a, account.scoped("write:follows"), huma.Operation{
		OperationID: "unfollow-tag", Method: http.MethodDelete, Path: path + "/{tag}", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Unfollow a hashtag",
	}, func(ctx context.Context, in *TagInput) (*struct{}, error) {
		return nil, a.Posts.UnfollowTag(ctx, viewer(ctx), in.Tag)
	})
}

func (a *api) publicTimeline(ctx context.Context, in *struct {
	PostFilter
	OriginFilter
}) (*rawReply, error) {
	p, shards, err := a.Timelines.Public(ctx, viewer(ctx), in.narrow(in.filter()), in.pageRequest())
	if err != nil {
		return nil, err
	}
	c, err := json.Marshal(shards)
	if err != nil {
		return nil, err
	}
	return a.Encoder.page(p, `,"shards":`+string(c))
}
