package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// AccessList lists and enables what can read or act for an account without a login.
type AccessList interface {
	List(
		ctx context.Context, who social.Identity, ending string, pageReq social.PageRequest,
	) (social.Page[social.Access], error)
	// Spare returns the IDs with which Rotation.Rotate keeps some of the operator's entries.
	Spare(ctx context.Context, ids []string) ([]string, error)
	Enable(ctx context.Context, who social.Identity, id string) error
}

// Keeping is the query parameter of an event that ends access.
type Keeping struct {
	Keep []string `query:"keep" doc:"The IDs from GET /v1/access that are to go on working, separated by commas."`
}

func (a *api) accessListRoutes() {
	tags := []string{"sessions"}
	register(a, accountOrOperator, huma.Operation{
		OperationID: "list-access", Method: http.MethodGet, Path: "/v1/access", Tags: tags,
		Summary: "List what can read or act for your account without a login",
		Description: "These end with whoever created them, until you enable them again. Logins and apps are in " +
			"GET /v1/sessions. The operator token lists what it has created. A page can be short although more follow.",
	}, func(ctx context.Context, in *struct {
		Paging
		Ending string `query:"ending" maxLength:"64" doc:"Only what would end with the login of this ID. With all: with a new password, a logout everywhere or, for the operator, a rotation."`
	}) (*pageReply[social.Access], error) {
		return page(a.AccessList.List(ctx, viewer(ctx), in.Ending, in.pageRequest()))
	})
	register(a, accountOrOperator, huma.Operation{
		OperationID: "enable-access", Method: http.MethodPut, Path: "/v1/access/{access}/enabled", Tags: tags,
		Summary: "Enable what has ended with its issuer", DefaultStatus: http.StatusNoContent,
		Description: "You become its issuer. Staff can enable any invitation, as `invitation~CODE`, also before it ends.",
		Errors:      []int{http.StatusForbidden, http.StatusNotFound, http.StatusConflict},
	}, func(ctx context.Context, in *struct {
		ID string `path:"access" maxLength:"200" doc:"An ID from GET /v1/access."`
	}) (*struct{}, error) {
		return nil, a.AccessList.Enable(ctx, viewer(ctx), in.ID)
	})
}
