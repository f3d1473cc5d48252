package moderation_test

import (
	"errors"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestStaffCanActOnlyOnLowerRoles(t *testing.T) {
	inWorld(t, func(w *world) {
		ranked := []social.Identity{w.bob, w.mia, w.ada, operator}
		for i, by := range ranked {
			for j, on := range ranked[:3] {
				_, err := w.act(by, social.NewAction{Action: social.ActWarn, User: on.User})
				if refused := social.KindOf(err) == social.Forbidden; refused != (i <= j) || !refused && err != nil {
					w.t.Errorf("rank %d warns rank %d: %v", i, j, err)
				}
			}
		}
	})
}

func TestMembersHaveNoAccessToModeration(t *testing.T) {
	inWorld(t, func(w *world) {
		forbidden := w.fails(social.Forbidden)
		forbidden(w.Reports(w.ctx, w.bob, social.ReportOpen, firstPage))
		forbidden(w.Log(w.ctx, w.bob, firstPage))
		forbidden(w.User(w.ctx, w.bob, "@eve"))
		forbidden(w.Reset(w.ctx, w.bob, "@eve", social.StaffReset{}))
		forbidden(w.Filters(w.ctx, w.bob))
		forbidden(w.AddFilter(w.ctx, w.bob, social.NewFilter{Phrase: "spam", Action: "block"}))
		forbidden(w.Invite(w.ctx, w.bob, social.NewInvite{}))
		forbidden(w.Invites(w.ctx, w.bob, firstPage))
		forbidden(w.Staff(w.ctx, w.bob))
		forbidden(w.LogOf(w.ctx, w.bob, "@bob", firstPage))
		forbidden(w.ReportsAbout(w.ctx, w.bob, "@eve", social.ReportOpen, firstPage))
		forbidden(w.Notes(w.ctx, w.bob, "@eve"))
		forbidden(w.AddNote(w.ctx, w.bob, "@eve", social.NewModerationNote{Text: "x"}))
		forbidden(w.RemoveNote(w.ctx, w.bob, "@eve", w.eve.User))
		forbidden(w.ActOnReports(w.ctx, w.bob, social.NewBulkAction{Action: social.ActDismiss, Reports: []string{w.eve.User}}))
		// These require an admin.
		forbidden(w.SetRole(w.ctx, w.mia, "@bob", social.RoleModerator))
		forbidden(w.Configure(w.ctx, w.mia, social.SettingsPatch{NewcomerDays: new(1)}))
		forbidden(w.Reset(w.ctx, w.mia, "@bob", social.StaffReset{TwoFactor: true}))
	})
}

func TestSilenceAndSuspensionHideAnAccountUntilItIsRestored(t *testing.T) {
	inWorld(t, func(w *world) {
		post := w.post(w.bob, "hello")
		for _, step := range []struct {
			act  social.Act
			want string // whether others find the post and the profile, and how often logins were revoked
		}{{social.ActWarn, "true true 0"}, {social.ActSilence, "false true 0"}, {social.ActSuspend, "false false 1"}, {social.ActRestore, "true true 1"}} {
			mustGet(w.act(w.mia, social.NewAction{Action: step.act, User: "@bob"}))
			_, noPost := w.Posts.Get(w.ctx, w.eve, post)
			_, noUser := w.Users.Get(w.ctx, "@bob")
			w.wantText(step.want, noPost == nil, noUser == nil, len(w.ended))
		}
	})
}

func TestTheNoticeOfARemovalQuotesThePost(t *testing.T) {
	inWorld(t, func(w *world) {
		for posted, want := range map[string]string{"buy\ngrapes": "buy grapes", strings.Repeat("é", 200): strings.Repeat("é", 140) + "…"} {
			a := mustGet(w.act(w.mia, social.NewAction{Action: social.ActRemove, Post: w.post(w.bob, posted)}))
			rows := mustGet(w.Rows.GetMany(w.ctx, []store.Key{schema.Notice(w.bob.User, a.ID)}))
			w.wantText(want, mustGet(schema.DecodeNotice(a.ID, rows[0])).Excerpt)
		}
	})
}

func TestActionLogEntryAndNoticeAreAtomic(t *testing.T) {
	inWorld(t, func(w *world) {
		silence := social.NewAction{Action: social.ActSilence, User: "@bob", Key: "once"}
		written := func(want string) {
			w.t.Helper()
			w.wantText(want, mustGet(w.User(w.ctx, w.mia, "@bob")).Standing, len(w.log(w.ada)), len(w.rows.Keys(schema.FamilyNotice)))
		}
		w.rows.Fail(func(_ []store.Key, write bool) error {
			if write {
				return store.ErrUnavailable
			}
			return nil
		})
		if _, err := w.act(w.mia, silence); !errors.Is(err, store.ErrUnavailable) {
			w.t.Errorf("without a store: %v", err)
		}
		w.rows.Fail(nil)
		written("2 0")

		first := mustGet(w.act(w.mia, silence))
		w.wantText(first.ID+" mia", mustGet(w.act(w.mia, silence)).ID, w.log(w.ada)[0].ModeratorName)
		written("silenced 3 1")
	})
}

func TestActionMustMatchItsTarget(t *testing.T) {
	inWorld(t, func(w *world) {
		post := w.post(w.bob, "hello")
		r := w.report(w.ada, social.NewReport{User: "@bob", Reason: "rude"})
		w.fails(social.Invalid)(w.Act(w.ctx, w.mia, social.NewAction{Action: social.ActWarn, User: "@bob"})) // no reason
		w.fails(social.Conflict)(w.act(w.mia, social.NewAction{Action: social.ActApprove, User: "@bob"}))
		for _, n := range []social.NewAction{
			{Action: social.ActWarn}, {Action: "scold", User: "@bob"}, {Action: social.ActRemove, User: "@bob"}, {Action: social.ActDismiss, User: "@bob"},
			{Action: social.ActRemove, User: "@eve", Post: post}, {Action: social.ActWarn, User: "@eve", Report: r.ID},
		} {
			w.fails(social.Invalid)(w.act(w.mia, n))
		}
		w.wantText("2", len(w.log(w.ada)))
	})
}

func TestAHeldPostIsPublishedOnlyIfAModeratorApproves(t *testing.T) {
	inWorld(t, func(w *world) {
		filter := mustGet(w.AddFilter(w.ctx, w.mia, social.NewFilter{Phrase: "lottery", Action: social.FilterHold}))
		n := social.NewPost{Text: "a lottery"}
		hold := func() string {
			tick()
			if _, err := w.Posts.Create(w.ctx, w.bob, n); !errors.Is(err, social.ErrReview) {
				w.t.Fatalf("the post is not held: %v", err)
			}
			return mustGet(w.Hold(w.ctx, w.bob, n)).ID
		}
		mustGet(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: hold()}))
		withdrawn := hold()
		mustGet(withdrawn, w.Jobs.Delete(w.ctx, w.bob, withdrawn))
		w.fails(social.Conflict)(w.act(w.mia, social.NewAction{Action: social.ActApprove, Report: withdrawn}))
		w.wantText("0", len(w.rows.Keys(schema.FamilyPost)))

		a := mustGet(w.act(w.mia, social.NewAction{Action: social.ActApprove, Report: hold()}))
		w.wantText("a lottery 0", mustGet(w.Posts.Get(w.ctx, w.eve, a.Post)).Text, len(w.rows.Keys(schema.FamilyJob)))
		mustGet(filter, w.RemoveFilter(w.ctx, w.mia, filter.ID))
		w.post(w.bob, n.Text)
	})
}

