package main

import (
	"errors"
	"net/http"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
)

// logInVerbs list and revoke the logins of one account.
type logInVerbs struct {
	List logInsVerb   `cmd:"" default:"withargs" help:"List the account's logins, newest first."`
	End  endLogInVerb `cmd:"" help:"Revoke a login."`
}

// owner has the flag for an account's token.
type owner struct {
	AccountToken string `group:"shared" placeholder:"TOKEN" help:"A login token, from POST /v1/sessions. Prefer the environment variable, because other users of this machine can see flags."`
}

// withToken returns a console whose requests are authenticated as the account.
func (o owner) withToken(c *console) (*console, error) {
	if o.AccountToken == "" {
		return nil, usage{errors.New("this needs an account's token: log in with POST /v1/sessions, and set GRAPEVINE_ACCOUNT_TOKEN")}
	}
	as := *c
	as.client = c.client.With(client.WithToken(o.AccountToken))
	return &as, nil
}

type logInsVerb struct {
	owner `embed:""`
}

// Help implements kong.HelpProvider.
func (logInsVerb) Help() string {
	return `The current login is marked with *.

  export GRAPEVINE_ACCOUNT_TOKEN=TOKEN
  grapevine logins
  grapevine logins end 01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *logInsVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	all := []social.LogIn{}
	for pageReq := (social.PageRequest{Limit: 100}); ; {
		page, err := c.client.LogIns(c.ctx, pageReq)
		if err != nil {
			return withAccountAdvice(c, err)
		}
		all = append(all, page.Items...)
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			break
		}
	}
	t := head("id", "device", "since", "last renewed", "expires")
	for _, l := range all {
		id := l.ID
		if l.Current {
			id += "*"
		}
		device, expires := orDash(l.Device), minute(l.ExpiresAt)
		if l.App != nil {
			device, expires = device+" (app)", "when revoked"
		}
		t.add(id, device, minute(l.CreatedAt), minute(l.RenewedAt), expires)
	}
	return c.show(all, t)
}

func minute(at time.Time) string { return at.Local().Format("2006-01-02 15:04") }

type endLogInVerb struct {
	owner       `embed:""`
	destructive `embed:""`
	keeping     `embed:""`
	ID          string `arg:"" help:"The id of the login, from grapevine logins."`
}

// Help implements kong.HelpProvider.
func (endLogInVerb) Help() string {
	return `Revokes all of the login's tokens and closes its open streams. Unless it is the current login, the apps
that it has authorized end too, and its webhooks, keys and scheduled posts are disabled.

  grapevine logins end 01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *endLogInVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	kept, _, err := v.plan(c, v.ID)
	if err != nil {
		return withAccountAdvice(c, err)
	}
	if err := v.confirm(c, "revoke login %s", v.ID); err != nil {
		return err
	}
	if err := c.client.EndLogIn(c.ctx, v.ID, idsOf(kept)...); err != nil {
		return withAccountAdvice(c, err)
	}
	return c.say(map[string]string{"ended": v.ID}, "login revoked")
}

// withAccountAdvice adds advice to the error of a request made as an account.
func withAccountAdvice(c *console, err error) error {
	var p *client.Problem
	switch {
	case errors.As(err, new(usage)):
		return err
	case !errors.As(err, &p):
	case p.Status == http.StatusUnauthorized:
		return &hinted{err, "log in with POST /v1/sessions, and set GRAPEVINE_ACCOUNT_TOKEN to the token"}
	case p.Status == http.StatusNotFound:
		return &hinted{err, "see the ids with `grapevine logins`"}
	}
	return c.withAdvice(err)
}
