package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

func (a *api) quoteRoutes() {
	tags := []string{"posts"}
	register(a, visitor.scoped("read:statuses"), replies[social.Page[social.Post]](a, huma.Operation{
		OperationID: "list-quotes", Method: http.MethodGet, Path: "/v1/posts/{id}/quotes", Tags: tags,
		Summary: "List the posts that quote a post, newest first", Description: onReposts,
	}), func(ctx context.Context, in *PartsInput) (*rawReply, error) {
		return a.pageOfPosts(a.Posts.Quotes(ctx, viewer(ctx), in.ID, in.pageRequest()))
	})
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "revoke-quote", Method: http.MethodDelete, Path: "/v1/posts/{id}/quotes/{quote}", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Remove your post from a post that quotes it", Description: "The other post stays. This cannot be undone.",
	}, func(ctx context.Context, in *struct {
		PostInput
		Quote string `path:"quote" maxLength:"64" doc:"The ID of the quoting post."`
	}) (*struct{}, error) {
		return nil, a.Posts.RevokeQuote(ctx, viewer(ctx), in.ID, in.Quote)
	})
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "set-quote-policy", Method: http.MethodPut, Path: "/v1/posts/{id}/quote-policy", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Change who may quote your post", Description: "Existing quotes stay. Others can never quote a followers-only or direct post.",
	}, func(ctx context.Context, in *struct {
		PostInput
		Body apitypes.NewQuotePolicy
	}) (*struct{}, error) {
		return nil, a.Posts.SetQuotePolicy(ctx, viewer(ctx), in.ID, in.Body.QuotePolicy)
	})
}
