package mastodon

import (
	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// access says whose token a route needs.
type access uint8

const (
	anyone    access = iota // the token is ignored
	visitor                 // a token is optional, but an invalid one is rejected
	viewer                  // like visitor, for a list that may be longer for an account; it cannot say that it is short
	anyToken                // needs an account's token or an app's own token
	member                  // needs the token of an account
	applicant               // like member, but the account may await approval
)

// authorize checks the token of a request and its scope, and sets c.who.
func (c *call) authorize(rt *route) error {
	if rt.need == anyone || (rt.need == visitor || rt.need == viewer) && !c.HasCredentials() {
		return nil
	}
	token, err := c.Token()
	if err == nil {
		token, err = c.f.Foreign.Token(c.ctx, token)
	}
	switch {
	case err != nil:
	case rt.need == applicant:
		c.who, err = c.f.Users.AuthenticateApplicant(c.ctx, token)
	case !social.IsClientToken(token):
		c.who, err = c.Authenticate()
	case rt.need == member:
		err = gateway.NewError(gateway.Unauthorized, "", "this method requires an authenticated user, and the token is the app's own; log in first")
	default:
		c.who, err = c.f.OAuth.AuthenticateClient(c.ctx, token)
	}
	if err != nil && rt.need == visitor {
		return c.OrVisitor(err)
	}
	if err != nil || rt.scope == "" {
		return err
	}
	return c.who.Need(social.Scope(rt.scope))
}
