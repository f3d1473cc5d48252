package main

import (
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// accessVerbs list and enable what can read or act for one account without a login.
type accessVerbs struct {
	List   accessVerb       `cmd:"" default:"withargs" help:"List the account's address, webhooks, keys, tokens, scheduled posts and deletion rule."`
	Enable enableAccessVerb `cmd:"" help:"Enable what has ended with a login or the password."`
}

type accessVerb struct {
	owner `embed:""`
}

// Help implements kong.HelpProvider.
func (accessVerb) Help() string {
	return `A new password or a logout everywhere disables most of these, until the account's owner enables them again.

  export GRAPEVINE_ACCOUNT_TOKEN=TOKEN
  grapevine access`
}

func (v *accessVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	all, err := allAccess(c, "")
	if err != nil {
		return withAccountAdvice(c, err)
	}
	t := head("id", "state", "since", "name")
	for _, a := range all {
		if a.Kind == social.AccessAutoDelete {
			a.Name = "deletes posts after " + count(daysOf(a), "day")
		}
		t.add(a.ID, accessState(a.Enabled), minute(a.CreatedAt), orDash(excerpt(a.Name)))
	}
	return c.show(all, t)
}

func allAccess(c *console, ending string) ([]social.Access, error) {
	all := []social.Access{}
	for pageReq := (social.PageRequest{Limit: social.MaxPage}); ; {
		page, err := c.client.Access(c.ctx, ending, pageReq)
		if all, pageReq.Cursor = append(all, page.Items...), page.Next; err != nil || page.Next == "" {
			return all, err
		}
	}
}

// daysOf returns the age at which a rule for automatic deletion deletes.
func daysOf(rule social.Access) int {
	days, _ := strconv.Atoi(rule.Name)
	return days
}

func accessState(enabled bool) string {
	if enabled {
		return "enabled"
	}
	return "disabled"
}

type enableAccessVerb struct {
	owner       `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"An id from grapevine access."`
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
	if err = v.confirmIfDeleting(c); err == nil {
		err = c.client.EnableAccess(c.ctx, v.ID)
	}
	switch {
	case errors.As(err, new(*hinted)):
		return err
	case client.StatusOf(err) == http.StatusNotFound:
		return &hinted{err, "see the ids with `grapevine access`"}
	case err != nil:
		return withAccountAdvice(c, err)
	}
	return c.say(map[string]string{"enabled": v.ID}, "enabled")
}

// confirmIfDeleting asks before the rule for automatic deletion is enabled.
func (v *enableAccessVerb) confirmIfDeleting(c *console) error {
	if !strings.HasPrefix(v.ID, string(social.AccessAutoDelete)) {
		return nil
	}
	all, err := allAccess(c, "")
	at := slices.IndexFunc(all, func(a social.Access) bool { return a.ID == v.ID })
	if err != nil || at < 0 {
		return err
	}
	rule, err := c.client.AutoDelete(c.ctx) // which lacks the days while it is disabled
	if rule.Days = daysOf(all[at]); err != nil {
		return err
	}
	return v.confirmAutoDelete(c, c.client, rule)
}
