package main

import (
	"cmp"
	"fmt"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/services/social"
)

// domainVerbs show and change the rules for other servers.
type domainVerbs struct {
	List   listDomainsVerb  `cmd:"" default:"withargs" help:"List the domains that are blocked or allowed."`
	Block  domainRuleVerb   `cmd:"" help:"Exchange nothing with a domain and its subdomains."`
	Allow  domainRuleVerb   `cmd:"" help:"Put a domain on the allow list, or exempt it from the block of a parent domain."`
	Remove removeDomainVerb `cmd:"" help:"Remove the rule for a domain."`
}

type listDomainsVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (listDomainsVerb) Help() string {
	return `A rule covers a domain and its subdomains. The most specific rule applies.

  grapevine community domains --secret-file secret`
}

func (v *listDomainsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := as.DomainRules(c.ctx)
		if err != nil {
			return err
		}
		return c.show(all.Items, domainRows(all.Items...))
	})
}

func domainRows(rules ...social.DomainRule) *rows {
	t := head("domain", "rule", "since", "comment")
	for _, r := range rules {
		t.add(r.Domain, r.Action, minute(r.CreatedAt), cmp.Or(excerpt(r.Comment), "-"))
	}
	return t
}

// domainRuleVerb sets a rule whose action is the name of the verb.
type domainRuleVerb struct {
	staff   `embed:""`
	Domain  string `arg:"" help:"A domain name such as example.org."`
	Comment string `placeholder:"TEXT" help:"A note for other moderators."`
}

// Help implements kong.HelpProvider.
func (domainRuleVerb) Help() string {
	return `It replaces the domain's rule, if there is one. A block stops all traffic in both directions, but
accounts and posts that have already arrived stay. To hide those, suspend the accounts.

  grapevine community domains block spam.example --comment "Only ads." --secret-file secret
  grapevine community domains allow friends.example --secret-file secret`
}

func (v *domainRuleVerb) Run(c *console, called *kong.Context) error {
	return v.do(c, func(as *client.Client) error {
		rule, err := as.SetDomainRule(c.ctx, v.Domain, social.NewDomainRule{Action: social.DomainAction(called.Selected().Name), Comment: v.Comment})
		if err != nil {
			return err
		}
		return c.show(rule, domainRows(rule))
	})
}

type removeDomainVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	Domain      string `arg:"" help:"The domain, from grapevine community domains."`
}

// Help implements kong.HelpProvider.
func (removeDomainVerb) Help() string {
	return `The rule of a parent domain then applies, or else the setting --federation.

  grapevine community domains remove spam.example --secret-file secret`
}

func (v *removeDomainVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := v.confirm(c, "remove the rule for %s", v.Domain); err != nil {
			return err
		}
		if err := as.RemoveDomainRule(c.ctx, v.Domain); err != nil {
			return err
		}
		return c.say(map[string]string{"removed": v.Domain}, "the rule no longer applies")
	})
}

// federationNote says what follows from a change of the federation mode, or is empty.
func federationNote(changed social.SettingsPatch, now social.Settings) string {
	if changed.Federation == nil || !now.Federation.On() {
		return ""
	}
	note := fmt.Sprintf("other servers know this community as %s. That is permanent: keep --public-url https://%[1]s on all nodes.", now.FederationDomain)
	if now.Federation == social.FederationAllowList {
		note += " To federate with a server, run grapevine community domains allow DOMAIN."
	}
	return note
}
