package main

import (
	"net/http"

	"grapevine/node/client"
)

// workerTokenVerbs manage tokens that are restricted to one queue.
type workerTokenVerbs struct {
	List   listWorkerTokensVerb  `cmd:"" default:"withargs" help:"List the worker tokens of a queue."`
	Create createWorkerTokenVerb `cmd:"" help:"Create a token that can only work on a queue."`
	Revoke revokeWorkerTokenVerb `cmd:"" help:"Revoke a worker token."`
}

type listWorkerTokensVerb struct {
	inQueue `embed:""`
}

// Help implements kong.HelpProvider.
func (listWorkerTokensVerb) Help() string {
	return `The tokens themselves are shown only when they are created.

  grapevine jobs tokens list thumbnails`
}

func (v *listWorkerTokensVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	page, err := c.client.WorkerTokens(c.ctx, v.Queue)
	if err != nil {
		return withAccountAdvice(c, err)
	}
	t := head("id", "created", "description", "state")
	for _, token := range page.Items {
		t.add(token.ID, minute(token.CreatedAt), orDash(token.Description), accessState(!token.Disabled))
	}
	return c.show(page.Items, t)
}

type createWorkerTokenVerb struct {
	inQueue     `embed:""`
	Description string `placeholder:"TEXT" help:"A label for the token."`
}

// Help implements kong.HelpProvider.
func (createWorkerTokenVerb) Help() string {
	return `Prints the token. It can lease and finish the queue's jobs until it is revoked or the queue is deleted.

  grapevine jobs tokens create thumbnails --description "render farm"`
}

func (v *createWorkerTokenVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	made, err := c.client.CreateWorkerToken(c.ctx, v.Queue, client.NewWorkerToken{Description: v.Description})
	if err != nil {
		return withAccountAdvice(c, err)
	}
	return c.say(made, made.Token)
}

type revokeWorkerTokenVerb struct {
	inQueue     `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"The id of the token, from grapevine jobs tokens list."`
}

// Help implements kong.HelpProvider.
func (revokeWorkerTokenVerb) Help() string {
	return `Jobs leased with it return to the queue when their leases expire.

  grapevine jobs tokens revoke thumbnails 01JCQ0M3E7ZK6V8B2N5Y4T9XWD`
}

func (v *revokeWorkerTokenVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	if err := v.confirm(c, "revoke worker token %s of queue %s", v.ID, v.Queue); err != nil {
		return err
	}
	err = c.client.RevokeWorkerToken(c.ctx, v.Queue, v.ID)
	if client.StatusOf(err) == http.StatusNotFound {
		return &hinted{err, "see the ids with `grapevine jobs tokens list " + v.Queue + "`"}
	}
	if err != nil {
		return withAccountAdvice(c, err)
	}
	return c.say(map[string]string{"revoked": v.ID}, "token revoked")
}
