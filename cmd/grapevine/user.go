package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"grapevine/node/client"
	"grapevine/services/social"
)

// staff has the flags that select the moderator: an account if its token is given, and otherwise
// the operator.
type staff struct {
	owner    `embed:""`
	operator `embed:""`
}

// do calls act with the moderator's client, and adds advice to its error.
func (s staff) do(c *console, act func(*client.Client) error) (err error) {
	as := c.client.With(client.WithToken(s.AccountToken))
	if s.AccountToken == "" {
		if as, err = s.client(c); err != nil {
			return err
		}
	}
	if err = act(as); err == nil {
		return nil
	}
	switch status := client.StatusOf(err); {
	case errors.As(err, new(*hinted)), errors.As(err, new(usage)):
		return err
	case status == http.StatusForbidden && s.AccountToken == "":
		return &hinted{err, "the operator token does not allow this; see " + helpCommand(c.command)}
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		return &hinted{err, "set GRAPEVINE_ACCOUNT_TOKEN to the token of an account with the required role; or unset it, and pass this cluster's secret with --secret-file"}
	}
	return c.withAdvice(err)
}

// moderate performs an action, and prints its entry of the audit log.
func (s staff) moderate(c *console, d destructive, n social.NewAction) error {
	return s.confirmed(c, d, n, func(as *client.Client, n social.NewAction) error {
		a, err := as.Moderate(c.ctx, n)
		if err != nil {
			return err
		}
		if a.Purged != nil {
			return c.say(a, oneLine(a.Summary+": "+a.Details, math.MaxInt))
		}
		return c.show(a, logRows(a))
	})
}

// confirmed is do for an action. It asks for confirmation if the action deletes something or logs someone out.
func (s staff) confirmed(
	c *console, d destructive, n social.NewAction, act func(*client.Client, social.NewAction) error,
) error {
	return s.do(c, func(as *client.Client) error {
		var err error
		if n.Action == social.ActPurge {
			n.Confirm, err = confirmPurge(c, d, as, n)
		} else if loss := describeLoss(n); loss != "" {
			err = d.confirm(c, "%s", loss)
		}
		if err == nil {
			err = act(as, n)
		}
		if p, ok := errors.AsType[*client.Problem](err); ok && (p.Field == "reason" || p.Field == "assignee" || p.Field == "only" || p.Field == "media" || p.Field == "ends_at") {
			return usage{errors.New("--" + strings.Replace(p.Field, "ends_at", "days", 1) + " " + strings.TrimPrefix(p.Detail, p.Field+" "))}
		}
		return err
	})
}

// describeLoss describes a destructive action. It returns "" for any other.
func describeLoss(n social.NewAction) string {
	account, post := "account "+n.User, "post "+n.Post
	if n.Post == "" {
		post = cmp.Or(n.Message, n.Object, n.Channel, "the profile of "+n.User)
	}
	if n.Report != "" {
		account, post = "the account of report "+n.Report, "the post of report "+n.Report
	}
	if n.Report != "" && n.Profile {
		post = "the profile of report " + n.Report
	}
	switch n.Action {
	case social.ActDelete:
		return "delete " + account + " for good"
	case social.ActSuspend:
		return "suspend " + account + " and end its logins"
	case social.ActRemove:
		return "remove " + post + ", which only granting an appeal can undo"
	case social.ActPurge:
		return "delete " + post + ", and destroy its files and all their copies for good"
	case social.ActDismiss:
		return "dismiss report " + n.Report + " and discard any post that it holds"
	}
	return ""
}

