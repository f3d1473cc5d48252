package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

type previewReply struct{ Body social.Preview }

func (a *api) previewRoutes() {
	register(a, visitor.scoped("read:statuses", slow), huma.Operation{
		OperationID: "get-preview", Method: http.MethodGet, Path: "/v1/posts/{id}/preview", Tags: []string{"posts"},
		Summary: "Get a preview of the first link in a post",
		Description: "This is the post's `card`, if it gets one. Otherwise, or if the card has not arrived yet, the request waits a few seconds for the cluster to fetch the page. " +
			"The operator must have enabled `link-previews`. " + onReposts,
	}, func(ctx context.Context, in *PostInput) (*previewReply, error) {
		p, err := a.Previews.Of(ctx, viewer(ctx), in.ID)
		return &previewReply{p}, err
	})
}
