package client

import (
	"context"
	"net/url"

	"grapevine/services/social"
)

// Security says how the client's account is protected.
func (c *Client) Security(ctx context.Context) (out social.Security, err error) {
	return out, c.call(ctx, "GET", userPath(Me)+"/security", nil, &out)
}

// SetEmail has a code for ConfirmEmail sent to an address. An empty one removes the account's.
func (c *Client) SetEmail(ctx context.Context, address, password string) error {
	return c.call(ctx, "PUT", userPath(Me)+"/email", NewEmail{Email: address, Proof: Proof{Password: password}}, nil)
}

// ConfirmEmail confirms an address. It needs no token.
func (c *Client) ConfirmEmail(ctx context.Context, code string) error {
	return c.call(ctx, "POST", "/v1/email-confirmations/"+url.PathEscape(code), nil, nil)
}

// AskForReset has a code for ResetPassword mailed, if there is such an account and it has an address.
func (c *Client) AskForReset(ctx context.Context, in LostPassword) error {
	return c.call(ctx, "POST", "/v1/password-resets", in, nil)
}

// ResetPassword sets the password of the account of a code, and ends its sessions.
func (c *Client) ResetPassword(ctx context.Context, code, password string) error {
	return c.call(ctx, "POST", "/v1/password-resets/"+url.PathEscape(code), ResetPassword{New: password}, nil)
}

// EnrolTwoFactor returns a secret for an authenticator.
func (c *Client) EnrolTwoFactor(ctx context.Context, password string) (out social.Enrolment, err error) {
	return out, c.call(ctx, "POST", userPath(Me)+"/two-factor", Proof{Password: password}, &out)
}

// EnableTwoFactor takes a code of that secret. From then on, LogInAs needs one.
func (c *Client) EnableTwoFactor(ctx context.Context, code string) (out RecoveryCodes, err error) {
	return out, c.call(ctx, "PUT", userPath(Me)+"/two-factor", Factor{Code: code}, &out)
}

// DisableTwoFactor turns off two-factor login.
func (c *Client) DisableTwoFactor(ctx context.Context, password string) error {
	return c.call(ctx, "POST", userPath(Me)+"/two-factor/disable", Proof{Password: password}, nil)
}
