package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/node/ops/finding"
	"grapevine/services/social"
)

// overdueVerbs manage the work that a restore holds back.
type overdueVerbs struct {
	List    listOverdueVerb   `cmd:"" default:"withargs" help:"Count the work that came due before a restore."`
	Release settleOverdueVerb `cmd:"" help:"Let it run now."`
	Drop    settleOverdueVerb `cmd:"" help:"Drop it. Members can still retry their own jobs, posts and webhook deliveries."`
}

// overdueNames words one piece of each kind of work.
var overdueNames = map[social.OverdueKind]string{
	social.OverduePosts: "scheduled post", social.OverdueMail: "email", social.OverduePush: "push message", social.OverdueJobs: "job",
	social.OverdueWebhooks: "webhook event", social.OverdueFederation: "federation message",
}

type listOverdueVerb struct {
	operator `embed:""`
}

// Help implements kong.HelpProvider.
func (listOverdueVerb) Help() string {
	return `Scheduled posts, email, jobs and deliveries in a backup may have been done or cancelled since it was taken.
So a restore holds those that have come due, until you release or drop them.

  grapevine overdue --secret-file secret`
}

func (v *listOverdueVerb) Run(c *console) error {
	api, err := v.client(c)
	if err != nil {
		return err
	}
	all, err := api.Overdue(c.ctx)
	if err != nil {
		return c.withAdvice(err)
	}
	if len(all.Items) == 0 {
		return c.say(all.Items, "no work is overdue")
	}
	t := head("kind", "waiting", "first due", "last due")
	for _, o := range all.Items {
		waiting := strconv.Itoa(o.Count)
		if o.More {
			waiting += "+"
		}
		t.add(string(o.Kind), waiting, o.Earliest.Format(time.RFC3339), o.Latest.Format(time.RFC3339))
	}
	return c.show(all.Items, t)
}

// settleOverdueVerb releases or drops work, depending on the name of the verb.
type settleOverdueVerb struct {
	operator    `embed:""`
	destructive `embed:""`
	Kinds       []string  `arg:"" optional:"" name:"kind" help:"posts, mail, push, jobs, webhooks or federation. Defaults to all."`
	DueAfter    time.Time `placeholder:"TIME" help:"Only work that came due after this time, such as 2026-03-01T14:30:00Z."`
}

// Help implements kong.HelpProvider.
func (settleOverdueVerb) Help() string {
	return `Work that came due after the original cluster stopped has not been done. Earlier work probably has.

  grapevine overdue release --due-after 2026-03-01T14:30:00Z --secret-file secret
  grapevine overdue release federation webhooks --secret-file secret
  grapevine overdue drop --secret-file secret`
}

func (v *settleOverdueVerb) Run(c *console, called *kong.Context) error {
	q := social.OverdueQuery{DueAfter: v.DueAfter}
	for _, kind := range slices.Compact(slices.Sorted(slices.Values(v.Kinds))) {
		if overdueNames[social.OverdueKind(kind)] == "" {
			return usage{fmt.Errorf("%q is not a kind of work; use posts, mail, push, jobs, webhooks or federation", kind)}
		}
		q.Kinds = append(q.Kinds, social.OverdueKind(kind))
	}
	api, err := v.client(c)
	if err != nil {
		return err
	}
	verb, settle, past := called.Selected().Name, api.ReleaseOverdue, "released"
	if verb == "drop" {
		settle, past = api.DropOverdue, "dropped"
	}
	what := "all overdue work"
	if len(v.Kinds) > 0 {
		what = "the overdue " + strings.Join(v.Kinds, ", ")
	}
	if !v.DueAfter.IsZero() {
		what += " that came due after " + v.DueAfter.Format(time.RFC3339)
	}
	if err := v.confirm(c, "%s %s", verb, what); err != nil {
		return err
	}
	n, err := settle(c.ctx, q)
	if err != nil {
		return c.withAdvice(err)
	}
	return c.say(map[string]int{past: n}, past+" "+count(n, "item"))
}

// mentionOverdue says, after a restore, what work waits for the operator.
func (c *console) mentionOverdue(api *client.Client) {
	all, err := api.Overdue(c.ctx)
	if err != nil {
		fmt.Fprintf(c.out, "Work that came due before the restore may be on hold.\nTo do: %s\n",
			c.adaptAdvice(finding.WorkOnHold.Kind().Advice))
		return
	}
	var waiting []string
	for _, o := range all.Items {
		some := count(o.Count, overdueNames[o.Kind])
		if o.More {
			some = "at least " + some
		}
		waiting = append(waiting, some)
	}
	if len(waiting) > 0 {
		fmt.Fprintf(c.out, "Work that came due before the restore is on hold, because it may have been done or cancelled since the backup: %s.\nTo do: %s\n",
			strings.Join(waiting, ", "), c.adaptAdvice(finding.WorkOnHold.Kind().Advice))
	}
}
