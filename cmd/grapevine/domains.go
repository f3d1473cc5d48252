package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/services/social"
)

// domainVerbs show and change the rules for other servers.
type domainVerbs struct {
	List    listDomainsVerb   `cmd:"" default:"withargs" help:"List the rules for domains."`
	Suspend domainRuleVerb    `cmd:"" aliases:"block" help:"Exchange nothing with a domain, hide its posts and follows, and remove them after a week."`
	Limit   domainRuleVerb    `cmd:"" help:"Show the accounts of a domain only to their followers."`
	Refuse  domainRuleVerb    `cmd:"" help:"Refuse only the media or the reports of a domain."`
	Allow   domainRuleVerb    `cmd:"" help:"Put a domain on the allow list, or exempt it from the rule of a parent domain."`
	Remove  removeDomainVerb  `cmd:"" help:"Remove the rule for a domain."`
	Import  importDomainsVerb `cmd:"" help:"Add the rules in Mastodon's CSV file of domain blocks."`
	Export  exportDomainsVerb `cmd:"" help:"Print the rules as such a file."`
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
	t := head("domain", "rule", "refuses", "since", "comment")
	for _, r := range rules {
		var refuses []string
		if r.RejectMedia {
			refuses = append(refuses, "media")
		}
		if r.RejectReports {
			refuses = append(refuses, "reports")
		}
		rule := string(r.Action)
		if r.Allowed && r.Action != social.DomainAllow {
			rule += ", allowed"
		}
		if r.Subscription != "" {
			rule += ", by list " + r.Subscription
		}
		t.add(r.Domain, rule, orDash(strings.Join(refuses, ", ")), minute(r.CreatedAt), orDash(excerpt(cmp.Or(r.Comment, r.PublicComment))))
	}
	return t
}

// domainRuleVerb sets a rule whose action follows from the name of the verb.
type domainRuleVerb struct {
	staff         `embed:""`
	destructive   `embed:""`
	Domain        string `arg:"" help:"A domain name such as example.org."`
	RejectMedia   bool   `help:"Do not fetch or show its pictures, video and audio."`
	RejectReports bool   `help:"Ignore its reports."`
	Comment       string `placeholder:"TEXT" help:"A note for other moderators."`
	PublicComment string `placeholder:"TEXT" help:"A note for those who get the exported list."`
	DryRun        bool   `help:"Only show how many follows and posts the rule would affect."`
}

// Help implements kong.HelpProvider.
func (domainRuleVerb) Help() string {
	return `It replaces the domain's rule, if there is one, and includes its subdomains. A suspension first says how
many follows and posts it affects. They are hidden at once, and removed after 7 days. Until then, they come
back if you remove or change the rule.

  grapevine community domains suspend spam.example --dry-run --secret-file secret
  grapevine community domains suspend spam.example --comment "Only ads." --secret-file secret
  grapevine community domains limit loud.example --secret-file secret
  grapevine community domains refuse pictures.example --reject-media --secret-file secret
  grapevine community domains allow friends.example --secret-file secret`
}

func (v *domainRuleVerb) Run(c *console, called *kong.Context) error {
	n := social.NewDomainRule{
		Action: social.DomainAction(called.Selected().Name), RejectMedia: v.RejectMedia, RejectReports: v.RejectReports, Comment: v.Comment, PublicComment: v.PublicComment,
	}
	if n.Action == "refuse" {
		if n.Action = social.DomainNone; !n.RejectMedia && !n.RejectReports {
			return &hinted{errors.New("the rule would refuse nothing"), "add --reject-media or --reject-reports"}
		}
	}
	return v.do(c, func(as *client.Client) (err error) {
		var impact social.DomainImpact
		if n.Action == social.DomainSuspend {
			if impact, err = as.DomainImpact(c.ctx, v.Domain); err == nil && !v.DryRun {
				err = v.confirm(c, "suspend %s, which %s", v.Domain, cuts(impact))
			}
		}
		switch {
		case err != nil:
			return err
		case v.DryRun:
			return c.say(impact, "the rule "+cuts(impact))
		}
		rule, err := as.SetDomainRule(c.ctx, v.Domain, n)
		if err != nil {
			return err
		}
		if n.Action == social.DomainSuspend && !c.json {
			fmt.Fprintf(c.err, "To undo this, run grapevine community domains remove %s within %d days.\n", rule.Domain, social.DomainGraceDays)
		}
		return c.show(rule, domainRows(rule))
	})
}

// cuts words the impact of a suspension.
func cuts(i social.DomainImpact) string {
	if i.Followers+i.Following+i.Posts == 0 && !i.MorePosts {
		return "cuts no follows and hides no posts"
	}
	posts := count(i.Posts, "post")
	if i.MorePosts {
		posts = "at least " + posts
	}
	return fmt.Sprintf("cuts %d of the members' follows and %d of their followers, and hides %s (for good after %d days)", i.Following, i.Followers, posts, social.DomainGraceDays)
}

type removeDomainVerb struct {
	staff       `embed:""`
	destructive `embed:""`
	Domain      string `arg:"" help:"The domain, from grapevine community domains."`
}

// Help implements kong.HelpProvider.
func (removeDomainVerb) Help() string {
	return `The rule of a parent domain then applies, or else the setting --federation. If the domain has been suspended
for less than 7 days, its posts and follows come back.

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
