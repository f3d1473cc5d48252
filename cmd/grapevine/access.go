package main

import (
	"net/http"

	"grapevine/node/client"
	"grapevine/services/social"
)

// accessVerbs list and enable what can read or act for one account without a login.
type accessVerbs struct {
	List   accessVerb       `cmd:"" default:"withargs" help:"List the account's email address, webhooks, keys, worker tokens and scheduled posts."`
	Enable enableAccessVerb `cmd:"" help:"Enable what a password reset has disabled."`
}

type accessVerb struct {
	owner `embed:""`
}

// Help implements kong.HelpProvider.
func (accessVerb) Help() string {
	return `A password reset disables these until the account's owner enables them again.

  export GRAPEVINE_ACCOUNT_TOKEN=TOKEN
  grapevine access`
}

func (v *accessVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	all, t := []social.Access{}, head("id", "state", "since", "name")
	for pageReq := (social.PageRequest{Limit: social.MaxPage}); ; {
		page, err := c.client.Access(c.ctx, pageReq)
		if err != nil {
			return withAccountAdvice(c, err)
		}
		for _, a := range page.Items {
			t.add(a.ID, accessState(a.Enabled), minute(a.CreatedAt), orDash(excerpt(a.Name)))
		}
		if all, pageReq.Cursor = append(all, page.Items...), page.Next; page.Next == "" {
			return c.show(all, t)
		}
	}
}

func accessState(enabled bool) string {
	if enabled {
		return "enabled"
	}
	return "disabled"
}

type enableAccessVerb struct {
	owner `embed:""`
	ID    string `arg:"" help:"An id from grapevine access."`
}

// Help implements kong.HelpProvider.
func (enableAccessVerb) Help() string {
	return `Enable only what you recognize: whoever had your password may have added or changed it.

  grapevine access enable webhook~01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *enableAccessVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	switch err := c.client.EnableAccess(c.ctx, v.ID); {
	case client.StatusOf(err) == http.StatusNotFound:
		return &hinted{err, "see the ids with `grapevine access`"}
	case err != nil:
		return withAccountAdvice(c, err)
	}
	return c.say(map[string]string{"enabled": v.ID}, "enabled")
}
