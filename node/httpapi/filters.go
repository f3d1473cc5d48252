package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// Filters manages the filters with which accounts hide posts or put them behind a warning.
type Filters interface {
	List(ctx context.Context, who social.Identity) ([]social.ContentFilter, error)
	Get(ctx context.Context, who social.Identity, id string) (social.ContentFilter, error)
	Create(ctx context.Context, who social.Identity, in social.NewContentFilter) (social.ContentFilter, error)
	Update(ctx context.Context, who social.Identity, id string, patch social.ContentFilterPatch) (social.ContentFilter, error)
	Delete(ctx context.Context, who social.Identity, id string) error
}

// ContentFilterInput is the path parameter of one of an account's filters.
type ContentFilterInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of one of your filters."`
}

func (a *api) filterRoutes() {
	tags := []string{"posts"}
	register(a, account.scoped("read:filters"), huma.Operation{
		OperationID: "list-content-filters", Method: http.MethodGet, Path: "/v1/filters", Tags: tags,
		Summary: "List your filters, oldest first, on one page", Description: "If you mute words, they are the first filter.",
	}, func(ctx context.Context, _ *struct{}) (*pageReply[social.ContentFilter], error) {
		all, err := a.Filters.List(ctx, viewer(ctx))
		return page(social.Page[social.ContentFilter]{Items: all}, err)
	})
	register(a, account.scoped("write:filters"), huma.Operation{
		OperationID: "create-content-filter", Method: http.MethodPost, Path: "/v1/filters", Tags: tags,
		Summary: "Create a filter that hides or covers posts", DefaultStatus: http.StatusCreated,
		Description: "An account can have 200 filters with 1,000 keywords and posts in total (409). A post lists the filters that match it in `filtered`.",
	}, func(ctx context.Context, in *struct {
		Repeatable
		Body social.NewContentFilter
	}) (*bodyReply[social.ContentFilter], error) {
		in.Body.Key = in.Key
		return with(a.Filters.Create(ctx, viewer(ctx), in.Body))
	})
	register(a, account.scoped("read:filters"), huma.Operation{
		OperationID: "get-content-filter", Method: http.MethodGet, Path: "/v1/filters/{id}", Tags: tags,
		Summary: "Get one of your filters",
	}, func(ctx context.Context, in *ContentFilterInput) (*bodyReply[social.ContentFilter], error) {
		return with(a.Filters.Get(ctx, viewer(ctx), in.ID))
	})
	register(a, account.scoped("write:filters"), huma.Operation{
		OperationID: "update-content-filter", Method: http.MethodPatch, Path: "/v1/filters/{id}", Tags: tags,
		Summary: "Change one of your filters",
	}, func(ctx context.Context, in *struct {
		ContentFilterInput
		Body social.ContentFilterPatch
	}) (*bodyReply[social.ContentFilter], error) {
		return with(a.Filters.Update(ctx, viewer(ctx), in.ID, in.Body))
	})
	register(a, account.scoped("write:filters"), huma.Operation{
		OperationID: "delete-content-filter", Method: http.MethodDelete, Path: "/v1/filters/{id}", Tags: tags,
		Summary: "Delete one of your filters", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *ContentFilterInput) (*struct{}, error) {
		return nil, a.Filters.Delete(ctx, viewer(ctx), in.ID)
	})
}
