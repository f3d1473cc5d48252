package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// signUpVerbs manage the rules for sign-ups.
type signUpVerbs struct {
	List   listSignUpsVerb   `cmd:"" help:"List the rules of a list, newest first."`
	Add    addSignUpVerb     `cmd:"" help:"Add a rule to a list."`
	Remove removeSignUpVerb  `cmd:"" help:"Remove a rule from a list."`
	Import importSignUpsVerb `cmd:"" help:"Add the entries of a file to a list."`
}

// signUpList has the argument that names a list.
type signUpList struct {
	staff `embed:""`
	List  social.SignUpList `arg:"" enum:"mailboxes,mail-domains,allowed-mail-domains,networks" help:"One of ${enum}."`
}

// Help implements kong.HelpProvider.
func (signUpList) Help() string {
	return `A suspension adds its account's mailbox by itself. Unless allowed-mail-domains is empty, signing up
takes a confirmed address on one of them.

  grapevine community sign-ups add networks 192.0.2.0/24 --effect approval --days 30 --secret-file secret
  grapevine community sign-ups list mailboxes bob@example.org --secret-file secret
  grapevine community sign-ups remove networks 01JCQ0M3E7ZK6V8B2N5Y4T9XWD --secret-file secret
  grapevine community sign-ups import mail-domains disposable.txt --secret-file secret`
}

func signUpRuleRows(all ...social.SignUpRule) *rows {
	t := head("value", "effect", "until", "id", "comment")
	for _, r := range all {
		until := "-"
		if !r.ExpiresAt.IsZero() {
			until = minute(r.ExpiresAt)
		}
		if r.User != "" {
			r.Comment = "suspension of @" + r.Username
		}
		t.add(r.Value, cmp.Or(r.Effect, "allow"), until, r.ID, excerpt(r.Comment))
	}
	return t
}

type listSignUpsVerb struct {
	signUpList `embed:""`
	Covering   string `arg:"" optional:"" help:"List only the rules that cover this email address, domain or IP address."`
	Limit      int    `default:"100" help:"Maximum number of rules to list. (${default})"`
}

func (v *listSignUpsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := newest(c, v.Limit, func(ctx context.Context, pageReq social.PageRequest) (client.Gathered[social.SignUpRule], error) {
			if v.Covering != "" {
				return ungathered(as.SignUpRules(ctx, v.List, v.Covering, client.PageRequest{}))
			}
			return ungathered(as.SignUpRules(ctx, v.List, "", pageReq))
		})
		if err != nil {
			return err
		}
		return c.show(all, signUpRuleRows(all...))
	})
}

type addSignUpVerb struct {
	signUpList `embed:""`
	Value      string              `arg:"" help:"An email address, a domain, an IP address or a network."`
	Effect     social.SignUpEffect `placeholder:"EFFECT" help:"block (the default), approval or, for a network, no_access."`
	Comment    string              `placeholder:"TEXT" help:"A note for other admins."`
	lasting    `embed:""`
}

func (v *addSignUpVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		r, err := as.AddSignUpRule(c.ctx, v.List, social.NewSignUpRule{Value: v.Value, Effect: v.Effect, Comment: v.Comment, ExpiresAt: v.end()})
		if err != nil {
			return err
		}
		return c.show(r, signUpRuleRows(r))
	})
}

type removeSignUpVerb struct {
	signUpList  `embed:""`
	destructive `embed:""`
	ID          string `arg:"" help:"The ID of the rule."`
}

func (v *removeSignUpVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		if err := v.confirm(c, "remove rule %s", v.ID); err != nil {
			return err
		}
		if err := as.RemoveSignUpRule(c.ctx, v.List, v.ID); err != nil {
			return err
		}
		return c.say(map[string]string{"removed": v.ID}, "The rule is removed.")
	})
}

type importSignUpsVerb struct {
	signUpList `embed:""`
	File       string              `arg:"" help:"A file with one entry on each line, a CSV file or a JSON array."`
	Effect     social.SignUpEffect `placeholder:"EFFECT" help:"block (the default) or approval."`
}

func (v *importSignUpsVerb) Run(c *console) error {
	file, err := os.Open(v.File)
	if err != nil {
		return &hinted{err, "check the file's path"}
	}
	defer file.Close()
	return v.do(c, func(as *client.Client) error {
		done, err := as.ImportSignUpRules(c.ctx, v.List, v.Effect, file)
		if err != nil {
			return refusedWith(err, correctFile)
		}
		for _, row := range done.Failed {
			fmt.Fprintf(c.err, "line %d, %s: %s\n", row.Line, excerpt(row.Value), row.Reason)
		}
		if len(done.SkippedColumns) > 0 {
			fmt.Fprintln(c.err, "Not imported:", excerpt(strings.Join(done.SkippedColumns, ", ")))
		}
		printTitles(c.err, done.Titles)
		return c.say(done, fmt.Sprintf("Added: %d. On the list already: %d. Skipped: %d.", done.Added, done.Kept, done.FailedRows))
	})
}

type linksVerb struct {
	subject `embed:""`
}

// Help implements kong.HelpProvider.
func (linksVerb) Help() string {
	return `It is for admins. IP addresses are known only with grapevine community set --ip-days.

  grapevine user links @ada --secret-file secret`
}

func (v *linksVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		l, err := as.AccountLinks(c.ctx, v.ref())
		if err != nil {
			return err
		}
		t := head("what", "value", "details")
		t.add("mail domain", excerpt(l.MailDomain), "-")
		for _, used := range l.IPs {
			t.add("IP address", used.IP, minute(used.UsedAt))
		}
		for _, other := range l.Links {
			t.add(map[bool]string{true: "banned account", false: "account"}[other.Banned], "@"+other.Username, "shares "+cmp.Or(other.IP, "the mailbox"))
		}
		return c.show(l, t)
	})
}
