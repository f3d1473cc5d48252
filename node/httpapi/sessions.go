package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

type (
	sessionReply struct{ Body social.Session }
	currentReply struct{ Body apitypes.CurrentSession }
	renewedReply struct{ Body apitypes.Token }
)

// LogInInput is the path parameter of a login.
type LogInInput struct {
	ID string `path:"id" maxLength:"64" doc:"The ID of one of your logins."`
}

func (a *api) sessionRoutes() {
	tags := []string{"sessions"}
	register(a, anyone.with(open, slow, writesNothing), huma.Operation{
		OperationID: "log-in", Method: http.MethodPost, Path: "/v1/sessions", Tags: tags,
		Summary: "Log in: create a token", DefaultStatus: http.StatusCreated,
		Description: "With two-factor authentication, a correct password without a valid code returns 401 with `field` set to `code`. A code works once, and " +
			"not after a later code has been used. After five wrong codes in a row, on any nodes, you must wait 30 s (429); the delay doubles " +
			"with each further failure, up to an hour. An account that is suspended or awaiting approval gets a 403 with the reason.",
		Errors: []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests},
	}, func(ctx context.Context, in *struct{ Body apitypes.Login }) (*sessionReply, error) {
		s, err := a.Users.LogIn(ctx, in.Body.Username, in.Body.Password, in.Body.Code, deviceOf(ctx, in.Body.Device))
		exchangeOf(ctx).isMember = err == nil
		return &sessionReply{s}, err
	})
	register(a, account.scoped("profile"), huma.Operation{
		OperationID: "get-current-session", Method: http.MethodGet, Path: "/v1/sessions/current", Tags: tags,
		Summary: "Get the current token's account and expiry",
	}, func(ctx context.Context, _ *struct{}) (*currentReply, error) {
		who := viewer(ctx)
		u, err := a.Users.Get(ctx, who.User)
		return &currentReply{apitypes.CurrentSession{User: u, ExpiresAt: who.Expires}}, err
	})
	register(a, account.with(writesNothing), huma.Operation{
		OperationID: "renew-session", Method: http.MethodPost, Path: "/v1/sessions/current/renew", Tags: tags,
		Summary:     "Renew your token before it expires",
		Description: "The old token stays valid until it expires, so a lost response does no harm. Logging out revokes both.",
	}, func(ctx context.Context, _ *struct{}) (*renewedReply, error) {
		token, expires, err := a.Users.Renew(ctx, viewer(ctx), deviceOf(ctx, ""))
		return &renewedReply{apitypes.Token{Token: token, ExpiresAt: expires}}, err
	})
	register(a, account, huma.Operation{
		OperationID: "list-sessions", Method: http.MethodGet, Path: "/v1/sessions", Tags: tags,
		Summary:     "List your logins, newest first",
		Description: "Lists at most 100 logins. Beyond that, those that expire first are omitted but stay valid. Logins from before an upgrade are listed once they are renewed.",
	}, func(ctx context.Context, in *Paging) (*pageReply[social.LogIn], error) {
		return page(a.Users.LogIns(ctx, viewer(ctx), in.pageRequest()))
	})
	register(a, account, huma.Operation{
		OperationID: "end-session", Method: http.MethodDelete, Path: "/v1/sessions/{id}", Tags: tags,
		Summary: "Revoke one of your logins", DefaultStatus: http.StatusNoContent,
		Description: "Unless it is the current one, the apps that it has authorized end too, and what " +
			"GET /v1/access?ending=ID lists.",
	}, func(ctx context.Context, in *struct {
		LogInInput
		Keeping
	}) (*struct{}, error) {
		return nil, a.Users.EndLogIn(ctx, viewer(ctx), in.ID, in.Keep...)
	})
	register(a, account, huma.Operation{
		OperationID: "log-out-everywhere", Method: http.MethodDelete, Path: "/v1/sessions", Tags: tags,
		Summary: "Log out everywhere: revoke all your tokens", DefaultStatus: http.StatusNoContent,
		Description: "It also disables what GET /v1/access?ending=all lists, such as webhooks and keys.",
	}, func(ctx context.Context, in *Keeping) (*struct{}, error) {
		return nil, a.Users.LogOutEverywhere(ctx, viewer(ctx), in.Keep...)
	})
	register(a, account.scoped(anyScope), huma.Operation{
		OperationID: "log-out", Method: http.MethodDelete, Path: "/v1/sessions/current", Tags: tags,
		Summary: "Log out: revoke this token", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return nil, a.Users.LogOut(ctx, viewer(ctx))
	})
}
