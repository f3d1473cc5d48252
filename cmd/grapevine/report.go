package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/services/social"
)

// reportVerbs process the moderation queue.
type reportVerbs struct {
	List    reportsVerb `cmd:"" default:"withargs" help:"List reports, appeals, held posts and pending sign-ups, newest first."`
	Resolve resolveVerb `cmd:"" help:"Resolve reports with an action, or assign them."`
	Post    postVerb    `cmd:"" help:"Act on a post, whether or not it was reported."`
	Message postVerb    `cmd:"" help:"Remove a message in a channel."`
	Channel postVerb    `cmd:"" help:"Remove the title of a private channel."`
	Object  postVerb    `cmd:"" help:"Remove or purge a public file in a bucket."`
	Profile postVerb    `cmd:"" help:"Remove or purge the texts and pictures of a profile."`
	Log     logVerb     `cmd:"" help:"List the audit log, newest first."`
}

// newest returns the first items of a list, and warns if some partitions did not respond.
func newest[T any](c *console, limit int, list func(context.Context, social.PageRequest) (client.Gathered[T], error)) ([]T, error) {
	all := []T{}
	for pageReq := (social.PageRequest{}); len(all) < limit; {
		pageReq.Limit = min(limit-len(all), social.MaxPage)
		page, err := list(c.ctx, pageReq)
		if err != nil {
			return nil, err
		}
		if page.Shards.Answered < page.Shards.Asked {
			fmt.Fprintf(c.err, "only %d of %d partitions answered; see `grapevine status`\n", page.Shards.Answered, page.Shards.Asked)
		}
		all = append(all, page.Items...)
		if pageReq.Cursor = page.Next; pageReq.Cursor == "" {
			break
		}
	}
	return all, nil
}

// ungathered adapts a page of one partition to newest.
func ungathered[T any](page social.Page[T], err error) (client.Gathered[T], error) {
	return client.Gathered[T]{Page: page}, err
}

// excerpt returns the start of a user's text, on one line and without terminal control characters.
func excerpt(s string) string { return oneLine(s, 60) }

// oneLine is excerpt for at most the given number of characters.
func oneLine(s string, most int) string {
	line := []rune(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }), " "))
	if len(line) > most {
		line = append(line[:most-1], '…')
	}
	return orDash(string(line))
}

type reportsVerb struct {
	staff `embed:""`
	State string `default:"open" enum:"open,resolved" help:"List those in this state: ${enum}. (${default})"`
	User  string `placeholder:"ACCOUNT" help:"List only those about this account."`
	Limit int    `default:"100" help:"Maximum number of reports to list. (${default})"`
}

// Help implements kong.HelpProvider.
func (reportsVerb) Help() string {
	return `Use -o json to see the full text.

  grapevine report --secret-file secret`
}

func (v *reportsVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := newest(c, v.Limit, func(ctx context.Context, pageReq social.PageRequest) (client.Gathered[social.Report], error) {
			if v.User != "" {
				return ungathered(as.ReportsAbout(ctx, accountRef(v.User), v.State, pageReq))
			}
			return as.Reports(ctx, v.State, pageReq)
		})
		if err != nil {
			return err
		}
		t := head("id", "since", "kind", "account", "reason", "text")
		for _, r := range all {
			kind := map[string]string{social.ReportHeld: "held post", social.ReportSignUp: "sign-up"}[r.Kind]
			if r.Profile {
				r.Text = cmp.Or(r.Comment, r.Text)
			}
			t.add(r.ID, minute(r.CreatedAt), cmp.Or(kind, r.Kind), "@"+r.Username, oneLine(reasonOf(r), maxWorded), excerpt(cmp.Or(r.Text, r.Comment)))
		}
		return c.show(all, t)
	})
}

// maxWorded is the width of a column that the node has worded.
const maxWorded = 160

// reasonOf returns the reason of a report, with the rules that it cites.
func reasonOf(r social.Report) string {
	reason := cmp.Or(r.Summary, r.Reason)
	for _, rule := range r.Rules {
		if rule.Text != "" {
			reason += " “" + excerpt(rule.Text) + "”"
		}
	}
	return reason
}

type resolveVerb struct {
	staff       `embed:""`
	ID          string     `arg:"" help:"The id of the report, from grapevine report, or up to 100 with commas between them."`
	Action      social.Act `arg:"" enum:"dismiss,approve,warn,remove,mark_sensitive,silence,suspend,restore,delete,assign,unassign,reopen,purge,disable,sensitive" help:"One of ${enum}."`
	Assignee    string     `placeholder:"ACCOUNT" help:"With assign: the moderator who takes the report on. By default, you."`
	Profile     bool       `help:"With remove and purge: apply it to the profile of the reported account."`
	lasting     `embed:""`
	purging     `embed:""`
	actionFlags `embed:""`
}

