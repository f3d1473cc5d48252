package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/client"
	"grapevine/services/social"
)

type (
	sessionReply struct{ Body social.Session }
	currentReply struct{ Body client.CurrentSession }
	renewedReply struct{ Body client.Token }
)

// LogInInput names a log-in, in the path.
type LogInInput struct {
	ID string `path:"id" maxLength:"64" doc:"The id of a log-in of your account."`
}

func (a *api) sessionRoutes() {
	tags := []string{"sessions"}
	register(a, anyone, huma.Operation{
		OperationID: "log-in", Method: http.MethodPost, Path: "/v1/sessions", Tags: tags,
		Summary: "Log in: create a token", DefaultStatus: http.StatusCreated,
		Description: "With two-factor log-in, a right password without a right code is a 401 whose `field` is `code`. A code is good once, and not after a later one. After five wrong codes in a row, on any nodes, the next attempt has to wait 30 s (429), and each further one twice as long, up to an hour. An account that is suspended or waits for approval gets a 403 that says why.",
		Errors:      []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusTooManyRequests},
	}, func(ctx context.Context, in *struct{ Body client.Login }) (*sessionReply, error) {
		s, err := a.Users.LogIn(ctx, in.Body.Username, in.Body.Password, in.Body.Code, deviceOf(ctx, in.Body.Device))
		return &sessionReply{s}, err
	})
	register(a, account, huma.Operation{
		OperationID: "get-current-session", Method: http.MethodGet, Path: "/v1/sessions/current", Tags: tags,
		Summary: "Show whose token this is, and until when it is valid",
	}, func(ctx context.Context, _ *struct{}) (*currentReply, error) {
		who := viewer(ctx)
		u, err := a.Users.Get(ctx, who.User)
		return &currentReply{client.CurrentSession{User: u, ExpiresAt: who.Expires}}, err
	})
	register(a, account, huma.Operation{
		OperationID: "renew-session", Method: http.MethodPost, Path: "/v1/sessions/current/renew", Tags: tags,
		Summary:     "Renew your token: get another for the same log-in, before this one expires",
		Description: "The earlier token stays valid until it expires, so nothing is lost if the reply is. Logging out ends both.",
	}, func(ctx context.Context, _ *struct{}) (*renewedReply, error) {
		token, expires, err := a.Users.Renew(ctx, viewer(ctx), deviceOf(ctx, ""))
		return &renewedReply{client.Token{Token: token, ExpiresAt: expires}}, err
	})
	register(a, account, huma.Operation{
		OperationID: "list-sessions", Method: http.MethodGet, Path: "/v1/sessions", Tags: tags,
		Summary:     "List where your account is logged in, newest first",
		Description: "At most 100 log-ins: beyond that, those that expire first are no longer listed, but are valid. Log-ins from before an upgrade are listed once they are renewed.",
	}, func(ctx context.Context, in *Paging) (*pageReply[social.LogIn], error) {
		return page(a.Users.LogIns(ctx, viewer(ctx), in.cut()))
	})
	register(a, account, huma.Operation{
		OperationID: "end-session", Method: http.MethodDelete, Path: "/v1/sessions/{id}", Tags: tags,
		Summary: "End one of the log-ins of your account", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, in *LogInInput) (*struct{}, error) {
		return nil, a.Users.EndLogIn(ctx, viewer(ctx), in.ID)
	})
	register(a, account, huma.Operation{
		OperationID: "log-out-everywhere", Method: http.MethodDelete, Path: "/v1/sessions", Tags: tags,
		Summary: "Log out everywhere: end all sessions of your account", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return nil, a.Users.LogOutEverywhere(ctx, viewer(ctx))
	})
	register(a, account, huma.Operation{
		OperationID: "log-out", Method: http.MethodDelete, Path: "/v1/sessions/current", Tags: tags,
		Summary: "Log out: end the session of this token", DefaultStatus: http.StatusNoContent,
	}, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
		return nil, a.Users.LogOut(ctx, viewer(ctx))
	})
}
