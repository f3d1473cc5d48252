package main

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"grapevine/node/client"
	"grapevine/services/social"
)

// blocklistVerbs show and change the subscriptions to block lists.
type blocklistVerbs struct {
	List        listBlocklistsVerb   `cmd:"" default:"withargs" help:"List the subscriptions, with their waiting changes and failures."`
	Subscribe   subscribeVerb        `cmd:"" aliases:"add" help:"Subscribe to the block list at a URL, and preview it."`
	Preview     previewBlocklistVerb `cmd:"" help:"Download a list now, and show what it would add, change and lift."`
	Apply       applyBlocklistVerb   `cmd:"" help:"Make the changes of a preview."`
	Set         blocklistModeVerb    `cmd:"" help:"Set whether a list's changes wait for review."`
	Unsubscribe unsubscribeVerb      `cmd:"" aliases:"remove" help:"End a subscription, and keep or lift its rules."`
}

// refusedWith adds advice to the error of a request whose input was refused.
func refusedWith(err error, advice string) error {
	if p, ok := errors.AsType[*client.Problem](err); ok && !errors.As(err, new(*hinted)) && (p.Status == http.StatusConflict || p.Status == http.StatusUnprocessableEntity) {
		return &hinted{err, advice}
	}
	return err
}

// subscribed is the argument that names a subscription.
type subscribed struct {
	staff `embed:""`
	List  string `arg:"" help:"Its URL or id, from grapevine community blocklists."`
}

// with calls act with the subscription.
func (s subscribed) with(c *console, act func(*client.Client, social.BlocklistSubscription) error) error {
	return s.do(c, func(as *client.Client) error {
		all, err := as.BlocklistSubscriptions(c.ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all.Items, func(sub social.BlocklistSubscription) bool { return sub.ID == s.List || sub.URL == s.List })
		if i < 0 {
			return &hinted{fmt.Errorf("there is no subscription %q", s.List), "use a URL or an id from `grapevine community blocklists --secret-file FILE`"}
		}
		return refusedWith(act(as, all.Items[i]), "see where it stands with `grapevine community blocklists preview "+all.Items[i].ID+" --secret-file FILE`")
	})
}

type listBlocklistsVerb struct {
	staff `embed:""`
}

// Help implements kong.HelpProvider.
func (listBlocklistsVerb) Help() string {
	return `Each list is checked once an hour. WAITING counts its changes that are not applied.

  grapevine community blocklists --secret-file secret`
}

func (v *listBlocklistsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := as.BlocklistSubscriptions(c.ctx)
		if err != nil {
			return err
		}
		return c.show(all.Items, subscriptionRows(all.Items...))
	})
}

func subscriptionRows(all ...social.BlocklistSubscription) *rows {
	t := head("id", "url", "changes", "rules", "waiting", "checked", "last error")
	for _, sub := range all {
		mode := "reviewed"
		if sub.Automatic {
			mode = "automatic"
		}
		t.add(sub.ID, sub.URL, mode, sub.Rules, sub.Waiting, minute(sub.CheckedAt), oneLine(sub.LastError, 200))
	}
	return t
}

type subscribeVerb struct {
	staff     `embed:""`
	URL       string `arg:"" help:"The https URL of a CSV file of domain blocks, of a file with one domain on each line, or of a server's /api/v1/instance/domain_blocks."`
	Automatic bool   `help:"Once you have applied the first preview, apply later changes without one."`
}

// Help implements kong.HelpProvider.
func (subscribeVerb) Help() string {
	return `No rule changes until you apply the preview. Rules that moderators have set always take precedence.

  grapevine community blocklists subscribe https://lists.example/blocks.csv --secret-file secret`
}

func (v *subscribeVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		p, err := as.SubscribeToBlocklist(c.ctx, social.NewBlocklistSubscription{URL: v.URL, Automatic: v.Automatic})
		if err != nil {
			return refusedWith(err, "check the URL; `grapevine community blocklists --secret-file FILE` lists the subscriptions that there are")
		}
		return c.showPreview(p)
	})
}

type previewBlocklistVerb struct {
	subscribed `embed:""`
}

// Help implements kong.HelpProvider.
func (previewBlocklistVerb) Help() string {
	return `It changes no rule, and ends with the command that applies exactly these changes.

  grapevine community blocklists preview https://lists.example/blocks.csv --secret-file secret`
}

func (v *previewBlocklistVerb) Run(c *console) error {
	return v.with(c, func(as *client.Client, sub social.BlocklistSubscription) error {
		p, err := as.PreviewBlocklist(c.ctx, sub.ID)
		if err != nil {
			return refusedWith(err, "try again later, or unsubscribe if the list has moved")
		}
		return c.showPreview(p)
	})
}

