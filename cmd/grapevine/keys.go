package main

import (
	"errors"
	"fmt"
	"net/http"

	"grapevine/node/client"
)

// keyVerbs manage the access keys of one account.
type keyVerbs struct {
	List   keysVerb      `cmd:"" default:"withargs" help:"List the account's access keys."`
	Create createKeyVerb `cmd:"" help:"Create an access key. Its secret is shown only once."`
	Revoke revokeKeyVerb `cmd:"" help:"Revoke an access key."`
}

type keysVerb struct {
	owner `embed:""`
}

// Help implements kong.HelpProvider.
func (keysVerb) Help() string {
	return `S3 clients sign their requests with an access key. Nodes serve S3 at their --s3 address.

  export GRAPEVINE_ACCOUNT_TOKEN=TOKEN
  grapevine keys create --description "my laptop"
  grapevine keys
  grapevine keys revoke ACCESS-KEY`
}

func (v *keysVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	page, err := c.client.AccessKeys(c.ctx)
	if err != nil {
		return withKeyAdvice(c, err)
	}
	t := head("access key", "since", "description", "state")
	for _, k := range page.Items {
		t.add(k.AccessKey, minute(k.CreatedAt), orDash(k.Description), accessState(!k.Disabled))
	}
	return c.show(page.Items, t)
}

type createKeyVerb struct {
	owner       `embed:""`
	Description string `placeholder:"TEXT" help:"A label for the key."`
}

// Help implements kong.HelpProvider.
func (createKeyVerb) Help() string {
	return `The output sets the environment variables that S3 clients read:

  eval "$(grapevine keys create)"
  aws --endpoint-url http://HOST:PORT --region us-east-1 s3 mb s3://my-bucket`
}

func (v *createKeyVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	k, err := c.client.CreateAccessKey(c.ctx, client.NewAccessKey{Description: v.Description})
	if err != nil {
		return withKeyAdvice(c, err)
	}
	if c.json {
		return c.encode(k)
	}
	fmt.Fprintf(c.out, "export AWS_ACCESS_KEY_ID=%s\nexport AWS_SECRET_ACCESS_KEY=%s\n", k.AccessKey, k.SecretKey)
	return nil
}

type revokeKeyVerb struct {
	owner       `embed:""`
	destructive `embed:""`
	AccessKey   string `arg:"" help:"The access key, from grapevine keys."`
}

// Help implements kong.HelpProvider.
func (revokeKeyVerb) Help() string {
	return `No node accepts the key from then on.

  grapevine keys revoke ACCESS-KEY`
}

func (v *revokeKeyVerb) Run(c *console) error {
	c, err := v.withToken(c)
	if err != nil {
		return err
	}
	if err := v.confirm(c, "revoke access key %s", v.AccessKey); err != nil {
		return err
	}
	if err := c.client.RevokeAccessKey(c.ctx, v.AccessKey); err != nil {
		return withKeyAdvice(c, err)
	}
	return c.say(map[string]string{"revoked": v.AccessKey}, "key revoked")
}

// withKeyAdvice adds advice to the error of a request about access keys.
func withKeyAdvice(c *console, err error) error {
	var p *client.Problem
	if errors.As(err, &p) && (p.Status == http.StatusNotFound || p.Status == http.StatusConflict) {
		return &hinted{err, "see the access keys with `grapevine keys`"}
	}
	return withAccountAdvice(c, err)
}
