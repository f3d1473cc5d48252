package moderation_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/content/media"
	"grapevine/services/content/posts"
	"grapevine/services/feeds/notify"
	"grapevine/services/integrations/jobs"
	"grapevine/services/moderation"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/files"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

// world is a community with the admin ada, the moderator mia, and the members bob and eve.
type world struct {
	*moderation.Service
	t                  *testing.T
	ctx                context.Context
	rows               *servicetest.Store
	ada, mia, bob, eve social.Identity
	ended              []string // accounts whose logins were revoked
}

var (
	operator  = social.Identity{User: social.Operators}
	firstPage = social.PageRequest{}
)

func inWorld(t *testing.T, test func(*world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		rows := servicetest.New(nil)
		w := &world{t: t, ctx: t.Context(), rows: rows}
		rules := &policy.Service{Rows: rows, Current: rows.Current, Now: time.Now}
		rules.Secrets = secrets.NewKeyring(secrets.Secret{1})
		accounts := mustGet(users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: rows, Policy: rules, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}}))
		postService := posts.New(posts.Config{Rows: rows, Users: accounts, Policy: rules})
		rows.OnChange(rules.Invalidate)
		w.Service = &moderation.Service{
			Rows: rows, Users: accounts, Posts: postService, Policy: rules, Jobs: jobs.New(jobs.Config{Rows: rows}), Now: time.Now,
			Media: media.New(media.Config{Rows: rows, Files: files.New(files.Config{Rows: rows, Blocks: &servicetest.Blocks{}})}),
			Inbox: notify.New(notify.Config{Rows: rows, Users: accounts}),
			Ended: func(_ context.Context, user string) { w.ended = append(w.ended, user) },
		}
		w.ada, w.mia, w.bob, w.eve = w.signUp("ada"), w.signUp("mia"), w.signUp("bob"), w.signUp("eve")
		mustGet(w.SetRole(w.ctx, operator, "@ada", social.RoleAdmin))
		tick()
		mustGet(w.SetRole(w.ctx, operator, "@mia", social.RoleModerator))
		test(w)
	})
}

// tick advances time, so that ids are in the order of the operations.
func tick() { time.Sleep(time.Second) }

// mustGet returns the result of a call that must succeed.
func mustGet[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (w *world) signUp(name string) social.Identity {
	return social.Identity{User: mustGet(w.Users.Create(w.ctx, social.NewUser{Username: name, Password: "a long password"})).User.ID}
}

func (w *world) post(who social.Identity, text string) string {
	return mustGet(w.Posts.Create(w.ctx, who, social.NewPost{Text: text})).ID
}

func (w *world) report(who social.Identity, n social.NewReport) social.Report {
	tick()
	return mustGet(w.Report(w.ctx, who, n))
}

// act performs an action with a default reason.
func (w *world) act(who social.Identity, n social.NewAction) (social.Action, error) {
	tick()
	n.Reason = "the rules"
	return w.Act(w.ctx, who, n)
}

// queue returns the reasons of the reports in a state that the user can see, newest first. It reads
// them one by one.
func (w *world) queue(who social.Identity, state string) (reasons []string) {
	w.t.Helper()
	for pageReq := (social.PageRequest{Limit: 1}); ; {
		page, _, err := w.Reports(w.ctx, who, state, pageReq)
		if err != nil || pageReq.Cursor != "" && len(page.Items) == 0 {
			w.t.Fatalf("a page has %d reports: %v", len(page.Items), err)
		}
		for _, r := range page.Items {
			reasons = append(reasons, r.Reason)
		}
		if pageReq.Cursor = page.Next; page.Next == "" {
			return reasons
		}
	}
}

// newest returns the newest open report.
func (w *world) newest() social.Report {
	page, _, err := w.Reports(w.ctx, operator, social.ReportOpen, firstPage)
	return mustGet(page, err).Items[0]
}

func (w *world) log(who social.Identity) []social.Action {
	page, _, err := w.Log(w.ctx, who, firstPage)
	return mustGet(page, err).Items
}

// fails returns a check that the results of a call end in an error of a kind.
func (w *world) fails(kind social.Kind) func(results ...any) {
	return func(results ...any) {
		w.t.Helper()
		if err, _ := results[len(results)-1].(error); err == nil || social.KindOf(err) != kind {
			w.t.Errorf("got %v, want an error of kind %d", err, kind)
		}
	}
}

// wantText compares the formatted values with want.
func (w *world) wantText(want string, got ...any) {
	w.t.Helper()
	if is := strings.TrimSpace(fmt.Sprintln(got...)); is != want {
		w.t.Errorf("got %q, want %q", is, want)
	}
}
