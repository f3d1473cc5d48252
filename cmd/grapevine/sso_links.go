package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"grapevine/node/client"
	"grapevine/services/social"
)

type linksSSOVerb struct {
	operator `embed:""`
	User     string `arg:"" optional:"" help:"Only this account: its @name or its id."`
	Limit    int    `default:"1000" help:"Maximum number of accounts to list. (${default})"`
}

// Help implements kong.HelpProvider.
func (linksSSOVerb) Help() string {
	return `A link does not work if it is of another provider, or a password reset has disabled it.

  grapevine community sso links --secret-file secret
  grapevine community sso links @ada --secret-file secret`
}

func (v *linksSSOVerb) Run(c *console) error {
	node, err := v.client(c)
	if err != nil {
		return err
	}
	if v.User != "" {
		link, err := node.IdentityLinkOf(c.ctx, accountRef(v.User))
		return c.showLinks([]client.IdentityLink{link}, err)
	}
	list := func(ctx context.Context, page social.PageRequest) (client.Gathered[client.IdentityLink], error) {
		return ungathered(node.IdentityLinks(ctx, page))
	}
	links, err := newest(c, v.Limit, list)
	if len(links) == v.Limit {
		fmt.Fprintln(c.err, "there may be more; raise --limit to see them")
	}
	return c.showLinks(links, err)
}

func (c *console) showLinks(links []client.IdentityLink, err error) error {
	if err != nil {
		return c.withLinkAdvice(err)
	}
	t := head("account", "issuer", "linked", "works")
	for _, l := range links {
		t.add("@"+l.Username, l.Issuer, minute(l.LinkedAt), l.Works)
	}
	return c.show(links, t)
}

func (c *console) withLinkAdvice(err error) error {
	switch client.StatusOf(err) {
	case http.StatusConflict:
		return &hinted{err, "run it again, with --from in place of --subject if another account has the link"}
	case http.StatusNotFound:
		return &hinted{err, "check the account's name; " +
			"`grapevine community sso --secret-file FILE` shows the provider, " +
			"and `grapevine community sso links --secret-file FILE` the linked accounts"}
	case http.StatusUnprocessableEntity:
		return &hinted{err, "see `grapevine community sso link --help`"}
	}
	return c.withAdvice(err)
}

type linkSSOVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	User        string `arg:"" help:"The account: its @name or its id."`
	Subject     string `xor:"person" help:"The person's subject (sub) at the provider."`
	From        string `xor:"person" placeholder:"ACCOUNT" help:"The account that has the person's link now, and loses it."`
}

// Help implements kong.HelpProvider.
func (linkSSOVerb) Help() string {
	return `It replaces the account's link. The owners are told by email. If the account had another subject, it is
logged out everywhere. It keeps its password and keys: if an intruder had it, also run "grapevine user reset".

  grapevine community sso link @ada --subject 8f2c1e --secret-file secret
  grapevine community sso link @ada --from @ada2 --secret-file secret`
}

func (v *linkSSOVerb) Run(c *console) error {
	to := client.LinkTarget{Subject: v.Subject}
	if v.From != "" {
		to.From = accountRef(v.From)
	} else if v.Subject == "" {
		return usage{errors.New("say whom to link with --subject or --from")}
	}
	node, err := v.client(c)
	if err == nil {
		err = v.confirm(c, "let that person log in as %s, and log out anybody else who is linked to it", accountRef(v.User))
	}
	if err != nil {
		return err
	}
	link, err := node.SetIdentityLink(c.ctx, accountRef(v.User), to)
	return c.showLinks([]client.IdentityLink{link}, err)
}

type unlinkSSOVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	User        string `arg:"" help:"The account: its @name or its id."`
}

// Help implements kong.HelpProvider.
func (unlinkSSOVerb) Help() string {
	return `The owner is told by email, and can then link again with a password. Sessions go on.

  grapevine community sso unlink @ada --secret-file secret`
}

func (v *unlinkSSOVerb) Run(c *console) error {
	node, err := v.client(c)
	if err == nil {
		err = v.confirm(c, "unlink %s from single sign-on", accountRef(v.User))
	}
	if err != nil {
		return err
	}
	if err := node.RemoveIdentityLink(c.ctx, accountRef(v.User)); err != nil {
		return c.withLinkAdvice(err)
	}
	return c.say(struct{}{}, "unlinked "+accountRef(v.User))
}
