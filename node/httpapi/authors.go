package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// AuthorControls lets authors decide on their threads and their old posts.
type AuthorControls interface {
	SetReplyPolicy(ctx context.Context, who social.Identity, id string, policy social.ReplyPolicy) error
	HideReply(ctx context.Context, who social.Identity, id string) error
	UnhideReply(ctx context.Context, who social.Identity, id string) error
	AutoDelete(ctx context.Context, who social.Identity) (social.AutoDelete, error)
	SetAutoDelete(ctx context.Context, who social.Identity, d social.AutoDelete) error
	CountAutoDelete(
		ctx context.Context, who social.Identity, d social.AutoDelete, after string,
	) (social.AutoDeleteCount, error)
}

const autoDeleteCountPath = "/v1/auto-delete/count"

func (a *api) authorRoutes() {
	tags := []string{"posts"}
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "set-reply-policy", Method: http.MethodPut, Path: "/v1/posts/{id}/reply-policy", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Change who may reply to your post", Description: "Existing replies stay. Other servers may still show replies that are refused here.",
	}, func(ctx context.Context, in *struct {
		PostInput
		Body social.NewReplyPolicy
	}) (*struct{}, error) {
		return nil, a.Posts.SetReplyPolicy(ctx, viewer(ctx), in.ID, in.Body.ReplyPolicy)
	})
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "hide-reply", Method: http.MethodPut, Path: "/v1/posts/{id}/hidden", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary:     "Hide a reply to your post, or in your thread",
		Description: "Only you then see it in the thread, with the replies below it. It stays on its author's profile, and on other servers.",
	}, func(ctx context.Context, in *PostInput) (*struct{}, error) {
		return nil, a.Posts.HideReply(ctx, viewer(ctx), in.ID)
	})
	register(a, account.scoped("write:statuses"), huma.Operation{
		OperationID: "unhide-reply", Method: http.MethodDelete, Path: "/v1/posts/{id}/hidden", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Show a reply that you have hidden",
	}, func(ctx context.Context, in *PostInput) (*struct{}, error) {
		return nil, a.Posts.UnhideReply(ctx, viewer(ctx), in.ID)
	})
	register(a, account, huma.Operation{
		OperationID: "get-auto-delete", Method: http.MethodGet, Path: "/v1/auto-delete", Tags: tags, Summary: "Get which of your posts are deleted automatically",
	}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.AutoDelete], error) {
		return with(a.Posts.AutoDelete(ctx, viewer(ctx)))
	})
	register(a, account, huma.Operation{
		OperationID: "set-auto-delete", Method: http.MethodPut, Path: "/v1/auto-delete", Tags: tags, Summary: "Have your old posts and reposts deleted automatically",
		Description: "It begins within two minutes, with the oldest, and deletes up to five a minute.",
	}, func(ctx context.Context, in *struct{ Body social.AutoDelete }) (*bodyReply[social.AutoDelete], error) {
		return with(in.Body, a.Posts.SetAutoDelete(ctx, viewer(ctx), in.Body))
	})
	register(a, account.with(slow, writesNothing), huma.Operation{
		OperationID: "count-auto-delete", Method: http.MethodPost, Path: autoDeleteCountPath, Tags: tags,
		DefaultStatus: http.StatusOK, Summary: "Count the posts that a rule would delete now, without saving it",
	}, func(ctx context.Context, in *struct {
		After string `query:"after" maxLength:"64" doc:"next from the previous response. Add up their counts."`
		Body  social.AutoDelete
	}) (*bodyReply[social.AutoDeleteCount], error) {
		return with(a.Posts.CountAutoDelete(ctx, viewer(ctx), in.Body, in.After))
	})
}
