package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

func (a *api) suspendedRoutes() {
	tags, errs := []string{"users"}, []int{http.StatusUnauthorized, http.StatusConflict}
	register(a, anyone.with(open, slow, writesNothing), huma.Operation{
		OperationID: "export-suspended", Method: http.MethodPost, Path: "/v1/suspended/export", Tags: tags, Errors: errs, Responses: exportReplies(),
		Summary: "Export your account while it is suspended or disabled",
	}, func(ctx context.Context, in *struct{ Body social.Credentials }) (*huma.StreamResponse, error) {
		return a.exportAs(a.Security.AsLockedOut(ctx, in.Body))
	})
	register(a, anyone.with(open, slow), huma.Operation{
		OperationID: "delete-suspended", Method: http.MethodPost, Path: "/v1/suspended/delete", Tags: tags, Errors: errs, DefaultStatus: http.StatusNoContent,
		Summary: "Delete your account while it is suspended or disabled",
	}, func(ctx context.Context, in *struct{ Body social.Credentials }) (*struct{}, error) {
		ctx, who, err := a.Security.AsLockedOut(ctx, in.Body)
		if err != nil {
			return nil, err
		}
		return nil, a.Users.Delete(ctx, who, who.User)
	})
	export := moderationOp("export-for-owner", http.MethodPost, "users/{user}/export", "Export a suspended or disabled account for its owner (the operator); this is logged")
	export.DefaultStatus, export.Responses = http.StatusOK, exportReplies()
	register(a, accountOrOperator.with(slow), export,
		func(ctx context.Context, in *UserInput) (*huma.StreamResponse, error) {
			return a.exportAs(a.Moderation.ForExport(ctx, viewer(ctx), in.User))
		})
}

func (a *api) exportAs(ctx context.Context, who social.Identity, err error) (*huma.StreamResponse, error) {
	return &huma.StreamResponse{Body: func(huma.Context) {
		x := exchangeOf(ctx)
		a.endStream(x, a.Takeout.Export(context.WithoutCancel(ctx), &download{x, x.Pace()}, who, who.User))
	}}, err
}
