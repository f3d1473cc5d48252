package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
	"grapevine/store"
)

// Trends returns what is trending, and how many partitions answered.
type Trends interface {
	Tags(ctx context.Context, limit int) ([]social.TrendingTag, store.Coverage, error)
	Posts(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error)
	Links(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[social.TrendingLink], store.Coverage, error)
	// Linking lists the posts that count towards a link.
	Linking(ctx context.Context, viewer social.Identity, url string, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error)
}

// TrendModeration is the part of Moderation that keeps things out of the trends.
type TrendModeration interface {
	RemovedTrends(ctx context.Context, who social.Identity) ([]social.RemovedTrend, error)
	RemoveTrend(ctx context.Context, who social.Identity, t social.Trend) (social.RemovedTrend, error)
	RestoreTrend(ctx context.Context, who social.Identity, id string) error
}

type trendsReply struct{ Body apitypes.Trends }

const trendingPosts = "Only public posts of the last seven days count, unless they are sensitive, have a content warning, or their author has opted out. "

func (a *api) trendRoutes() {
	tags := []string{"search"}
	register(a, visitor.scoped("read:statuses"), huma.Operation{
		OperationID: "list-trending-tags", Method: http.MethodGet, Path: "/v1/trends/tags", Tags: tags,
		Summary: "List trending hashtags",
		Description: "A hashtag trends when more accounts used it in public posts in the last 24 hours than usual, measured over the six days before; a " +
			"single busy account does not make a trend. Deleted and imported posts do not count, nor do hashtags that an edit removed. " +
			"`shards` says how many partitions answered; if some did not, their posts are missing from the counts.",
	}, func(ctx context.Context, in *struct {
		Limit int `query:"limit" minimum:"1" maximum:"100" default:"10" doc:"The maximum number of hashtags."`
	}) (*trendsReply, error) {
		tags, shards, err := a.Trends.Tags(ctx, in.Limit)
		return &trendsReply{apitypes.Trends{Items: tags, Shards: shards}}, err
	})
	register(a, visitor.scoped("read:statuses"), replies[apitypes.Gathered[social.Post]](a, huma.Operation{
		OperationID: "list-trending-posts", Method: http.MethodGet, Path: "/v1/trends/posts", Tags: tags,
		Summary:     "List trending posts",
		Description: trendingPosts + "Replies do not trend. Posts rank by the likes and reposts of others, and sink with age, so the order can change between pages.",
	}), func(ctx context.Context, in *Paging) (*rawReply, error) {
		return a.gatheredPosts(a.Trends.Posts(ctx, viewer(ctx), in.pageRequest()))
	})
	register(a, visitor.scoped("read:statuses"), huma.Operation{
		OperationID: "list-trending-links", Method: http.MethodGet, Path: "/v1/trends/links", Tags: tags,
		Summary:     "List trending links",
		Description: trendingPosts + "The link of a `card` trends when more accounts post it than usual. The operator must have enabled `link-previews`.",
	}, func(ctx context.Context, in *Paging) (*gatheredReply[social.TrendingLink], error) {
		return gathered(a.Trends.Links(ctx, viewer(ctx), in.pageRequest()))
	})
	register(a, visitor.scoped("read:statuses"), replies[apitypes.Gathered[social.Post]](a, huma.Operation{
		OperationID: "link-timeline", Method: http.MethodGet, Path: "/v1/timelines/link", Tags: []string{"timelines"}, Errors: []int{http.StatusNotFound},
		Summary: "List the posts about a trending link", Description: trendingPosts + directions,
	}), func(ctx context.Context, in *struct {
		Paging
		URL string `query:"url" required:"true" minLength:"1" maxLength:"2048" doc:"The url of the link's card."`
	}) (*rawReply, error) {
		return a.gatheredPosts(a.Trends.Linking(ctx, viewer(ctx), in.URL, in.pageRequest()))
	})

	register(a, accountOrOperator.scoped("admin:read"), moderationOp("list-removed-trends", http.MethodGet, "trends",
		"List the posts, links and tags that are removed from the trends"),
		func(ctx context.Context, _ *struct{}) (*pageReply[social.RemovedTrend], error) {
			return whole(a.Moderation.RemovedTrends(ctx, viewer(ctx)))
		})
	register(a, accountOrOperator.scoped("admin:write"), moderationOp("remove-trend", http.MethodPost, "trends",
		"Remove a post, link or tag from the trends; repeating this has no further effect"),
		func(ctx context.Context, in *struct{ Body social.Trend }) (*bodyReply[social.RemovedTrend], error) {
			return with(a.Moderation.RemoveTrend(ctx, viewer(ctx), in.Body))
		})
	register(a, accountOrOperator.scoped("admin:write"),
		moderationOp("restore-trend", http.MethodDelete, "trends/{id}", "Let a removed post, link or tag trend again"),
		func(ctx context.Context, in *struct {
			ID string `path:"id" maxLength:"64" doc:"The ID of the removed trend."`
		}) (*struct{}, error) {
			return nil, a.Moderation.RestoreTrend(ctx, viewer(ctx), in.ID)
		})
}

// gatheredPosts returns the reply for a page of posts from all partitions.
func (a *api) gatheredPosts(p social.Page[*social.Post], shards store.Coverage, err error) (*rawReply, error) {
	if err != nil {
		return nil, err
	}
	encoded, err := social.JSON(shards)
	if err != nil {
		return nil, err
	}
	return a.Encoder.page(p, `,"shards":`+string(encoded))
}
