package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/services/social"
)

// SignOn implements single sign-on.
type SignOn interface {
	Begin(ctx context.Context, again bool) (social.SignOn, error)
	Finish(ctx context.Context, in social.SignOnCallback) (social.SignOnResult, error)
	SignUp(ctx context.Context, in social.ExternalSignUp, device string) (social.Session, error)
	Link(ctx context.Context, in social.NewIdentityLink, device string) (social.Session, error)
	Provider(ctx context.Context) (social.Provider, error)
	SetProvider(ctx context.Context, p social.Provider) (social.Provider, error)
	RemoveProvider(ctx context.Context) error
	Links(ctx context.Context, pageReq social.PageRequest) (social.Page[social.IdentityLink], error)
	LinkOf(ctx context.Context, ref string) (social.IdentityLink, error)
	SetLink(ctx context.Context, ref string, to social.LinkTarget) (social.IdentityLink, error)
	RemoveLink(ctx context.Context, ref string) error
}

func (a *api) signOnRoutes() {
	register(a, anyone.with(open, slow), loginOp("begin-sso", "/v1/sso/flows",
		"Start single sign-on: get the provider's URL"), func(ctx context.Context, in *struct {
		Again bool `query:"again" doc:"Ask the provider to authenticate even a person who is logged in there."`
	}) (*bodyReply[social.SignOn], error) {
		return with(a.SignOn.Begin(ctx, in.Again))
	})
	register(a, anyone.with(open, slow),
		loginOp("finish-sso", "/v1/sso/tickets", "Exchange the provider's answer for a ticket, with which to log in"),
		func(ctx context.Context, in *struct{ Body social.SignOnCallback }) (*bodyReply[social.SignOnResult], error) {
			return with(a.SignOn.Finish(ctx, in.Body))
		})
	register(a, anyone.with(open, slow),
		loginOp("sign-up-by-sso", "/v1/sso/accounts", "Sign up with an identity that has no account"),
		func(ctx context.Context, in *struct{ Body social.ExternalSignUp }) (*bodyReply[social.Session], error) {
			return with(a.SignOn.SignUp(ctx, in.Body, deviceOf(ctx, "")))
		})
	register(a, anyone.with(open, slow),
		loginOp("link-sso", "/v1/sso/links", "Link an identity to your account, and log in"),
		func(ctx context.Context, in *struct{ Body social.NewIdentityLink }) (*bodyReply[social.Session], error) {
			s, err := a.SignOn.Link(ctx, in.Body, deviceOf(ctx, ""))
			exchangeOf(ctx).isMember = err == nil
			return with(s, err)
		})

	const path = "/v1/cluster/sso"
	tags := []string{"security"}
	register(a, account.with(slow), huma.Operation{
		OperationID: "unlink-sso", Method: http.MethodPost, Path: "/v1/users/{user}/sso/unlink", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Unlink your account from single sign-on",
	}, func(ctx context.Context, in *ProofInput) (*struct{}, error) {
		return nil, a.Security.Unlink(ctx, viewer(ctx), in.User, in.Body.Password)
	})
	register(a, operator, huma.Operation{
		OperationID: "get-sso-provider", Method: http.MethodGet, Path: path, Tags: tags, Summary: "Get the OpenID provider", Errors: []int{http.StatusNotFound},
	}, func(ctx context.Context, _ *struct{}) (*bodyReply[social.Provider], error) {
		return with(a.SignOn.Provider(ctx))
	})
	register(a, operator.with(slow), huma.Operation{
		OperationID: "set-sso-provider", Method: http.MethodPut, Path: path, Tags: tags, Summary: "Set the OpenID provider", Errors: []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body social.Provider }) (*bodyReply[social.Provider], error) {
		return with(a.SignOn.SetProvider(ctx, in.Body))
	})
	register(a, operator, huma.Operation{
		OperationID: "remove-sso-provider", Method: http.MethodDelete, Path: path, Tags: tags, Summary: "Turn single sign-on off", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return nil, a.SignOn.RemoveProvider(ctx)
	})
}

// LinkedAccountInput names an account for the operator, who has none and so cannot say me.
type LinkedAccountInput struct {
	Account string `path:"account" maxLength:"321" doc:"A user ID or an @name."`
}

func (a *api) identityLinkRoutes() {
	const path = "/v1/cluster/sso/links"
	tags := []string{"security"}
	register(a, operator.with(slow), huma.Operation{
		OperationID: "list-sso-links", Method: http.MethodGet, Path: path, Tags: tags,
		Summary: "List the accounts that are linked to single sign-on, oldest first",
	}, func(ctx context.Context, in *Paging) (*pageReply[social.IdentityLink], error) {
		return page(a.SignOn.Links(ctx, in.pageRequest()))
	})
	register(a, operator, huma.Operation{
		OperationID: "get-sso-link", Method: http.MethodGet, Path: path + "/{account}", Tags: tags,
		Summary: "Get an account's link to single sign-on",
	}, func(ctx context.Context, in *LinkedAccountInput) (*bodyReply[social.IdentityLink], error) {
		return with(a.SignOn.LinkOf(ctx, in.Account))
	})
	register(a, operator, huma.Operation{
		OperationID: "set-sso-link", Method: http.MethodPut, Path: path + "/{account}", Tags: tags,
		Summary: "Link an account to a person at the provider, in place of its link; its owner is told",
		Errors:  []int{http.StatusConflict},
	}, func(ctx context.Context, in *struct {
		LinkedAccountInput
		Body social.LinkTarget
	}) (*bodyReply[social.IdentityLink], error) {
		return with(a.SignOn.SetLink(ctx, in.Account, in.Body))
	})
	register(a, operator, huma.Operation{
		OperationID: "remove-sso-link", Method: http.MethodDelete, Path: path + "/{account}", Tags: tags,
		Summary: "Unlink an account from single sign-on; its owner is told", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *LinkedAccountInput) (*struct{}, error) {
		return nil, a.SignOn.RemoveLink(ctx, in.Account)
	})
}
