package moderation_test

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// stored writes an entry to the audit log as it is, and returns it as moderators read it.
func (w *world) stored(a social.Action) social.Action {
	tick()
	a.ID, a.Username = social.NewID(0, time.Now()), "bob"
	a.CreatedAt = time.Date(2026, 12, 29, 8, 22, 14, 5e8, time.UTC)
	mustGet(w.rows.Write(w.ctx, store.Write{Mutations: []store.Mutation{schema.PutAction(a)}}))
	return w.log(w.ada)[0]
}

func TestStoredEntriesOfTheAuditLogAreWordedAndKeepTheirValues(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, c := range []struct{ act, reason, want string }{
			{"suspend", "{user} ads", "suspended @bob | {user} ads"},
			{"classify", "violation of rule 1, 2, 4", "changed the reason of a report about @bob | Breaks rules 1, 2 and 4"},
			{"role", "admin", "made @bob an admin |"},
			{"reset", "a code for a new password", "created a password reset link for @bob |"},
			{"reset", "a code for a new password, without two-factor log-in", "created a password reset link for @bob | It also turns off two-factor authentication."},
			{"settings", `{"sign_up":"approval","newcomer_days":3}`, "changed the settings | Sign-ups need approval or an invitation. Accounts count as new for 3 days."},
			{"settings", `{"members_only":true}`, "changed the settings | Only members can see posts and profiles."},
			{"settings", `{}`, "changed the settings |"},
			{"community", "name, contact_user, privacy_policy", "edited the community’s name, contact account and privacy policy |"},
			{"community", "", "edited the community’s details |"},
			{"add_filter", "hold: win: {user}", "added the filter “win: {user}” | Posts that contain it are held for review."},
			{"invite", "for 20, until 2027-01-28T08:22:14Z", "created an invitation | It allows 20 sign-ups within 30 days."},
			{"end_invite", "for 1, until 2026-12-29T10:22:14Z", "revoked an invitation | It allowed 1 sign-up, and had 2 hours left."},
			{"end_invite", "for 2, until 2026-01-01T00:00:00Z", "revoked an invitation | It allowed 2 sign-ups, and had expired."},
			{"remove_trend", "tag: tea", "removed #tea from the trends |"},
			{"restore_trend", "post: 01JCQ0M3E7ZK6V8B2N5Y4T9XWD", "let a post trend again |"},
			{"set_emoji", ":tea:", "added or changed the emoji :tea: |"},
			{"from_the_future", "why", "from the future | why"},
		} {
			a := w.stored(social.Action{Action: social.Act(c.act), Reason: c.reason})
			w.wantText(c.want, a.Summary, "|", a.Details)
			w.wantText(strings.TrimSpace(c.act+" "+c.reason), a.Action, a.Reason)
		}
	})
}

func TestEverySettingIsWordedInTheAuditLog(t *testing.T) {
	inWorld(t, func(w *world) {
		for field := range reflect.TypeFor[social.SettingsPatch]().Fields() {
			var patch social.SettingsPatch
			value := reflect.New(field.Type.Elem())
			if first, _, ok := strings.Cut(field.Tag.Get("enum"), ","); ok {
				value.Elem().SetString(first)
			}
			reflect.ValueOf(&patch).Elem().FieldByIndex(field.Index).Set(value)
			tick()
			if mustGet(w.Configure(w.ctx, w.ada, patch)); w.log(w.ada)[0].Details == "" {
				t.Errorf("describeSettings has no words for %s", field.Name)
			}
		}
	})
}

func TestOnlyModeratorsLearnWhyAPostWasHeld(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, phrase := range []string{"lottery", "Free Money"} {
			mustGet(w.AddFilter(w.ctx, w.mia, social.NewFilter{Phrase: phrase, Action: social.FilterHold}))
		}
		mustGet(w.Configure(w.ctx, w.ada, social.SettingsPatch{NewcomerDays: new(3)}))
		for text, want := range map[string]string{
			"FREE  money!": "It matches the filter “Free Money”", "see https://example.org": "The account is new, and the post has a link",
		} {
			tick()
			n := social.NewPost{Text: text}
			_, err := w.Posts.Create(w.ctx, w.bob, n)
			job := mustGet(w.Hold(w.ctx, w.bob, n))
			if !errors.Is(err, social.ErrReview) || err.Error() != social.ErrReview.Error() || strings.Contains(string(schema.Document(job)), "Money") {
				t.Errorf("the author gets %v and %s", err, schema.Document(job))
			}
			w.wantText(want, w.newest().Summary)
			w.wantText("rejected a held post by @bob", mustGet(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: job.ID})).Summary)
		}
	})
}

func TestAReportKeepsTheRulesThatItCites(t *testing.T) {
	inWorld(t, func(w *world) {
		setRules := func(rules ...string) { mustGet(w.Describe(w.ctx, w.ada, social.CommunityPatch{Rules: &rules})) }
		setRules("Be kind", "No ads", "No spoilers")
		w.fails(social.Invalid)(w.Report(w.ctx, w.eve, social.NewReport{User: "@bob", Reason: "violation", Rules: &[]int{4}}))
		w.fails(social.Invalid)(w.Report(w.ctx, w.eve, social.NewReport{User: "@bob", Reason: "spam", Rules: &[]int{1}}))
		filed := w.report(w.eve, social.NewReport{User: "@bob", Reason: "violation", Rules: &[]int{3, 2, 3}})
		setRules("Only tea")
		r := w.newest()
		w.wantText("violation of rule 2, 3 | Breaks rules 2 and 3 [{2 No ads} {3 No spoilers}]", r.Reason, "|", r.Summary, r.Rules)
		mustGet(w.Act(w.ctx, w.mia, social.NewAction{Action: social.ActClassify, Report: filed.ID, Reason: "violation of rule 1, 2, 9"}))
		w.wantText("[{1 Only tea} {2 No ads} {9 }]", w.newest().Rules)
	})
}
