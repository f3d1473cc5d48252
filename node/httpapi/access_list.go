package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// AccessList lists and enables what can read or act for an account without a login.
type AccessList interface {
	List(ctx context.Context, who social.Identity, pageReq social.PageRequest) (social.Page[social.Access], error)
	Enable(ctx context.Context, who social.Identity, id string) error
}

func (a *api) accessListRoutes() {
	tags := []string{"sessions"}
	register(a, account, huma.Operation{
		OperationID: "list-access", Method: http.MethodGet, Path: "/v1/access", Tags: tags,
		Summary:     "List what can read or act for your account without a login",
		Description: "A password reset disables these until you enable them again. Logins and apps, which it ends, are in GET /v1/sessions.",
	}, func(ctx context.Context, in *Paging) (*pageReply[social.Access], error) {
		return page(a.AccessList.List(ctx, viewer(ctx), in.pageRequest()))
	})
	register(a, account, huma.Operation{
		OperationID: "enable-access", Method: http.MethodPut, Path: "/v1/access/{access}/enabled", Tags: tags,
		Summary: "Enable what a password reset has disabled", DefaultStatus: http.StatusNoContent, Errors: []int{http.StatusNotFound},
	}, func(ctx context.Context, in *struct {
		ID string `path:"access" maxLength:"200" doc:"An ID from GET /v1/access."`
	}) (*struct{}, error) {
		return nil, a.AccessList.Enable(ctx, viewer(ctx), in.ID)
	})
}
