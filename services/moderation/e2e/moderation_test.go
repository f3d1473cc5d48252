package e2e_test

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func waitingReports(w *simcluster.Simulation, node int) []social.Report {
	w.Settle()
	return testenv.Must(w.As("mia", node).Reports(w.T.Context(), social.ReportOpen, social.PageRequest{})).Items
}

// finds returns how many public posts, posts with "grapes", hashtags and trends a user finds.
func finds(w *simcluster.Simulation, name string, node int) []int {
	c, ctx := w.As(name, node), w.T.Context()
	return []int{
		len(testenv.Must(c.Public(ctx, social.PageRequest{})).Items), len(testenv.Must(c.SearchPosts(ctx, social.Search{Query: "grapes"}, social.PageRequest{})).Items),
		len(testenv.Must(c.SearchTags(ctx, social.Search{Query: "wi"}, social.PageRequest{})).Items), len(testenv.Must(c.TrendingTags(ctx, 10)).Items),
	}
}

func TestAReportedPostIsRemovedWhileANodeIsDead(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Join("eve")
		post := w.PostText("ada", 2, "buy grapes")
		r := testenv.Must(w.As("bob", 2).Report(ctx, social.NewReport{Post: post, Reason: "spam"}))
		w.Crash(2)
		w.Settle()
		w.Equal(r.ID, testenv.Must(w.As("bob", 0).Report(ctx, social.NewReport{Post: post, Reason: "spam!"})).ID)
		w.Succeeds(w.As("eve", 1).Report(ctx, social.NewReport{Post: post, Reason: "an ad"}))
		w.Succeeds(w.As("ada", 0).EditPost(ctx, post, client.PostPatch{Text: "harmless"}))
		queue := waitingReports(w, 1)
		w.Equal("2 ada spam buy grapes", len(queue), queue[1].Username, queue[1].Reason, queue[1].Text)
		first := testenv.Must(w.As("mia", 0).Reports(ctx, social.ReportOpen, social.PageRequest{Limit: 1}))
		w.Equal(r.ID, testenv.Must(w.As("mia", 1).Reports(ctx, social.ReportOpen, social.PageRequest{Limit: 1, Cursor: first.Next})).Items[0].ID)

		a := w.Moderate(1, social.NewAction{Action: social.ActRemove, Report: r.ID})
		w.Refused(404, "")(w.As(simcluster.Visitor, 0).GetPost(ctx, post))
		w.Equal("0", len(waitingReports(w, 0)))
		w.Start(2)
		w.Converge()
		w.Refused(404, "")(w.As(simcluster.Visitor, 2).GetPost(ctx, post))
		resolved := testenv.Must(w.As("mia", 2).Reports(ctx, social.ReportResolved, social.PageRequest{})).Items
		w.Equal("2 remove", len(resolved), resolved[0].Outcome.Action, resolved[0].Text)

		notices := testenv.Must(w.As("ada", 2).Account(ctx, client.Me)).Notices
		w.Equal("1 remove the rules "+post, len(notices), notices[0].Action, notices[0].Reason, notices[0].Post)
		appeal := client.Appeal{Action: notices[0].ID, Text: "they are good"}
		w.Refused(404, "action")(w.As("bob", 0).Appeal(ctx, appeal))
		w.Succeeds(w.As("ada", 2).Appeal(ctx, appeal))
		queue = waitingReports(w, 0)
		w.Equal("appeal they are good "+a.ID, queue[0].Kind, queue[0].Comment, queue[0].Against)
		w.Moderate(0, social.NewAction{Action: social.ActDismiss, Report: queue[0].ID})
		w.Refused(409, "already appealed")(w.As("ada", 1).Appeal(ctx, appeal))

		w.Settle()
		w.Moderate(0, social.NewAction{Action: social.ActDelete, User: "@ada"})
		w.Settle()
		var log []string
		for _, e := range testenv.Must(w.As("mia", 2).AuditLog(ctx, social.PageRequest{})).Items {
			log = append(log, fmt.Sprint(e.ModeratorName, ":", e.Action, ":", e.Username))
		}
		w.Equal("[mia:delete:ada mia:dismiss:ada mia:remove:ada :role:mia] []", log, testenv.Must(w.As("mia", 2).Reports(ctx, social.ReportResolved, social.PageRequest{})).Items)
	})
}

