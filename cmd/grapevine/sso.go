package main

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"grapevine/node/client"
	"grapevine/services/social"
)

type ssoVerbs struct {
	Show   showSSOVerb   `cmd:"" default:"withargs" help:"Show the provider, and the redirect URI to register with it."`
	Set    setSSOVerb    `cmd:"" help:"Set up or change the provider."`
	Remove removeSSOVerb `cmd:"" help:"Turn single sign-on off."`
	Links  linksSSOVerb  `cmd:"" help:"List the accounts that are linked to single sign-on."`
	Link   linkSSOVerb   `cmd:"" help:"Link an account to a person at the provider."`
	Unlink unlinkSSOVerb `cmd:"" help:"Remove an account's link."`
}

type showSSOVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (showSSOVerb) Help() string {
	return `The client secret is never shown.

  grapevine community sso --secret-file secret`
}

func (v *showSSOVerb) Run(c *console) error {
	node, err := v.client(c)
	if err != nil {
		return err
	}
	return c.showProvider(node.Provider(c.ctx))
}

func (c *console) showProvider(p social.Provider, err error) error {
	if slices.Contains([]int{http.StatusNotFound, http.StatusConflict, http.StatusUnprocessableEntity}, client.StatusOf(err)) {
		return &hinted{err, "see `grapevine community sso set --help`"}
	} else if err != nil {
		return c.withAdvice(err)
	}
	t := head("setting", "value")
	t.add("issuer", p.Issuer)
	t.add("client-id", p.ClientID)
	t.add("name", p.Name)
	t.add("only", p.Only)
	t.add("admit-all", p.AdmitsAll)
	t.add("trust-prompt", p.TrustsPrompt)
	t.add("redirect-uri", p.RedirectURI)
	return c.show(p, t)
}

type setSSOVerb struct {
	operator         `embed:""`
	Issuer           string `placeholder:"URL" help:"The provider's issuer, exactly as it writes it."`
	ClientID         string `placeholder:"ID" help:"The ID of the client that you have registered there."`
	ClientSecretFile string `field:"client_secret" placeholder:"FILE" help:"File with the client's secret."`
	Name             string `help:"The provider's name on the login button."`
	Scope            string `help:"The scopes to ask for, instead of openid profile email."`
	Only             *bool  `negatable:"" help:"Allow no other way to log in or sign up."`
	AdmitAll         *bool  `negatable:"" help:"Let everybody whom the provider authenticates sign up, without an invitation or approval, even while sign-up is closed."`
	TrustPrompt      *bool  `negatable:"" help:"Trust a provider that sends no auth_time to ask for credentials when it is told to."`
	KeepLinks        bool   `xor:"links" help:"Carry the links of accounts over to a new issuer, which has the same people under the same subjects."`
	DropLinks        bool   `xor:"links" help:"Change the issuer although the links of accounts stop working."`
}

// Help implements kong.HelpProvider.
func (setSSOVerb) Help() string {
	return `Register a client whose redirect URI is the public URL with ` + social.ProviderCallback + `.
What you leave out stays as it is.

  grapevine community sso set --issuer https://id.example.org --client-id grapevine --client-secret-file client-secret --secret-file secret
  grapevine community sso set --only --secret-file secret
  grapevine community sso set --issuer https://id.example.org/realms/club --keep-links --secret-file secret`
}

func (v *setSSOVerb) Run(c *console) error {
	node, err := v.client(c)
	if err != nil {
		return err
	}
	p, err := node.Provider(c.ctx)
	if err != nil && client.StatusOf(err) != http.StatusNotFound {
		return c.withAdvice(err)
	}
	if p.ClientID != "" && v.ClientID != "" && v.ClientID != p.ClientID && v.ClientSecretFile == "" {
		fmt.Fprintln(c.err, "the former client's secret is not kept; if the new one has any, add --client-secret-file")
	}
	p.Issuer, p.ClientID, p.Name, p.Scope = cmp.Or(v.Issuer, p.Issuer), cmp.Or(v.ClientID, p.ClientID), cmp.Or(v.Name, p.Name), cmp.Or(v.Scope, p.Scope)
	p.Only, p.AdmitsAll = *cmp.Or(v.Only, &p.Only), *cmp.Or(v.AdmitAll, &p.AdmitsAll)
	p.TrustsPrompt = *cmp.Or(v.TrustPrompt, &p.TrustsPrompt)
	if v.KeepLinks {
		p.Links = social.KeepLinks
	} else if v.DropLinks {
		p.Links = social.DropLinks
	}
	if p.Issuer == "" || p.ClientID == "" {
		return usage{errors.New("there is no provider yet; give --issuer and --client-id")}
	}
	if v.ClientSecretFile != "" {
		if p.ClientSecret, err = readPassword(v.ClientSecretFile); err != nil {
			return &hinted{err, "give --client-secret-file a file with only the secret"}
		}
	}
	p, err = node.SetProvider(c.ctx, p)
	if refusal, ok := errors.AsType[*client.Problem](err); ok && refusal.Field == "links" {
		return &hinted{err, "add --keep-links or --drop-links"}
	}
	return c.showProvider(p, err)
}

type removeSSOVerb struct {
	operator    `embed:""`
	destructive `embed:""`
}

// Help implements kong.HelpProvider.
func (removeSSOVerb) Help() string {
	return `Members stay logged in. Those without a password can set one by email.

  grapevine community sso remove --secret-file secret`
}

func (v *removeSSOVerb) Run(c *console) error {
	node, err := v.client(c)
	if err == nil {
		err = v.confirm(c, "turn single sign-on off")
	}
	if err != nil {
		return err
	}
	return c.withAdvice(node.RemoveProvider(c.ctx))
}