// userVerbs list accounts, and act on one.
type userVerbs struct {
	List      listUsersVerb  `cmd:"" help:"List or search all accounts, newest first."`
	Show      showUserVerb   `cmd:"" help:"Show an account's role and standing."`
	History   historyVerb    `cmd:"" help:"List the actions on an account, newest first."`
	Notes     notesVerbs     `cmd:"" help:"List, add or remove the moderators' notes on an account."`
	Links     linksVerb      `cmd:"" help:"Show the accounts that share its mailbox or an IP address."`
	Export    exportUserVerb `cmd:"" help:"Write a suspended or disabled account to standard output, for its owner."`
	Role      roleVerb       `cmd:"" help:"Make an account an admin, a moderator or a member."`
	Reset     resetVerb      `cmd:"" help:"Email or print a password reset code."`
	Warn      actionVerb     `cmd:"" help:"Send it a warning."`
	Silence   actionVerb     `cmd:"" help:"Show its activity only to its followers."`
	Suspend   actionVerb     `cmd:"" help:"Log it out and hide all its content."`
	Disable   actionVerb     `cmd:"" help:"Keep it from being used, but leave it visible."`
	Sensitive actionVerb     `cmd:"" help:"Show all its media as sensitive."`
	Restore   actionVerb     `cmd:"" help:"Undo silence, suspend, disable and sensitive."`
	Approve   actionVerb     `cmd:"" help:"Approve its sign-up."`
	Delete    actionVerb     `cmd:"" help:"Delete it permanently."`
}

// subject has the argument that names an account.
type subject struct {
	staff `embed:""`
	User  string `arg:"" help:"The account: its @name or its id."`
}

func (s subject) ref() string { return accountRef(s.User) }

// accountRef returns the API's reference to an account. The @ is optional because some shells drop it.
func accountRef(given string) string {
	if _, isID := social.SlotOf(given); isID {
		return given
	}
	return "@" + strings.TrimPrefix(given, "@")
}

// show prints the account that get returns.
func (s subject) show(c *console, get func(*client.Client) (social.User, error)) error {
	return s.do(c, func(as *client.Client) error {
		u, err := get(as)
		if err != nil {
			return err
		}
		return c.show(u, userRows(u))
	})
}

func userRows(all ...social.User) *rows {
	t := head("account", "role", "standing", "since", "id", "name")
	for _, u := range all {
		standing := cmp.Or(u.Standing, "good")
		switch {
		case standing == social.Suspended:
		case u.Unconfirmed:
			standing = "unconfirmed"
		case standing == social.Pending:
			standing = "awaiting approval"
		case u.Disabled:
			standing = "disabled"
		case u.Sensitive && u.Standing == "":
			standing = "sensitive"
		}
		t.add("@"+u.Username, cmp.Or(u.Role, social.RoleMember), standing, minute(u.CreatedAt), u.ID, excerpt(u.DisplayName))
	}
	return t
}

type listUsersVerb struct {
	staff  `embed:""`
	Name   string       `arg:"" optional:"" help:"A part of the username or the display name."`
	State  *string      `enum:"active,pending,silenced,suspended,disabled,sensitive" placeholder:"STATE" help:"List only those in this state: ${enum}."`
	Role   *social.Role `enum:"admin,moderator,member" placeholder:"ROLE" help:"List only those with this role: ${enum}."`
	Remote bool         `help:"List accounts of other servers instead of members."`
	Limit  int          `default:"100" help:"Maximum number of accounts to list. (${default})"`
}

// Help implements kong.HelpProvider.
func (listUsersVerb) Help() string {
	return `It includes accounts that are suspended, awaiting approval, or hidden from search.

  grapevine user list ada --secret-file secret
  grapevine user list --state pending --secret-file secret`
}

func (v *listUsersVerb) Run(c *console) error {
	q := social.MemberQuery{Name: v.Name, State: *cmp.Or(v.State, new(string)), Role: *cmp.Or(v.Role, new(social.Role)), Remote: v.Remote}
	return v.do(c, func(as *client.Client) error {
		all, err := newest(c, v.Limit, func(ctx context.Context, pageReq social.PageRequest) (client.Gathered[social.User], error) {
			return as.InspectUsers(ctx, q, pageReq)
		})
		if err != nil {
			return err
		}
		return c.show(all, userRows(all...))
	})
}

type showUserVerb struct {
	subject `embed:""`
}

// Help implements kong.HelpProvider.
func (showUserVerb) Help() string {
	return `It also finds accounts that are suspended or awaiting approval.

  grapevine user show @ada --secret-file secret`
}