func TestASuspensionResolvesTheReportsFiledThroughEveryNode(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		var ids []string
		for i := range 14 {
			post := w.PostText("ada", i%3, fmt.Sprint("buy grapes ", i))
			w.Settle()
			ids = append(ids, testenv.Must(w.As("bob", (i+1)%3).Report(ctx, social.NewReport{Post: post, Reason: "spam"})).ID)
		}
		w.Equal("14", len(testenv.Must(w.As("mia", 0).ReportsAbout(ctx, "@ada", social.ReportOpen, social.PageRequest{})).Items))
		var both sync.WaitGroup
		for i, as := range []*client.Client{w.As("mia", 0), w.Operator()} {
			both.Go(func() {
				w.Succeeds(as.Moderate(ctx, social.NewAction{Action: social.ActSuspend, Report: ids[i], Reason: "ads"}))
			})
		}
		both.Wait()
		outcomes := map[string]int{}
		for _, r := range testenv.Must(w.As("mia", 0).ReportsAbout(ctx, "@ada", social.ReportResolved, social.PageRequest{})).Items {
			outcomes[r.Outcome.ID]++
		}
		w.Equal("[14] 0", slices.Collect(maps.Values(outcomes)), len(waitingReports(w, 2)))
		w.Equal("2", len(testenv.Must(w.As("mia", 0).AuditLogOf(ctx, "@ada", social.PageRequest{})).Items))
	})
}

func TestStandingFollowsFromTheActionsOfBothSidesOfASplit(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		w.AllowOneCopy()
		ctx := w.T.Context()
		appealed := func(name string, node int) social.NewAction {
			silence := testenv.Must(w.As("mia", node).Moderate(ctx, social.NewAction{Action: social.ActSilence, User: "@" + name, Reason: "ads"}))
			return social.NewAction{Action: social.ActRestore, Report: testenv.Must(w.As(name, node).Appeal(ctx, client.Appeal{Action: silence.ID, Text: "sorry"})).ID}
		}
		hers, his := appealed("ada", 0), []social.NewAction{appealed("bob", 0), appealed("bob", 0)}
		w.Settle()
		heal := w.Split()
		w.Moderate(0, social.NewAction{Action: social.ActSilence, User: "@ada", Reason: "ads"})
		w.Settle()
		w.Moderate(1, hers) // later, and unaware of the second silence
		for node, grant := range his {
			w.Moderate(node, grant)
		}
		heal()
		w.Settle()
		for i := range 3 {
			w.Equal("silenced true", testenv.Must(w.As("mia", i).InspectUser(ctx, "@ada")).Standing, testenv.Must(w.As("mia", i).InspectUser(ctx, "@bob")).Standing == "")
		}
	})
}

func TestSuspensionOverridesActionsDuringSplit(t *testing.T) {
	for name, sides := range map[string][2]int{"the moderator is cut off": {0, 1}, "the account is": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
				w.AllowOneCopy()
				ctx, here, there := w.T.Context(), sides[0], sides[1]
				w.PostText("ada", 0, "grapes #wine")
				heal := w.Split()
				w.Succeeds(w.As("bob", here).Report(ctx, social.NewReport{User: "@ada", Reason: "spam"}))
				w.Moderate(here, social.NewAction{Action: social.ActSuspend, Report: waitingReports(w, here)[0].ID})
				w.Refused(401, "suspended")(w.As("ada", here).CurrentSession(ctx))

				w.PostText("ada", there, "more grapes for @bob")
				w.Succeeds(w.As("ada", there).SchedulePost(ctx, client.NewPost{Text: "late grapes"}, time.Now().Add(3*time.Minute)))
				w.Succeeds(w.As("ada", there).UpdateUser(ctx, client.Me, client.UserPatch{Username: new("anew")}))
				w.Succeeds(w.As("ada", there).SetPassword(ctx, client.Me, client.NewPassword{Current: simcluster.Password, New: "another password"}))
				w.Tokens["ada"] = testenv.Must(w.OpenSession(there, "anew", "another password")).Token
				w.Moderate(there, social.NewAction{Action: social.ActRestore, User: "@anew"})
				heal()
				time.Sleep(3 * time.Minute)
				for i := range 3 {
					w.Refused(401, "suspended")(w.As("ada", i).CurrentSession(ctx))
					w.Refused(403, "the rules")(w.OpenSession(i, "anew", "another password"))
					w.Refused(404, "")(w.As("bob", i).Account(ctx, "@anew"))
					w.Equal("[0 0 0 0] 0 2", finds(w, "bob", i), testenv.Must(w.As("bob", i).UnreadNotifications(ctx)).Count, len(testenv.Must(w.As("bob", i).Users(ctx, social.PageRequest{})).Items))
				}

				w.Equal("suspended", testenv.Must(w.As("mia", 2).InspectUser(ctx, "@anew")).Standing)
				w.Refused(401, "")(w.As(simcluster.Visitor, 2).Appeal(ctx, client.Appeal{Username: "anew", Password: simcluster.Password, Text: "sorry"}))
				appeal := testenv.Must(w.As(simcluster.Visitor, 2).Appeal(ctx, client.Appeal{Username: "anew", Password: "another password", Text: "sorry"}))
				w.Moderate(2, social.NewAction{Action: social.ActRestore, Report: appeal.ID})
				w.Settle()
				w.Equal("[2 2 1 1] 1", finds(w, "bob", 0), testenv.Must(w.As("bob", 0).UnreadNotifications(ctx)).Count)
				w.Refused(401, "log in again")(w.As("ada", 0).CurrentSession(ctx))
				w.Succeeds(w.As(simcluster.Visitor, 0).LogIn(ctx, client.Login{Username: "anew", Password: "another password"}))
			})
		})
	}
}

