package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Security manages account recovery and protection against takeover.
type Security interface {
	Security(ctx context.Context, who social.Identity, ref string) (social.Security, error)
	SetEmail(ctx context.Context, who social.Identity, ref, password, address string) error
	CorrectAddress(ctx context.Context, in social.AddressCorrection) error
	ConfirmEmail(ctx context.Context, code string) error
	AskForReset(ctx context.Context, username, address string) error
	Reset(ctx context.Context, code, password string) error
	Enrol(ctx context.Context, who social.Identity, ref, password string) (social.Enrolment, error)
	EnableTwoFactor(ctx context.Context, who social.Identity, ref, code string) ([]string, error)
	DisableTwoFactor(ctx context.Context, who social.Identity, ref, password string) error
	Unlink(ctx context.Context, who social.Identity, ref, password string) error
	// AsLockedOut returns the context and identity with which that owner exports or deletes the account.
	AsLockedOut(ctx context.Context, c social.Credentials) (context.Context, social.Identity, error)
	// Suspension returns the owner of a suspended account, and the id of the action.
	Suspension(ctx context.Context, c social.Credentials) (social.Identity, string, error)
}

// CodeInput is the path parameter of a code.
type CodeInput struct {
	Code string `path:"code" maxLength:"128"`
}

// ProofInput is the input of operations for which a token alone is not enough.
type ProofInput struct {
	UserInput
	Body apitypes.Proof
}

// Path prefixes that are followed by a secret code.
const (
	resetsPath        = "/v1/password-resets/"
	confirmationsPath = "/v1/email-confirmations/"
)

func (a *api) recoveryRoutes() {
	tags := []string{"security"}
	register(a, account, huma.Operation{
		OperationID: "get-security", Method: http.MethodGet, Path: "/v1/users/{user}/security", Tags: tags,
		Summary: "Get your email address and two-factor status", Errors: []int{http.StatusForbidden},
	}, func(ctx context.Context, in *UserInput) (*bodyReply[social.Security], error) {
		return with(a.Security.Security(ctx, viewer(ctx), in.User))
	})
	register(a, account.with(slow), huma.Operation{
		OperationID: "set-email", Method: http.MethodPut, Path: "/v1/users/{user}/email", Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary:     "Set or remove your email address",
		Description: "A confirmation code is sent to the address. The previous address stays in effect until you confirm. The address is private, and several accounts can share it.",
	}, func(ctx context.Context, in *struct {
		UserInput
		Body apitypes.NewEmail
	}) (*struct{}, error) {
		return nil, a.Security.SetEmail(ctx, viewer(ctx), in.User, in.Body.Password, in.Body.Email)
	})
	register(a, anyone.with(open, slow), huma.Operation{
		OperationID: "correct-email", Method: http.MethodPost, Path: "/v1/unconfirmed/email", Tags: tags,
		Summary:       "Correct your email address while your account awaits its confirmation",
		DefaultStatus: http.StatusAccepted, Errors: []int{http.StatusUnauthorized, http.StatusConflict},
	}, func(ctx context.Context, in *struct{ Body social.AddressCorrection }) (*struct{}, error) {
		return nil, a.Security.CorrectAddress(ctx, in.Body)
	})
	register(a, anyone.with(open), huma.Operation{
		OperationID: "confirm-email", Method: http.MethodPost, Path: confirmationsPath + "{code}", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Confirm an email address with the code that was sent to it",
	}, func(ctx context.Context, in *CodeInput) (*struct{}, error) {
		return nil, a.Security.ConfirmEmail(ctx, in.Code)
	})
	register(a, anyone.with(open, writesNothing), huma.Operation{
		OperationID: "ask-for-reset", Method: http.MethodPost, Path: "/v1/password-resets", Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary:     "Request a password reset code by email",
		Description: "The response is the same whether or not the account or address exists. The code is valid for an hour.",
		Errors:      []int{http.StatusConflict, http.StatusInsufficientStorage},
	}, func(ctx context.Context, in *struct{ Body apitypes.LostPassword }) (*struct{}, error) {
		return nil, a.Security.AskForReset(ctx, in.Body.Username, in.Body.Email)
	})
	register(a, anyone.with(open, slow), huma.Operation{
		OperationID: "reset-password", Method: http.MethodPost, Path: resetsPath + "{code}", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Reset your password with a code from an email or an admin, and log out everywhere",
	}, func(ctx context.Context, in *struct {
		CodeInput
		Body apitypes.ResetPassword
	}) (*struct{}, error) {
		return nil, a.Security.Reset(ctx, in.Code, in.Body.New)
	})
}

func (a *api) factorRoutes() {
	const path = "/v1/users/{user}/two-factor"
	tags := []string{"security"}
	register(a, account.with(slow), huma.Operation{
		OperationID: "enrol-two-factor", Method: http.MethodPost, Path: path, Tags: tags,
		Summary: "Start two-factor setup: get a secret for an authenticator app",
	}, func(ctx context.Context, in *ProofInput) (*bodyReply[social.Enrolment], error) {
		return with(a.Security.Enrol(ctx, viewer(ctx), in.User, in.Body.Password))
	})
	register(a, account, huma.Operation{
		OperationID: "enable-two-factor", Method: http.MethodPut, Path: path, Tags: tags,
		Summary: "Finish two-factor setup with a code from the app; recovery codes are shown only once",
	}, func(ctx context.Context, in *struct {
		UserInput
		Body apitypes.Factor
	}) (*bodyReply[apitypes.RecoveryCodes], error) {
		codes, err := a.Security.EnableTwoFactor(ctx, viewer(ctx), in.User, in.Body.Code)
		return with(apitypes.RecoveryCodes{Codes: codes}, err)
	})
	register(a, account.with(slow), huma.Operation{
		OperationID: "disable-two-factor", Method: http.MethodPost, Path: path + "/disable", Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Turn off two-factor authentication",
	}, func(ctx context.Context, in *ProofInput) (*struct{}, error) {
		return nil, a.Security.DisableTwoFactor(ctx, viewer(ctx), in.User, in.Body.Password)
	})
}
