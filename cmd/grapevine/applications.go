package main

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"grapevine/node/client"
)

// applicationVerbs manage the keys with which applications read the change feed.
type applicationVerbs struct {
	List   applicationsVerb      `cmd:"" default:"withargs" help:"List the keys of applications."`
	Create createApplicationVerb `cmd:"" help:"Create a key, and print it this once."`
	Revoke revokeApplicationVerb `cmd:"" help:"Revoke a key, or all keys of an application."`
}

type applicationsVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (applicationsVerb) Help() string {
	return `A key that grapevine token --application printed is listed from its first use.

  grapevine applications --data /var/lib/grapevine`
}

func (v *applicationsVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	page, err := api.ApplicationKeys(c.ctx)
	if err != nil {
		return c.asked(err)
	}
	t := head("id", "application", "opens", "until", "state")
	for _, k := range page.Items {
		opens, state := "everything", "valid"
		if k.PublicOnly {
			opens = "what is public"
		}
		if k.Revoked {
			state = "revoked"
		}
		t.add(k.ID, k.Application, opens, minute(k.ExpiresAt), state)
	}
	return c.show(page.Items, t)
}

type createApplicationVerb struct {
	operator   `embed:""`
	Name       string `arg:"" help:"The name of the application."`
	PublicOnly bool   `help:"The key opens only what a visitor without a token may see."`
	Days       int    `default:"365" help:"How long the key is valid. (${default})"`
}

// Help implements kong.HelpProvider.
func (createApplicationVerb) Help() string {
	return `The key opens the change feed, and nothing else.

  KEY=$(grapevine applications create warehouse --data /var/lib/grapevine)
  grapevine applications create website --public-only --days 30 --secret-file secret`
}

func (v *createApplicationVerb) Run(c *console) error {
	if v.Days < 1 {
		return usage{errors.New("--days must be 1 at least")}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	k, err := api.CreateApplicationKey(c.ctx, client.NewApplicationKey{Application: v.Name, PublicOnly: v.PublicOnly, Days: v.Days})
	if client.StatusOf(err) == http.StatusUnprocessableEntity {
		return usage{err}
	}
	if err != nil {
		return c.asked(err)
	}
	return c.say(k, k.Key)
}

type revokeApplicationVerb struct {
	operator `embed:""`
	Key      string `arg:"" optional:"" help:"The id of a key, or the key itself."`
	AllOf    string `placeholder:"NAME" help:"Revoke all keys made so far for this application, also those that are not listed."`
}

// Help implements kong.HelpProvider.
func (revokeApplicationVerb) Help() string {
	return `No node takes the key from then on, and streams that are open with it end.

  grapevine applications revoke ID --data /var/lib/grapevine
  grapevine applications revoke --all-of warehouse --data /var/lib/grapevine`
}

func (v *revokeApplicationVerb) Run(c *console) error {
	if (v.Key == "") == (v.AllOf == "") {
		return usage{errors.New("name either a key or its id, or an application with --all-of NAME")}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	which := client.KeyRevocation{ID: v.Key, Application: v.AllOf}
	if strings.HasPrefix(v.Key, "gvapp_") {
		which = client.KeyRevocation{Key: v.Key}
	}
	page, err := api.RevokeApplicationKeys(c.ctx, which)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusUnprocessableEntity {
		return &hinted{err, "see the ids with `grapevine applications --secret-file FILE`, or name an application with --all-of"}
	}
	if err != nil {
		return c.asked(err)
	}
	said := count(len(page.Items), "key") + " revoked"
	if v.AllOf != "" {
		said += fmt.Sprintf(", and any of %s that was never used", v.AllOf)
	}
	return c.say(page.Items, said)
}