func TestSuspensionAlsoDisablesMediaKeysBucketsAndWebhooks(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, objects := w.T.Context(), w.As("ada", 0), w.Nodes[0].Objects()
		picture := testenv.Must(ada.Upload(ctx, strings.NewReader(simcluster.OnePixelGIF), ""))
		post := testenv.Must(ada.Post(ctx, client.NewPost{Media: []string{picture.ID}}))
		key := testenv.Must(ada.CreateAccessKey(ctx, client.NewAccessKey{}))
		w.Succeeds(objects.CreateBucket(ctx, post.Author, "wares", nil))
		hook := testenv.Must(ada.CreateWebhook(ctx, client.NewWebhook{URL: "https://example.com/ada", Events: []string{"message:news"}}))
		public, all := w.PublicConsumer(), w.Consumer()
		for _, step := range []struct {
			act  social.Act
			want string
		}{
			{social.ActWarn, "true true true 1 3 1 1"}, {social.ActSilence, "true true true 2 3 0 1"},
			{social.ActSuspend, "false false false 2 2 0 1"}, {social.ActRestore, "true true true 3 3 1 1"},
		} {
			w.Moderate(0, social.NewAction{Action: step.act, User: "@ada"})
			w.Settle()
			w.Succeeds(w.As("bob", 0).Publish(ctx, client.NewMessage{Channel: "news", Message: "hello"}))
			time.Sleep(5 * time.Minute) // until a held delivery has been abandoned
			public.Read(0, 0)
			all.Read(0, 0)
			w.Equal(step.want, w.As(simcluster.Visitor, 0).LoadMedia(ctx, picture.URL, io.Discard) == nil,
				simcluster.ErrorOf(objects.Authenticate(ctx, key.AccessKey)) == nil, simcluster.ErrorOf(objects.Bucket(ctx, "wares")) == nil,
				len(w.Hooks.Of(hook.URL)), public.Has("user"), public.Has("post"), all.Has("post"))
		}
	})
}

