package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

func (a *api) featuredTagRoutes() {
	const path = "/v1/featured-tags/{tag}"
	tags := []string{"users"}
	register(a, visitor.scoped("read:accounts"), huma.Operation{
		OperationID: "list-featured-tags", Method: http.MethodGet, Path: "/v1/users/{user}/featured-tags", Tags: tags,
		Summary: "List the hashtags that an account features, most used first and on one page",
	}, func(ctx context.Context, in *UserInput) (*pageReply[social.FeaturedTag], error) {
		return whole(a.Posts.FeaturedTags(ctx, viewer(ctx), in.User))
	})
	register(a, account.scoped("write:accounts"), huma.Operation{
		OperationID: "feature-tag", Method: http.MethodPut, Path: path, Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Feature a hashtag on your profile", Description: "You can feature up to 10 hashtags.",
	}, func(ctx context.Context, in *TagInput) (*struct{}, error) {
		return nil, a.Posts.FeatureTag(ctx, viewer(ctx), in.Tag)
	})
	register(a, account.scoped("write:accounts"), huma.Operation{
		OperationID: "unfeature-tag", Method: http.MethodDelete, Path: path, Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Stop featuring a hashtag",
	}, func(ctx context.Context, in *TagInput) (*struct{}, error) {
		return nil, a.Posts.UnfeatureTag(ctx, viewer(ctx), in.Tag)
	})
}
