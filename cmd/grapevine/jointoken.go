package main

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"grapevine/node/client"
	"grapevine/node/join"
)

type joinTokenVerb struct {
	operator `embed:""`
	TTL      time.Duration `name:"ttl" default:"1h" placeholder:"TIME" help:"How long the token is valid before it expires, at most 168h. (${default})"`
}

// Help implements kong.HelpProvider.
func (joinTokenVerb) Help() string {
	return `Run the command that this prints on the new machine. With the package, add the line join-token: TOKEN
to /etc/grapevine/grapevine.yaml instead, and start the service.

  grapevine join-token --data /var/lib/grapevine
  grapevine join-token --ttl 10m --data /var/lib/grapevine -o json | jq -r .token

Each machine needs its own token. Whoever uses it first gets the cluster's secret, so keep it private
until then. Rotating the secret ends all tokens.`
}

func (v *joinTokenVerb) Run(c *console) error {
	if v.TTL < time.Second || v.TTL > join.MaxTTL {
		return usage{fmt.Errorf("--ttl: %v must be from 1s to 168h", v.TTL)}
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	token, err := api.CreateJoinToken(c.ctx, client.NewJoinToken{TTLSeconds: int(v.TTL.Seconds())})
	if client.StatusOf(err) == http.StatusConflict {
		return &hinted{err, "see what the rotation waits for with `grapevine status`"}
	}
	if err != nil {
		return c.withAdvice(err)
	}
	command := "grapevine node --join-token " + token.Token
	if c.json {
		return c.encode(struct {
			client.JoinToken
			Command string `json:"command"`
		}{token, command})
	}
	fmt.Fprintf(c.err, "Run this on the new machine, which must reach %s. It works once, until %s.\n"+
		"With the package, add the line join-token: TOKEN to /etc/grapevine/grapevine.yaml instead.\n", strings.Join(token.Addresses, " or "), token.ExpiresAt.Format(time.RFC3339))
	_, err = fmt.Fprintln(c.out, command)
	return err
}