func TestModeratorsCanOnlyModerateLowerRoles(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, forbidden := w.T.Context(), w.Refused(403, "role")
		w.Succeeds(w.As(simcluster.Operator, 0).SetRole(ctx, "@ada", social.RoleAdmin))
		admin, mia, bob := w.As("ada", 0), w.As("mia", 0), w.As("bob", 0)
		for _, target := range []string{"@ada", "@mia"} {
			forbidden(mia.Moderate(ctx, social.NewAction{Action: social.ActRestore, User: target}))
			forbidden(mia.GiveResetCode(ctx, target, social.StaffReset{}))
		}
		forbidden(mia.GiveResetCode(ctx, "@bob", social.StaffReset{TwoFactor: true}))
		forbidden(mia.SetRole(ctx, "@mia", social.RoleAdmin))
		forbidden(mia.ChangeSettings(ctx, social.SettingsPatch{}))
		forbidden(bob.AuditLog(ctx, social.PageRequest{}))
		forbidden(bob.Reports(ctx, social.ReportOpen, social.PageRequest{}))
		forbidden(bob.Filters(ctx))
		forbidden(bob.Invites(ctx, social.PageRequest{}))
		forbidden(bob.Invite(ctx, social.NewInvite{}))
		w.Succeeds(bob.Report(ctx, social.NewReport{User: "@mia", Reason: "unfair"}))
		w.Equal("[] unfair", waitingReports(w, 0), testenv.Must(admin.Reports(ctx, social.ReportOpen, social.PageRequest{})).Items[0].Reason)

		code := testenv.Must(admin.GiveResetCode(ctx, "@bob", social.StaffReset{}))
		w.Succeeds(admin.SetRole(ctx, "@bob", social.RoleAdmin))
		w.Refused(404, "code")(mia.ResetPassword(ctx, code.Code, "taken over at last"))
		warning := social.NewAction{Action: social.ActWarn, User: "@mia", Reason: "be fair", Key: "once"}
		w.Equal(testenv.Must(admin.Moderate(ctx, warning)).ID, testenv.Must(admin.Moderate(ctx, warning)).ID)
		w.Succeeds(admin.SetRole(ctx, "@mia", social.RoleMember))
		forbidden(mia.AuditLog(ctx, social.PageRequest{}))

		post := testenv.Must(bob.Post(ctx, client.NewPost{Text: "by an admin"}))
		forbidden(admin.SetRole(ctx, "@bob", social.RoleMember))
		forbidden(admin.SetRole(ctx, "@bob", social.RoleModerator))
		forbidden(admin.GiveResetCode(ctx, "@bob", social.StaffReset{TwoFactor: true}))
		forbidden(admin.Moderate(ctx, social.NewAction{Action: social.ActSuspend, User: "@bob", Reason: "a rival"}))
		forbidden(admin.Moderate(ctx, social.NewAction{Action: social.ActRemove, Post: post.ID, Reason: "a rival"}))
		w.Succeeds(admin.SetRole(ctx, "@bob", social.RoleAdmin)) // a repeated request
		w.Succeeds(admin.SetRole(ctx, client.Me, social.RoleModerator))
		forbidden(admin.SetRole(ctx, client.Me, social.RoleAdmin))
		w.Succeeds(w.As(simcluster.Operator, 0).SetRole(ctx, "@bob", social.RoleMember))
	})
}

