package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Security returns the security settings of the client's account.
func (c *Client) Security(ctx context.Context) (out social.Security, err error) {
	return out, c.call(ctx, "GET", userPath(Me)+"/security", nil, &out)
}

// SetEmail sends a code for ConfirmEmail to an address. An empty address removes the account's
// address.
func (c *Client) SetEmail(ctx context.Context, address, password string) error {
	return c.call(ctx, "PUT", userPath(Me)+"/email", NewEmail{Email: address, Proof: Proof{Password: password}}, nil)
}

// CorrectEmail is SetEmail for an account that cannot log in until its address is confirmed.
func (c *Client) CorrectEmail(ctx context.Context, address string, owner Credentials) error {
	return c.call(ctx, "POST", "/v1/unconfirmed/email", social.AddressCorrection{Email: address, Credentials: owner}, nil)
}

// ConfirmEmail confirms an address. It needs no token.
func (c *Client) ConfirmEmail(ctx context.Context, code string) error {
	return c.call(ctx, "POST", "/v1/email-confirmations/"+url.PathEscape(code), nil, nil)
}

// AskForReset requests an email with a code for ResetPassword. It is sent only if the account
// exists and has an address.
func (c *Client) AskForReset(ctx context.Context, in LostPassword) error {
	return c.call(ctx, "POST", "/v1/password-resets", in, nil)
}

// ResetPassword sets the password of the account that a code belongs to, and ends its sessions.
func (c *Client) ResetPassword(ctx context.Context, code, password string) error {
	return c.call(ctx, "POST", "/v1/password-resets/"+url.PathEscape(code), ResetPassword{New: password}, nil)
}

// EnrolTwoFactor returns a secret for an authenticator.
func (c *Client) EnrolTwoFactor(ctx context.Context, password string) (out social.Enrolment, err error) {
	return out, c.call(ctx, "POST", userPath(Me)+"/two-factor", Proof{Password: password}, &out)
}

// EnableTwoFactor enables two-factor login, given a code generated from the secret of
// EnrolTwoFactor. From then on, LogInAs needs a code.
func (c *Client) EnableTwoFactor(ctx context.Context, code string) (out RecoveryCodes, err error) {
	return out, c.call(ctx, "PUT", userPath(Me)+"/two-factor", Factor{Code: code}, &out)
}

// DisableTwoFactor turns off two-factor login.
func (c *Client) DisableTwoFactor(ctx context.Context, password string) error {
	return c.call(ctx, "POST", userPath(Me)+"/two-factor/disable", Proof{Password: password}, nil)
}
