package client

import (
	"context"
	"net/url"
	"time"

	"grapevine/services/social"
)

// Me stands for the client's own account wherever a call takes the ref of a user.
const Me = "me"

// Login is the body of POST /v1/sessions.
type Login struct {
	Username string `json:"username" minLength:"1" maxLength:"254" doc:"The username, or the email address of the account."`
	Password string `json:"password" minLength:"1" maxLength:"256"`
	Device   string `json:"device,omitempty" maxLength:"64" doc:"A name for this login. Defaults to a description of the User-Agent."`
	Code     string `json:"code,omitempty" maxLength:"64" doc:"With two-factor authentication: the code from the authenticator app, or a recovery code."`
}

// CurrentSession is the reply of GET /v1/sessions/current.
type CurrentSession struct {
	User      social.User `json:"user" doc:"The account of the token."`
	ExpiresAt time.Time   `json:"expires_at"`
}

// LogIn opens a session. It does not change the client's token.
func (c *Client) LogIn(ctx context.Context, username, password string) (social.Session, error) {
	return c.LogInAs(ctx, Login{Username: username, Password: password})
}

// LogInAs is LogIn with a name for the device.
func (c *Client) LogInAs(ctx context.Context, in Login) (out social.Session, err error) {
	return out, c.call(ctx, "POST", "/v1/sessions", in, &out)
}

// Renew returns another token of the client's log-in. It does not change the client's token,
// which stays valid until it expires.
func (c *Client) Renew(ctx context.Context) (out Token, err error) {
	return out, c.call(ctx, "POST", "/v1/sessions/current/renew", nil, &out)
}

// LogIns lists where the client's account is logged in.
func (c *Client) LogIns(ctx context.Context, cut social.Cut) (social.Page[social.LogIn], error) {
	return list[social.LogIn](ctx, c, "/v1/sessions", cut)
}

// EndLogIn ends one of the log-ins of the client's account.
func (c *Client) EndLogIn(ctx context.Context, id string) error {
	return c.call(ctx, "DELETE", "/v1/sessions/"+url.PathEscape(id), nil, nil)
}

// LogOut ends the session of the client's token.
func (c *Client) LogOut(ctx context.Context) error {
	return c.call(ctx, "DELETE", "/v1/sessions/current", nil, nil)
}

// LogOutEverywhere ends all sessions of the client's account.
func (c *Client) LogOutEverywhere(ctx context.Context) error {
	return c.call(ctx, "DELETE", "/v1/sessions", nil, nil)
}

// CurrentSession returns the account of the client's token, and when the token expires.
func (c *Client) CurrentSession(ctx context.Context) (out CurrentSession, err error) {
	return out, c.call(ctx, "GET", "/v1/sessions/current", nil, &out)
}