func TestPendingAccountIsHiddenUntilApproved(t *testing.T) {
	inWorld(t, func(w *world) {
		mustGet(w.Configure(w.ctx, w.ada, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
		w.signUp("dan")
		w.fails(social.NotFound)(w.Users.Get(w.ctx, "@dan"))
		w.fails(social.Invalid)(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: w.newest().ID}))
		mustGet(w.act(w.mia, social.NewAction{Action: social.ActApprove, User: "@dan"}))
		w.wantText("dan []", mustGet(w.Users.Get(w.ctx, "@dan")).Username, w.queue(w.mia, social.ReportOpen))
	})
}

func TestAccountsThatAnEarlierReleaseHidAreRecountedOnceAfterTheUpgrade(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, n := range []social.NewAction{{Action: social.ActSuspend, User: "@bob"}, {Action: social.ActSilence, User: "@eve"}, {Action: social.ActRestore, User: "@eve"}} {
			mustGet(w.act(w.mia, n))
		}
		changed := map[string]int{}
		w.rows.OnChange(func(keys []store.Key) {
			if keys[0].Family == schema.FamilyReach {
				changed[schema.First(keys[0])]++
			}
		})
		mustGet(0, w.Recount(w.ctx))
		mustGet(0, w.Recount(w.ctx))
		w.wantText("1 1 open", len(changed), changed[w.bob.User], mustGet(w.Settings(w.ctx)).SignUp)
	})
}