// Help implements kong.HelpProvider.
func (resolveVerb) Help() string {
	return `remove, purge and mark_sensitive apply to what was reported, and most others to the account.
For an appeal, restore undoes only the appealed action.
silence and suspend also resolve all other users' reports about the account, and remove those about the post.

  grapevine report resolve 01JCQ0M3E7ZK6V8B2N5Y4T9XWD remove --reason "spam" --secret-file secret`
}

func (v *resolveVerb) Run(c *console) error {
	n := social.NewAction{Action: v.Action, Report: v.ID, Reason: v.Reason, EndsAt: v.end(), Item: social.Item{Profile: v.Profile}}
	n.Confirm = v.Confirm
	if v.Assignee != "" {
		n.Assignee = accountRef(v.Assignee)
	}
	if !strings.Contains(v.ID, ",") {
		return v.moderate(c, v.destructive, n)
	}
	if v.Profile || v.Confirm != "" {
		return usage{errors.New("--profile and --confirm take one report at a time")}
	}
	return v.confirmed(c, v.destructive, n, func(as *client.Client, n social.NewAction) error {
		out, err := as.ModerateReports(c.ctx, social.NewBulkAction{Action: n.Action, Reports: strings.Split(v.ID, ","), Reason: n.Reason, Assignee: n.Assignee, EndsAt: n.EndsAt})
		if err != nil {
			return err
		}
		return showResults(c, out.Results)
	})
}

// showResults prints what was done with each report, and fails if nothing was done with one.
func showResults(c *console, all []client.ReportResult) error {
	t, failed := head("report", "result"), 0
	for _, r := range all {
		if r.Problem != nil {
			failed++
			t.add(excerpt(r.Report), "failed: "+oneLine(strings.TrimSpace(r.Problem.Field+" "+r.Problem.Detail), maxWorded))
		} else {
			t.add(r.Report, oneLine(r.Action.Summary, maxWorded))
		}
	}
	if err := c.show(all, t); err != nil || failed == 0 {
		return err
	}
	return &hinted{fmt.Errorf("it failed for %d of %d reports", failed, len(all)), "the results say why; repeat the command with the reports that are still open"}
}

type postVerb struct {
	staff       `embed:""`
	ID          string     `arg:"" help:"The ID of the post or message, the name of the channel, BUCKET/KEY, or the account."`
	Action      social.Act `arg:"" enum:"remove,mark_sensitive,restore,purge" help:"One of ${enum}."`
	Media       string     `placeholder:"ID" help:"With purge: destroy only this one of its files."`
	purging     `embed:""`
	actionFlags `embed:""`
}

// Help implements kong.HelpProvider.
func (postVerb) Help() string {
	return `restore undoes mark_sensitive. What is removed comes back only if its appeal is granted.
purge also destroys its files on every node, refuses them from then on, and names the backups that hold them.

  grapevine report post 01JCQ0M3E7ZK6V8B2N5Y4T9XWD remove --reason "spam" --secret-file secret`
}

func (v *postVerb) Run(c *console, called *kong.Context) error {
	n := social.NewAction{Action: v.Action, Reason: v.Reason, Media: v.Media, Confirm: v.Confirm}
	switch called.Selected().Name {
	case "post":
		n.Post = v.ID
	case "message":
		n.Message = v.ID
	case "channel":
		n.Channel = v.ID
	case "object":
		n.Object = v.ID
	default:
		n.User, n.Profile = accountRef(v.ID), true
	}
	return v.moderate(c, v.destructive, n)
}

type logVerb struct {
	staff `embed:""`
	Limit int `default:"100" help:"Maximum number of actions to list. (${default})"`
}

// Help implements kong.HelpProvider.
func (logVerb) Help() string {
	return `Usernames are shown as they were at the time of the action.

  grapevine report log --secret-file secret`
}

func (v *logVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		all, err := newest(c, v.Limit, as.AuditLog)
		if err != nil {
			return err
		}
		return c.show(all, logRows(all...))
	})
}

func logRows(all ...social.Action) *rows {
	t := head("when", "by", "action", "post", "details")
	for _, a := range all {
		if a.Summary == "" {
			a.Summary, a.Details = string(a.Action)+" "+a.Username, a.Reason
		}
		t.add(minute(a.CreatedAt), moderatorName(a.Moderator, a.ModeratorName), oneLine(a.Summary, maxWorded), orDash(a.Post), oneLine(a.Details, maxWorded))
	}
	return t
}

// moderatorName returns a moderator's @name or, for the operator, who has none, the id.
func moderatorName(id, name string) string {
	if name == "" {
		return id
	}
	return "@" + name
}
