package mastodon

import (
	"cmp"
	"strings"

	"grapevine/services/social"
)

func (f *Front) timelineRoutes() {
	f.handle("GET /api/v1/timelines/home", member, "read:statuses", f.homeTimeline)
	f.handle("GET /api/v1/timelines/public", visitor, "read:statuses", f.publicTimeline)
	f.handle("GET /api/v1/timelines/tag/{tag}", visitor, "read:statuses", f.tagTimeline)
	f.handle("GET /api/v1/timelines/list/{id}", member, "read:lists", f.listTimeline)
	f.handle("GET /api/v1/accounts/{id}/statuses", viewer, "read:statuses", f.accountTimeline)
	f.handle("GET /api/v1/statuses/{id}/quotes", member, "read:statuses", f.quoteTimeline)
}

// postPage is a page of posts, as services return it.
type postPage = social.Page[*social.Post]

func postID(p *social.Post) string { return p.ID }

// timeline answers with a page of a list of posts that is sorted by id.
func (c *call) timeline(fetch func(social.PageRequest) (postPage, error)) (rawJSON, error) {
	for _, name := range bounds {
		if bound := c.param(name); social.IsForeign(bound) {
			c.params[name] = rank(bound)
		}
	}
	return c.statusList(postRank, c.byRank(fetch))
}

func (c *call) statusList(id func(*social.Post) string, fetch func(social.PageRequest) (postPage, error)) (rawJSON, error) {
	posts, err := pageByID(c, statusPage, id, fetch)
	if err != nil {
		return nil, err
	}
	return c.encodeStatuses(posts)
}

func (f *Front) homeTimeline(c *call) (any, error) {
	return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
		return f.Timelines.Home(c.ctx, c.who, social.PostFilter{Concise: true}, pageReq)
	})
}

func (f *Front) listTimeline(c *call) (any, error) {
	return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
		return f.Timelines.List(c.ctx, c.who, c.id(), social.PostFilter{Concise: true}, pageReq)
	})
}

func (f *Front) quoteTimeline(c *call) (any, error) {
	return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
		return f.Posts.Quotes(c.ctx, c.who, c.id(), pageReq)
	})
}

// publicInput filters public timelines.
type publicInput struct {
	Local     bool `param:"local"`
	Remote    bool `param:"remote"`
	OnlyMedia bool `param:"only_media"`
}

// filter returns the filter for the input. Asking for both local and remote posts selects all.
func (in publicInput) filter() social.PostFilter {
	return social.PostFilter{Concise: true, WithMedia: in.OnlyMedia, Local: in.Local && !in.Remote, Remote: in.Remote && !in.Local}
}

func (f *Front) publicTimeline(c *call) (any, error) {
	var in publicInput
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
		page, _, err := f.Timelines.Public(c.ctx, c.who, in.filter(), pageReq)
		return page, err
	})
}

// maxMoreTags is the maximum number of hashtags in each of any, all and none, as in Mastodon.
const maxMoreTags = 4

// foldTags returns the valid hashtags of a list, folded. No post has the others.
func foldTags(names ...string) (tags []string) {
	for _, name := range names {
		if tag := social.FoldTag(name); tag != "" {
			tags = append(tags, tag)
		}
	}
	return tags
}

func checkMoreTags(param string, names []string) error {
	if len(names) > maxMoreTags {
		return social.InvalidField(param, "must be at most %d hashtags", maxMoreTags)
	}
	return nil
}

func (f *Front) tagTimeline(c *call) (any, error) {
	var in struct {
		publicInput
		Any  []string `param:"any"`
		All  []string `param:"all"`
		None []string `param:"none"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	all := foldTags(in.All...)
	err := cmp.Or(checkMoreTags("any", in.Any), checkMoreTags("all", in.All), checkMoreTags("none", in.None))
	if err != nil || len(all) < len(in.All) {
		return none{}, err
	}
	tags := foldTags(append(in.Any, c.Request.PathValue("tag"))...)
	filter := in.filter()
	filter.AllTags, filter.NoTags = strings.Join(all, " "), strings.Join(foldTags(in.None...), " ")
	return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
		var pages []postPage
		for _, tag := range tags {
			page, err := f.Timelines.Tagged(c.ctx, c.who, tag, filter, pageReq)
			if err != nil {
				return page, err
			}
			pages = append(pages, page)
		}
		return mergePages(pages, postID, pageReq), nil
	})
}

func (f *Front) accountTimeline(c *call) (any, error) {
	var in struct {
		Pinned         bool   `param:"pinned"`
		OnlyMedia      bool   `param:"only_media"`
		ExcludeReplies bool   `param:"exclude_replies"`
		ExcludeReblogs bool   `param:"exclude_reblogs"`
		ExcludeDirect  bool   `param:"exclude_direct"`
		Tagged         string `param:"tagged"`
	}
	if err := c.bind(&in); err != nil || in.Tagged != "" && social.FoldTag(in.Tagged) == "" {
		return none{}, err
	}
	filter := social.PostFilter{
		Concise: true, Context: social.InAccount, WithMedia: in.OnlyMedia, Tag: in.Tagged,
		SelfReplies: in.ExcludeReplies, NoReposts: in.ExcludeReblogs || in.Tagged != "", NoDirect: in.ExcludeDirect,
	}
	if in.Pinned { // they keep the order in which they were pinned
		return c.statusList(postID, func(pageReq social.PageRequest) (postPage, error) {
			return f.Posts.Pinned(c.ctx, c.who, c.id(), filter, pageReq)
		})
	}
	return c.timeline(func(pageReq social.PageRequest) (postPage, error) {
		return f.Posts.ByAuthor(c.ctx, c.who, c.id(), filter, pageReq)
	})
}
