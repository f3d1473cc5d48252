package main

import (
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// webhookVerbs manage the operators' webhooks.
type webhookVerbs struct {
	List   webhookListVerb   `cmd:"" default:"1" help:"List the operators' webhooks."`
	Add    webhookAddVerb    `cmd:"" help:"Send the public events of all accounts to a URL."`
	Remove webhookRemoveVerb `cmd:"" help:"Remove one of the operators' webhooks."`
}

type webhookListVerb struct {
	operator `embed:""`
}

func (v *webhookListVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	page, err := api.Webhooks(c.ctx, social.PageRequest{Limit: social.MaxWebhooks})
	if err != nil {
		return c.withAdvice(err)
	}
	r := head("id", "enabled", "events", "url")
	for _, w := range page.Items {
		r.add(w.ID, yes(w.Enabled), strings.Join(w.Events, ","), w.URL)
	}
	return c.show(page.Items, r)
}

type webhookAddVerb struct {
	operator    `embed:""`
	URL         string   `arg:"" help:"Where to send the events."`
	Events      []string `default:"post,post.updated,post.deleted" help:"What to send, separated by commas. (${default})"`
	Description string   `help:"A note for yourself."`
}

// Help implements kong.HelpProvider.
func (webhookAddVerb) Help() string {
	return `Events are post, post.updated and post.deleted for all public posts; the public notification kinds of all
accounts (` + strings.Join(social.WebhookKinds(true), ", ") + `, or * for
all); and message:CHANNEL. The "user" field is the account that is notified.

  grapevine webhooks add https://example.com/hook --events post,like --secret-file secret

The printed secret signs the events, as specified by standardwebhooks.com. It is not shown again.`
}

func (v *webhookAddVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	w, err := api.CreateWebhook(c.ctx, client.NewWebhook{URL: v.URL, Events: v.Events, Description: v.Description})
	if err != nil {
		return c.withAdvice(err)
	}
	r := head("id", "secret")
	r.add(w.ID, w.Secret)
	return c.show(w, r)
}

type webhookRemoveVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"The id, from grapevine webhooks list."`
}

func (v *webhookRemoveVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	if err := v.confirm(c, "remove webhook %s", v.ID); err != nil {
		return err
	}
	if err := api.DeleteWebhook(c.ctx, v.ID); err != nil {
		return c.withAdvice(err)
	}
	return c.say(map[string]string{"removed": v.ID}, "webhook removed")
}
