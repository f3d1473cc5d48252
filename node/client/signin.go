package client

import (
	"context"
	"net/url"
	"strconv"

	"grapevine/services/social"
)

type (
	// Ticket stands in for a password or a two-factor code.
	Ticket = social.Ticket
	// Passkey is a passkey or a security key.
	Passkey = social.Passkey
	// NewPasskey is the input for adding one.
	NewPasskey = social.NewPasskey
	// WebAuthnOptions is what a browser needs to create or use one.
	WebAuthnOptions = social.WebAuthnOptions
	// WebAuthnResponse is the browser's answer.
	WebAuthnResponse = social.WebAuthnResponse
	// FirstFactor names the account for which a passkey is the second factor.
	FirstFactor = social.FirstFactor
	// SingleSignOn is what everybody may know of a Provider.
	SingleSignOn = social.SingleSignOn
	// Provider is an OpenID provider.
	Provider = social.Provider
	// SignOn is a single sign-on that has begun.
	SignOn = social.SignOn
	// SignOnCallback ends it.
	SignOnCallback = social.SignOnCallback
	// SignOnResult has a ticket, or an identity without an account.
	SignOnResult = social.SignOnResult
	// ExternalSignUp is the input for signing up with that identity.
	ExternalSignUp = social.ExternalSignUp
	// NewIdentityLink is the input for linking it to an account.
	NewIdentityLink = social.NewIdentityLink
	// IdentityLink is an account's link to single sign-on.
	IdentityLink = social.IdentityLink
	// LinkTarget names the person to whom the operator links an account.
	LinkTarget = social.LinkTarget
)

// Further kinds of access.
const (
	AccessPasskey      = social.AccessPasskey
	AccessSingleSignOn = social.AccessSingleSignOn
	AccessAutoDelete   = social.AccessAutoDelete
)

// Passkeys lists the account's passkeys and security keys.
func (c *Client) Passkeys(ctx context.Context) (social.Page[Passkey], error) {
	return list[Passkey](ctx, c, userPath(Me)+"/passkeys", social.PageRequest{})
}

// PasskeyOptions begins to add a passkey.
func (c *Client) PasskeyOptions(ctx context.Context, password string) (out WebAuthnOptions, err error) {
	return out, c.call(ctx, "POST", userPath(Me)+"/passkeys/options", Proof{Password: password}, &out)
}

// AddPasskey adds the passkey that answers PasskeyOptions.
func (c *Client) AddPasskey(ctx context.Context, in NewPasskey) (out Passkey, err error) {
	return out, c.call(ctx, "POST", userPath(Me)+"/passkeys", in, &out)
}

// RemovePasskey removes a passkey.
func (c *Client) RemovePasskey(ctx context.Context, id, password string) error {
	return c.call(ctx, "POST", userPath(Me)+"/passkeys/"+url.PathEscape(id)+"/remove", Proof{Password: password}, nil)
}

// PasskeyChallenge begins to use a passkey.
func (c *Client) PasskeyChallenge(ctx context.Context, in FirstFactor) (out WebAuthnOptions, err error) {
	return out, c.call(ctx, "POST", "/v1/passkeys/challenges", in, &out)
}

// PasskeyTicket exchanges the answer to a PasskeyChallenge for a ticket.
func (c *Client) PasskeyTicket(ctx context.Context, in WebAuthnResponse) (out Ticket, err error) {
	return out, c.call(ctx, "POST", "/v1/passkeys/tickets", in, &out)
}

// BeginSignOn starts single sign-on. With again, the provider authenticates even a person who is logged in there.
func (c *Client) BeginSignOn(ctx context.Context, again bool) (out SignOn, err error) {
	return out, c.call(ctx, "POST", "/v1/sso/flows?again="+strconv.FormatBool(again), nil, &out)
}

// FinishSignOn ends single sign-on with the provider's answer.
func (c *Client) FinishSignOn(ctx context.Context, in SignOnCallback) (out SignOnResult, err error) {
	return out, c.call(ctx, "POST", "/v1/sso/tickets", in, &out)
}

// SignUpExternally creates an account for the identity that FinishSignOn has returned.
func (c *Client) SignUpExternally(ctx context.Context, in ExternalSignUp) (out social.Session, err error) {
	return out, c.call(ctx, "POST", "/v1/sso/accounts", in, &out)
}

// LinkIdentity links that identity to an account, and logs in.
func (c *Client) LinkIdentity(ctx context.Context, in NewIdentityLink) (out social.Session, err error) {
	return out, c.call(ctx, "POST", "/v1/sso/links", in, &out)
}

// UnlinkIdentity unlinks the account from single sign-on.
func (c *Client) UnlinkIdentity(ctx context.Context, password string) error {
	return c.call(ctx, "POST", userPath(Me)+"/sso/unlink", Proof{Password: password}, nil)
}

// Provider returns the OpenID provider, for the operator.
func (c *Client) Provider(ctx context.Context) (out Provider, err error) {
	return out, c.call(ctx, "GET", "/v1/cluster/sso", nil, &out)
}

// SetProvider sets the OpenID provider, for the operator.
func (c *Client) SetProvider(ctx context.Context, in Provider) (out Provider, err error) {
	return out, c.call(ctx, "PUT", "/v1/cluster/sso", in, &out)
}

// RemoveProvider turns single sign-on off, for the operator.
func (c *Client) RemoveProvider(ctx context.Context) error {
	return c.call(ctx, "DELETE", "/v1/cluster/sso", nil, nil)
}

const linksPath = "/v1/cluster/sso/links"

// IdentityLinks lists the accounts that are linked to single sign-on, for the operator.
func (c *Client) IdentityLinks(ctx context.Context, pageReq social.PageRequest) (social.Page[IdentityLink], error) {
	return list[IdentityLink](ctx, c, linksPath, pageReq)
}

// IdentityLinkOf returns an account's link, for the operator.
func (c *Client) IdentityLinkOf(ctx context.Context, ref string) (out IdentityLink, err error) {
	return out, c.call(ctx, "GET", linksPath+"/"+url.PathEscape(ref), nil, &out)
}

// SetIdentityLink links an account to a person in place of its link, for the operator.
func (c *Client) SetIdentityLink(ctx context.Context, ref string, to LinkTarget) (out IdentityLink, err error) {
	return out, c.call(ctx, "PUT", linksPath+"/"+url.PathEscape(ref), to, &out)
}

// RemoveIdentityLink unlinks an account, for the operator.
func (c *Client) RemoveIdentityLink(ctx context.Context, ref string) error {
	return c.call(ctx, "DELETE", linksPath+"/"+url.PathEscape(ref), nil, nil)
}