func TestWordsAreBlockedOrHeldOnEveryNode(t *testing.T) {
	simcluster.WithCommunity(t, 4, func(w *simcluster.Simulation) {
		ctx, unwanted := w.T.Context(), w.Refused(422, "does not allow")
		post := w.PostText("ada", 0, "hello")
		f := testenv.Must(w.As("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "spam.example", Action: "block"}))
		w.Succeeds(w.As("mia", 1).AddFilter(ctx, social.NewFilter{Phrase: "grapes", Action: "hold"}))
		w.Settle()
		const spam = "see https://www.SPAM.example/x"
		for i := range 4 {
			ada := w.As("ada", i)
			unwanted(ada.Post(ctx, client.NewPost{Text: spam}))
			unwanted(ada.Post(ctx, client.NewPost{Text: "x", ContentWarning: spam}))
			unwanted(ada.EditPost(ctx, post, client.PostPatch{Text: spam}))
			unwanted(ada.UpdateUser(ctx, client.Me, client.UserPatch{Bio: new(spam)}))
			unwanted(ada.Publish(ctx, client.NewMessage{Channel: "news", Message: spam}))
			w.Refused(422, "approval")(ada.EditPost(ctx, post, client.PostPatch{Text: "grapes"}))
			w.Refused(422, "approval")(ada.Post(ctx, client.NewPost{Text: "grapes @bob", Visibility: social.Direct}))
			w.Equal("true", errors.Is(simcluster.ErrorOf(ada.Post(ctx, client.NewPost{Text: "sweet grapes", Key: "once"})), client.ErrHeld))
		}
		w.Succeeds(w.As("ada", 0).SchedulePost(ctx, client.NewPost{Text: "sour grapes"}, time.Now().Add(time.Second)))
		held := waitingReports(w, 2)
		w.Equal("2 held sweet grapes [1 0 0 0]", len(held), held[1].Kind, held[1].Text, finds(w, "bob", 3))
		w.Moderate(1, social.NewAction{Action: social.ActDismiss, Report: held[0].ID})
		a := w.Moderate(2, social.NewAction{Action: social.ActApprove, Report: held[1].ID})
		w.Equal("0 sweet grapes [2 1 0 0] 2", len(waitingReports(w, 0)), testenv.Must(w.As("bob", 3).GetPost(ctx, a.Post)).Text, finds(w, "bob", 3), len(testenv.Must(w.As("ada", 0).Account(ctx, client.Me)).Notices))
		w.Equal("[]", testenv.Must(w.As("ada", 0).Jobs(ctx, social.HeldQueue, social.JobWaiting, social.PageRequest{})).Items)
		w.Succeeds(w.As("mia", 3).RemoveFilter(ctx, f.ID))
		w.Settle()
		w.PostText("ada", 0, spam)
	})
}

func TestANewAccountIsLimitedUntilItHasAHistory(t *testing.T) {
	simcluster.WithCommunity(t, 1, func(w *simcluster.Simulation) {
		ctx, link := w.T.Context(), client.NewPost{Text: "https://example.org"}
		w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(ctx, social.SettingsPatch{NewcomerDays: new(2), NewcomerPosts: new(2)}))
		held := func(name string) bool {
			return errors.Is(simcluster.ErrorOf(w.As(name, 0).Post(ctx, link)), client.ErrHeld)
		}
		w.Equal("true false", held("ada"), held("mia"))
		w.PostText("ada", 0, "one")
		w.PostText("ada", 0, "two")
		w.Refused(403, "2 times in 24 hours")(w.As("ada", 0).Post(ctx, client.NewPost{Text: "three"}))
		w.SkipTime(49 * time.Hour)
		w.Succeeds(w.As("ada", 0).Post(ctx, link))
		for range 20 {
			w.Equal("true", held("bob")) // equally old, but without a history
		}
		w.Refused(409, "awaiting review")(w.As("bob", 0).Post(ctx, link))
	})
}

func TestSignUpIsOpenByInvitationByApprovalOrClosed(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
		ctx, mia := w.T.Context(), w.As("mia", 1)
		set := func(mode social.SignUpMode) {
			w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(ctx, social.SettingsPatch{SignUp: &mode}))
			w.Equal(string(mode), testenv.Must(w.As(simcluster.Visitor, 2).Settings(ctx)).SignUp)
		}
		join := func(node int, name, invite string) (client.SignedUp, error) {
			return w.As(simcluster.Visitor, node).SignUp(ctx, client.SignUp{Username: name, Password: simcluster.Password, Invite: invite, Reason: "I live here"})
		}
		set(social.SignUpInvite)
		invite := testenv.Must(mia.Invite(ctx, social.NewInvite{MaxUses: 2}))
		w.Refused(403, "is required")(join(2, "eve", ""))
		w.Refused(409, "taken")(join(2, "ada", invite.Code))
		var guests sync.WaitGroup
		var admitted atomic.Int32
		for i := range 6 {
			guests.Go(func() {
				if _, err := join(i%3, fmt.Sprint("guest", i), invite.Code); err == nil {
					admitted.Add(1)
				}
			})
		}
		guests.Wait()
		brief, ended := testenv.Must(mia.Invite(ctx, social.NewInvite{ExpiresAt: new(time.Now().Add(time.Second))})), testenv.Must(mia.Invite(ctx, social.NewInvite{}))
		w.Succeeds(mia.EndInvite(ctx, ended.Code))
		w.Settle()
		w.Equal("2 2", admitted.Load(), testenv.Must(mia.Invites(ctx, social.PageRequest{})).Items[1].Uses)
		for _, code := range []string{invite.Code, brief.Code, ended.Code, "a guess"} {
			w.Refused(403, "used up or expired")(join(0, "eve", code))
		}

		set(social.SignUpApproval)
		eve := testenv.Must(join(0, "eve", ""))
		w.Tokens["eve"] = eve.Session.Token
		w.Equal("pending I live here", eve.Standing, waitingReports(w, 1)[0].Reason, testenv.Must(join(1, "dan", testenv.Must(mia.Invite(ctx, social.NewInvite{})).Code)).Standing)
		w.Refused(403, "pending")(w.As("eve", 1).Post(ctx, client.NewPost{Text: "hello"}))
		w.Refused(403, "approval")(w.OpenSession(1, "eve", simcluster.Password))
		w.Refused(404, "")(w.As("bob", 1).Account(ctx, "@eve"))
		w.Moderate(2, social.NewAction{Action: social.ActApprove, User: "@eve"})
		w.PostText("eve", 1, "hello")
		w.Equal("0", len(waitingReports(w, 0)))

		set(social.SignUpClosed)
		w.Split()
		w.Refused(403, "closed to new accounts")(join(0, "fay", ""))
	})
}
