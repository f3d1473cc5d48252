package client

import (
	"context"
	"net/url"
	"strings"

	"grapevine/services/social"
)

// LogIn opens a session. It does not change the client's token.
func (c *Client) LogIn(ctx context.Context, in Login) (out social.Session, err error) {
	return out, c.call(ctx, "POST", "/v1/sessions", in, &out)
}

// Renew returns a new token for the client's login. It does not change the client's token, which
// stays valid until it expires.
func (c *Client) Renew(ctx context.Context) (out Token, err error) {
	return out, c.call(ctx, "POST", "/v1/sessions/current/renew", nil, &out)
}

// LogIns lists the logins of the client's account.
func (c *Client) LogIns(ctx context.Context, page social.PageRequest) (social.Page[social.LogIn], error) {
	return list[social.LogIn](ctx, c, "/v1/sessions", page)
}

// EndLogIn ends one of the logins of the client's account, and what it has created, apart from some IDs of Access.
func (c *Client) EndLogIn(ctx context.Context, id string, keep ...string) error {
	return c.call(ctx, "DELETE", "/v1/sessions/"+url.PathEscape(id)+keepQuery(keep), nil, nil)
}

func keepQuery(ids []string) string {
	if len(ids) == 0 {
		return ""
	}
	return "?keep=" + url.QueryEscape(strings.Join(ids, ","))
}

// LogOut ends the session of the client's token.
func (c *Client) LogOut(ctx context.Context) error {
	return c.call(ctx, "DELETE", "/v1/sessions/current", nil, nil)
}

// LogOutEverywhere ends all sessions of the client's account, and what they have created, apart from some IDs
// of Access.
func (c *Client) LogOutEverywhere(ctx context.Context, keep ...string) error {
	return c.call(ctx, "DELETE", "/v1/sessions"+keepQuery(keep), nil, nil)
}

// CurrentSession returns the account of the client's token, and when the token expires.
func (c *Client) CurrentSession(ctx context.Context) (out CurrentSession, err error) {
	return out, c.call(ctx, "GET", "/v1/sessions/current", nil, &out)
}

// Access lists what can read or act for the client's account, or for the operator, without a login. ending, unless it
// is empty, selects what would end with the login of that ID, or with all for EndingAll.
func (c *Client) Access(ctx context.Context, ending string, page PageRequest) (out social.Page[Access], err error) {
	q := pageValues(page)
	if ending != "" {
		q.Set("ending", ending)
	}
	return out, c.call(ctx, "GET", "/v1/access?"+q.Encode(), nil, &out)
}

// EnableAccess enables an entry of that list, which has ended with its issuer.
func (c *Client) EnableAccess(ctx context.Context, id string) error {
	return c.call(ctx, "PUT", "/v1/access/"+url.PathEscape(id)+"/enabled", nil, nil)
}