func (v *showUserVerb) Run(c *console) error {
	return v.show(c, func(as *client.Client) (social.User, error) { return as.InspectUser(c.ctx, v.ref()) })
}

type roleVerb struct {
	subject `embed:""`
	Role    social.Role `arg:"" enum:"admin,moderator,member" help:"One of ${enum}."`
}

// Help implements kong.HelpProvider.
func (roleVerb) Help() string {
	return `A new cluster has no admin: sign up, and give your account the role with the cluster's secret.

  grapevine user role @ada admin --secret-file secret`
}

func (v *roleVerb) Run(c *console) error {
	return v.show(c, func(as *client.Client) (social.User, error) {
		u, err := as.InspectUser(c.ctx, v.ref())
		if err == nil && v.Role.Rank() < u.Role.Rank() {
			err = warnOfInvitations(c, as, u.ID)
		}
		if err != nil {
			return u, err
		}
		return as.SetRole(c.ctx, v.ref(), v.Role)
	})
}

type resetVerb struct {
	subject   `embed:""`
	TwoFactor bool `help:"Using the code also removes the authenticator app and the passkeys."`
	ShowCode  bool `help:"Print the code although it could be emailed, if that address is lost. Only for the operator."`
}

// Help implements kong.HelpProvider.
func (resetVerb) Help() string {
	return `The code goes to the account's email address. If that is impossible, an admin or the operator gets it.
Verify the user's identity before you pass it on: anyone who has the code can take over the account.

  grapevine user reset @ada --secret-file secret`
}

func (v *resetVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error {
		code, err := as.GiveResetCode(c.ctx, v.ref(), social.StaffReset{TwoFactor: v.TwoFactor, ShowCode: v.ShowCode})
		if err != nil {
			return err
		}
		if code.Mailed {
			return c.say(code, "the code was sent to the account's email address, and works until "+minute(code.ExpiresAt))
		}
		if !c.json {
			fmt.Fprintf(c.err, "Enter this code on the web app's password reset page. It works once, until %s:\n", minute(code.ExpiresAt))
		}
		return c.say(code, code.Code)
	})
}

// actionFlags has the flags of a moderation action.
type actionFlags struct {
	destructive `embed:""`
	Reason      string `placeholder:"TEXT" help:"The reason, which is shown to the user. Optional only for restore, approve and dismiss."`
}

// lasting has the flag of something that can have an end.
type lasting struct {
	Days float64 `field:"expires_at" placeholder:"N" help:"End it automatically after this many days."`
}

func (l lasting) end() time.Time {
	if l.Days == 0 {
		return time.Time{}
	}
	const mostDays = 100_000 // many more would overflow a time.Duration
	return time.Now().Add(time.Duration(min(l.Days, mostDays) * float64(24*time.Hour))).Truncate(time.Second)
}

// actionVerb performs the moderation action that has the name of the verb.
type actionVerb struct {
	subject     `embed:""`
	actionFlags `embed:""`
	lasting     `embed:""`
	Only        social.Act `placeholder:"ACTION" help:"With restore: undo only silence, suspend, disable or sensitive."`
}

// Help implements kong.HelpProvider.
func (actionVerb) Help() string {
	return `The user is told what was done and why. The audit log records the account of GRAPEVINE_ACCOUNT_TOKEN or,
without one, the operator.

  grapevine user suspend @ada --reason "spam" --secret-file secret
  grapevine user restore @ada --secret-file secret`
}

func (v *actionVerb) Run(c *console, called *kong.Context) error {
	return v.moderate(c, v.destructive, social.NewAction{Action: social.Act(called.Selected().Name), User: v.ref(), Reason: v.Reason, EndsAt: v.end(), Only: v.Only})
}

type exportUserVerb struct {
	subject `embed:""`
}

// Help implements kong.HelpProvider.
func (exportUserVerb) Help() string {
	return `Only the operator can, and it is logged. The file has direct posts too, so verify who asks for it.

  grapevine user export @ada --secret-file secret`
}

func (v *exportUserVerb) Run(c *console) error {
	return v.do(c, func(as *client.Client) error { return as.ExportForOwner(c.ctx, v.ref(), c.out) })
}
