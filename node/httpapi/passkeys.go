package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Passkeys manages passkeys and security keys.
type Passkeys interface {
	Passkeys(ctx context.Context, who social.Identity, ref string) ([]social.Passkey, error)
	PasskeyOptions(ctx context.Context, who social.Identity, ref, password string) (social.WebAuthnOptions, error)
	AddPasskey(ctx context.Context, who social.Identity, ref string, n social.NewPasskey) (social.Passkey, error)
	RemovePasskey(ctx context.Context, who social.Identity, ref, id, password string) error
	PasskeyChallenge(ctx context.Context, first social.FirstFactor) (social.WebAuthnOptions, error)
	PasskeyTicket(ctx context.Context, r social.WebAuthnResponse) (social.Ticket, error)
}

func (a *api) passkeyRoutes() {
	const path = "/v1/users/{user}/passkeys"
	tags := []string{"security"}
	register(a, account, huma.Operation{
		OperationID: "list-passkeys", Method: http.MethodGet, Path: path, Tags: tags, Summary: "List your passkeys and security keys",
	}, func(ctx context.Context, in *UserInput) (*pageReply[social.Passkey], error) {
		all, err := a.Passkeys.Passkeys(ctx, viewer(ctx), in.User)
		return page(social.Page[social.Passkey]{Items: all}, err)
	})
	register(a, account.with(slow), huma.Operation{
		OperationID: "get-passkey-options", Method: http.MethodPost, Path: path + "/options", Tags: tags,
		Summary: "Start to add a passkey: get the options for navigator.credentials.create",
	}, func(ctx context.Context, in *ProofInput) (*bodyReply[social.WebAuthnOptions], error) {
		return with(a.Passkeys.PasskeyOptions(ctx, viewer(ctx), in.User, in.Body.Password))
	})
	register(a, account, huma.Operation{
		OperationID: "add-passkey", Method: http.MethodPost, Path: path, Tags: tags, DefaultStatus: http.StatusCreated,
		Summary: "Add the passkey that the browser has created", Description: "From then on, the password needs a second factor. An account can have 20.",
	}, func(ctx context.Context, in *struct {
		UserInput
		Body social.NewPasskey
	}) (*bodyReply[social.Passkey], error) {
		return with(a.Passkeys.AddPasskey(ctx, viewer(ctx), in.User, in.Body))
	})
	register(a, account.with(slow), huma.Operation{
		OperationID: "remove-passkey", Method: http.MethodPost, Path: path + "/{id}/remove", Tags: tags, DefaultStatus: http.StatusNoContent, Summary: "Remove a passkey",
	}, func(ctx context.Context, in *struct {
		UserInput
		ID   string `path:"id" maxLength:"64" doc:"The ID of one of your passkeys."`
		Body apitypes.Proof
	}) (*struct{}, error) {
		return nil, a.Passkeys.RemovePasskey(ctx, viewer(ctx), in.User, in.ID, in.Body.Password)
	})

	challenge := loginOp("get-passkey-challenge", "/v1/passkeys/challenges", "Start to use a passkey: get the options for navigator.credentials.get")
	challenge.Description = "With a username and a password, the key is that account's second factor. Without, it replaces both."
	register(a, anyone.with(open, slow), challenge,
		func(ctx context.Context, in *struct{ Body social.FirstFactor }) (*bodyReply[social.WebAuthnOptions], error) {
			return with(a.Passkeys.PasskeyChallenge(ctx, in.Body))
		})
	register(a, anyone.with(open), loginOp("get-passkey-ticket", "/v1/passkeys/tickets",
		"Exchange a passkey's answer for a ticket, with which to log in"),
		func(ctx context.Context, in *struct{ Body social.WebAuthnResponse }) (*bodyReply[social.Ticket], error) {
			return with(a.Passkeys.PasskeyTicket(ctx, in.Body))
		})
}

// loginOp describes a step of a login.
func loginOp(id, path, summary string) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: http.MethodPost, Path: path, Tags: []string{"sessions"}, Summary: summary,
		Errors: []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusConflict, http.StatusTooManyRequests},
	}
}