func (c *console) showPreview(p social.BlocklistPreview) error {
	if c.json {
		return c.encode(p)
	}
	changes, follows, failed := head("change", "domain", "rule", "comment"), head("server", "followers cut", "following cut"), head("line", "domain", "why it is skipped")
	for _, r := range p.Add {
		changes.add("add", r.Domain, effectOf(r), excerpt(r.PublicComment))
	}
	for _, r := range p.Change {
		changes.add("change", r.To.Domain, effectOf(r.From)+" -> "+effectOf(r.To), excerpt(r.To.PublicComment))
	}
	for _, r := range p.Lift {
		changes.add("lift", r.Domain, effectOf(r), excerpt(r.PublicComment))
	}
	for _, domain := range p.Kept {
		changes.add("none", domain, "as moderators have decided", "-")
	}
	for _, s := range p.Servers {
		follows.add(s.Host, s.Followers, s.Following)
	}
	for _, row := range p.Failed {
		failed.add(row.Line, excerpt(row.Value), row.Reason)
	}
	show := func(t *rows, n int) {
		if n > 0 {
			c.table(t)
			fmt.Fprintln(c.out)
		}
	}
	show(changes, p.Changes()+len(p.Kept))
	show(follows, len(p.Servers))
	show(failed, len(p.Failed))
	fmt.Fprintf(c.out, "Would add: %d, change: %d, lift: %d, which %s. Skipped: %d.\n", len(p.Add), len(p.Change), len(p.Lift), cuts(p.Impact), p.FailedRows)
	if p.Changes() > 0 || p.Subscription.AppliedAt.IsZero() {
		fmt.Fprintf(c.out, "To apply this, run grapevine community blocklists apply %s %s\n", p.Subscription.ID, p.Token)
	}
	return nil
}

// effectOf words what a rule does.
func effectOf(r social.DomainRule) string {
	effects := []string{string(r.Action)}
	if r.RejectMedia {
		effects = append(effects, "no media")
	}
	if r.RejectReports {
		effects = append(effects, "no reports")
	}
	return strings.Join(effects, ", ")
}

type applyBlocklistVerb struct {
	subscribed  `embed:""`
	destructive `embed:""`
	Token       string `arg:"" help:"The token, from the last line of the preview."`
}

// Help implements kong.HelpProvider.
func (applyBlocklistVerb) Help() string {
	return `It changes nothing if the list, or a rule for one of its domains, has changed since the preview.

  grapevine community blocklists apply https://lists.example/blocks.csv 5f2c9a7e01b3d648 --secret-file secret`
}

func (v *applyBlocklistVerb) Run(c *console) error {
	return v.with(c, func(as *client.Client, sub social.BlocklistSubscription) error {
		if err := v.confirm(c, "apply the previewed changes of %s", sub.URL); err != nil {
			return err
		}
		sub, err := as.ApplyBlocklist(c.ctx, sub.ID, v.Token)
		if err != nil {
			return err
		}
		return c.show(sub, subscriptionRows(sub))
	})
}

type blocklistModeVerb struct {
	subscribed `embed:""`
	Automatic  bool `required:"" negatable:"" help:"Apply the list's changes without a preview, or let them wait for one."`
}

// Help implements kong.HelpProvider.
func (blocklistModeVerb) Help() string {
	return `The first version of a list always waits for review, and so does one that has lost more than half of its entries.

  grapevine community blocklists set https://lists.example/blocks.csv --automatic --secret-file secret
  grapevine community blocklists set https://lists.example/blocks.csv --no-automatic --secret-file secret`
}

func (v *blocklistModeVerb) Run(c *console) error {
	return v.with(c, func(as *client.Client, sub social.BlocklistSubscription) error {
		sub, err := as.SetBlocklistMode(c.ctx, sub.ID, social.BlocklistMode{Automatic: v.Automatic})
		if err != nil {
			return err
		}
		return c.show(sub, subscriptionRows(sub))
	})
}

type unsubscribeVerb struct {
	subscribed  `embed:""`
	destructive `embed:""`
	KeepRules   bool `xor:"rules" help:"Keep its rules, as if moderators had set them."`
	LiftRules   bool `xor:"rules" help:"Remove its rules, except for domains that another list names."`
}

// Help implements kong.HelpProvider.
func (unsubscribeVerb) Help() string {
	return `If the list has made rules, say what becomes of them.

  grapevine community blocklists unsubscribe https://lists.example/blocks.csv --lift-rules --secret-file secret`
}

func (v *unsubscribeVerb) Run(c *console) error {
	return v.with(c, func(as *client.Client, sub social.BlocklistSubscription) error {
		rules := count(sub.Rules, "rule")
		if sub.Rules > 0 && !v.KeepRules && !v.LiftRules {
			return &hinted{fmt.Errorf("the list has made %s", rules), "add --keep-rules to keep them as your own, or --lift-rules to remove them"}
		}
		outcome := "keep its " + rules
		if v.LiftRules {
			outcome = "lift its " + rules + ", except for domains that another list names"
		}
		if err := v.confirm(c, "unsubscribe from %s and %s", sub.URL, outcome); err != nil {
			return err
		}
		if err := as.UnsubscribeFromBlocklist(c.ctx, sub.ID, v.LiftRules); err != nil {
			return err
		}
		return c.say(map[string]any{"removed": sub.ID, "lifted": v.LiftRules}, "the list is no longer checked")
	})
}
