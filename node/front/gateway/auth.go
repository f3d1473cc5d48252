package gateway

import (
	"context"
	"strings"

	"grapevine/node/apitypes"
	"grapevine/services/social"
)

// Authenticator finds the account of a bearer token.
type Authenticator interface {
	Authenticate(ctx context.Context, token string) (social.Identity, error)
}

// HasCredentials reports whether the request claims an identity, validly or not.
func (x *Exchange) HasCredentials() bool {
	return x.Request.Header.Get("Authorization") != "" || x.policy.Token != ""
}

// Token returns the request's bearer token. The error is Unauthorized.
func (x *Exchange) Token() (string, error) {
	if token := x.bearer(); token != "" {
		return token, nil
	}
	if x.HasCredentials() {
		return "", NewError(Unauthorized, "Authorization", "must be Bearer TOKEN")
	}
	return "", NewError(Unauthorized, "Authorization", "send Authorization: Bearer TOKEN")
}

func (x *Exchange) bearer() string {
	header := x.Request.Header.Get("Authorization")
	if header == "" {
		return x.policy.Token
	}
	if scheme, token, _ := strings.Cut(header, " "); strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	return ""
}

// Authenticate returns the account of the request's token.
func (x *Exchange) Authenticate() (social.Identity, error) {
	who, err := x.authenticate(x.Request.Context())
	x.isAuthenticated = err == nil
	if err == nil && x.Header().Get(apitypes.HeaderHome) == "" { // otherwise preferHome has named it
		x.nameHome(who.User)
	}
	return who, err
}

func (x *Exchange) authenticate(ctx context.Context) (social.Identity, error) {
	token, err := x.Token()
	if err != nil {
		return social.Identity{}, err
	}
	who, err := x.gateway.cfg.Users.Authenticate(ctx, token)
	if err == nil && who.Anonymous() {
		err = NewError(Unauthorized, "Authorization", "the token does not belong to an account")
	}
	return who, err
}

// IsOperator reports whether the request has the operator token.
func (x *Exchange) IsOperator() bool {
	is := x.gateway.cfg.IsOperatorToken
	return is != nil && is(x.bearer())
}
