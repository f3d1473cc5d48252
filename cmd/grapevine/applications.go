package main

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"grapevine/node/client"
)

// applicationVerbs manage the keys with which applications read the change feed and log their users in.
type applicationVerbs struct {
	List   applicationsVerb      `cmd:"" default:"withargs" help:"List application keys."`
	Create createApplicationVerb `cmd:"" help:"Create a key and print it. It is shown only once."`
	Revoke revokeApplicationVerb `cmd:"" help:"Revoke a key, or all keys of an application."`
}

type applicationsVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (applicationsVerb) Help() string {
	return `A key printed by grapevine token --application is listed after its first use.

  grapevine applications --data /var/lib/grapevine`
}

func (v *applicationsVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	page, err := api.ApplicationKeys(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	t := head("id", "application", "opens", "until", "state")
	for _, k := range page.Items {
		opens, state := "everything", "valid"
		if k.PublicOnly {
			opens = "public only"
		}
		if k.Accounts {
			opens += ", accounts"
		}
		if k.Revoked {
			state = "revoked"
		}
		t.add(k.ID, k.Application, opens, minute(k.ExpiresAt), state)
	}
	return c.show(page.Items, t)
}

// keyReach has the flags that say what an application key may read.
type keyReach struct {
	Private    bool `xor:"reach" help:"Also give access to private data, such as direct messages."`
	PublicOnly bool `xor:"reach" help:"Give access only to public data, which is the default."`
}

type createApplicationVerb struct {
	operator `embed:""`
	Name     string `arg:"" help:"The name of the application."`
	keyReach `embed:""`
	Accounts bool `help:"Also let it create accounts for the application, and log them in."`
	Days     int  `default:"365" help:"How long the key is valid. (${default})"`
}

// Help implements kong.HelpProvider.
func (createApplicationVerb) Help() string {
	return `The key reads the public part of the change feed, and all of it with --private. With --accounts, the
application's server can also log its own users in. Keys with the same name reach the same accounts.

  KEY=$(grapevine applications create warehouse --private --data /var/lib/grapevine)
  grapevine applications create website --days 30 --secret-file secret
  grapevine applications create runners --accounts --data /var/lib/grapevine`
}

func (v *createApplicationVerb) Run(c *console) error {
	if v.Days < 1 {
		return usage{errors.New("--days must be at least 1")}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	k, err := api.CreateApplicationKey(c.ctx, client.NewApplicationKey{
		Application: v.Name, Private: v.Private, Accounts: v.Accounts, Days: v.Days,
	})
	if client.StatusOf(err) == http.StatusUnprocessableEntity {
		return usage{err}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	return c.say(k, k.Key)
}

type revokeApplicationVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	Key         string `arg:"" optional:"" help:"The id of a key, or the key itself."`
	AllOf       string `xor:"keep" placeholder:"NAME" help:"Revoke all keys created so far for this application, including unlisted ones."`
	KeepCreated bool   `xor:"keep" help:"Keep what its logins have created. Only for a key that has not leaked."`
}

// Help implements kong.HelpProvider.
func (revokeApplicationVerb) Help() string {
	return `All nodes reject the key from then on, and close the streams that use it. The logins that it made end,
and the webhooks, keys and scheduled posts that those have created are disabled. If you only replace a key,
keep these with --keep-created.

  grapevine applications revoke ID --data /var/lib/grapevine
  grapevine applications revoke ID --keep-created --data /var/lib/grapevine
  grapevine applications revoke --all-of warehouse --data /var/lib/grapevine`
}

func (v *revokeApplicationVerb) Run(c *console) error {
	if (v.Key == "") == (v.AllOf == "") {
		return usage{errors.New("specify either a key or its id, or an application with --all-of NAME")}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	which, target := client.KeyRevocation{ID: v.Key}, "application key "+v.Key
	switch {
	case v.AllOf != "":
		which, target = client.KeyRevocation{Application: v.AllOf}, "all keys of application "+v.AllOf
	case strings.HasPrefix(v.Key, "gvapp_"): // a secret, which is not printed
		which, target = client.KeyRevocation{Key: v.Key}, "the application key that ends in "+short(v.Key)
	}
	ending := "any logins from that and what they have created"
	if which.KeepCreated = v.KeepCreated; v.KeepCreated {
		ending = "any logins from that"
	}
	if err := v.confirm(c, "revoke %s, and end %s", target, ending); err != nil {
		return err
	}
	page, err := api.RevokeApplicationKeys(c.ctx, which)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusUnprocessableEntity {
		return &hinted{err, "list the ids with `grapevine applications --secret-file FILE`, or specify an application with --all-of"}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	said := count(len(page.Items), "key") + " revoked"
	if v.AllOf != "" {
		said += fmt.Sprintf(", and any unused keys of %s", v.AllOf)
	}
	return c.say(page.Items, said)
}
