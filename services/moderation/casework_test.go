package moderation_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

func TestWhichReportsAnActionResolves(t *testing.T) {
	t.Parallel()
	const others = "of eve held mark_sensitive: the rules"
	for act, left := range map[social.Act]string{
		social.ActWarn:          "[account second too " + others + "]",
		social.ActMarkSensitive: "[account second too " + others + "]",
		social.ActRemove:        "[account second " + others + "]",
		social.ActSilence:       "[" + others + "]",
		social.ActSuspend:       "[" + others + "]",
		social.ActDelete:        "[of eve]",
	} {
		t.Run(string(act), func(t *testing.T) {
			inWorld(t, func(w *world) {
				post := w.post(w.bob, "buy grapes")
				marked := mustGet(w.act(w.mia, social.NewAction{Action: social.ActMarkSensitive, Post: post}))
				mustGet(w.Appeal(w.ctx, w.bob, marked.ID, "they are harmless"))
				tick()
				mustGet(w.Hold(w.ctx, w.bob, social.NewPost{Text: "a lottery"}))
				w.report(w.bob, social.NewReport{User: "@eve", Reason: "of eve"})
				named := w.report(w.eve, social.NewReport{Post: post, Reason: "named"})
				w.report(w.ada, social.NewReport{Post: post, Reason: "too"})
				w.report(w.eve, social.NewReport{Post: w.post(w.bob, "buy more"), Reason: "second"})
				w.report(w.eve, social.NewReport{User: "@bob", Reason: "account"})
				mustGet(w.act(w.mia, social.NewAction{Action: act, Report: named.ID}))
				w.wantText(left, strings.Replace(fmt.Sprint(w.queue(w.mia, social.ReportOpen)), " by a filter, or because the account is new", "", 1))
			})
		})
	}
}

// reportPosts has eve report n new posts of an account, and returns the ids of the reports.
func (w *world) reportPosts(author social.Identity, n int, comment string) (ids []string) {
	for i := range n {
		ids = append(ids, w.report(w.eve, social.NewReport{Post: w.post(author, fmt.Sprint("ad ", i)), Reason: "spam", Comment: comment}).ID)
	}
	return ids
}

func TestASuspensionResolvesMoreReportsThanFitInOneWrite(t *testing.T) {
	inWorld(t, func(w *world) {
		long := strings.Repeat("🍇", 2000)
		w.reportPosts(w.bob, 30, long)
		mustGet(w.Act(w.ctx, w.mia, social.NewAction{Action: social.ActSuspend, User: "@bob", Reason: long}))
		w.wantText("0 30", len(w.queue(w.mia, social.ReportOpen)), len(w.queue(w.mia, social.ReportResolved)))
	})
}

// results returns the summary of each action of a bulk action, or its error.
func (w *world) results(who social.Identity, n social.NewBulkAction) (all []string) {
	n.Reason = "the rules"
	for _, o := range mustGet(w.ActOnReports(w.ctx, who, n)) {
		if o.Err != nil {
			o.Action.Summary, _, _ = strings.Cut(o.Err.Error(), ";")
		}
		all = append(all, o.Action.Summary)
	}
	return all
}

func TestABulkActionActsOnceOnEachAccountAndSaysWhatFailed(t *testing.T) {
	inWorld(t, func(w *world) {
		ids := w.reportPosts(w.bob, 4, "")
		aboutAda := w.reportPosts(w.ada, 1, "")[0]
		mustGet(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: ids[0]}))
		n := social.NewBulkAction{Action: social.ActWarn, Reports: []string{ids[0], ids[1], aboutAda, ids[2], "x"}, Key: "once"}
		for range 2 {
			tick()
			w.wantText(`@ada has already resolved this report|warned @bob|@ada has the admin role|warned @bob|there is no report "x"`, strings.Join(w.results(w.mia, n), "|"))
			open := mustGet(w.ReportsAbout(w.ctx, w.mia, "@bob", social.ReportOpen, firstPage)).Items
			w.wantText("1 1 "+ids[3], len(w.rows.Keys(schema.FamilyWarned)), len(open), open[0].ID)
		}
		w.fails(social.Invalid)(w.ActOnReports(w.ctx, w.mia, social.NewBulkAction{Action: social.ActWarn, Reports: ids})) // no reason
	})
}

func TestOfTwoModeratorsWhoResolveTheSameReportsOneActs(t *testing.T) {
	inWorld(t, func(w *world) {
		ids := w.reportPosts(w.bob, 14, "")
		var both sync.WaitGroup
		for _, who := range []social.Identity{w.ada, w.mia} {
			both.Go(func() { w.results(who, social.NewBulkAction{Action: social.ActSuspend, Reports: ids[:2]}) })
		}
		both.Wait()
		log := mustGet(w.LogOf(w.ctx, w.mia, "@bob", firstPage)).Items
		resolved := mustGet(w.ReportsAbout(w.ctx, w.mia, "@bob", social.ReportResolved, firstPage)).Items
		w.wantText("1 14 []", len(log), len(resolved), w.queue(w.mia, social.ReportOpen))
		for _, r := range resolved {
			w.wantText(log[0].ID, r.Outcome.ID)
		}
	})
}

func TestAReportIsAssignedToAModeratorWhoCanActOnIt(t *testing.T) {
	inWorld(t, func(w *world) {
		aboutMia := w.report(w.eve, social.NewReport{User: "@mia", Reason: "unfair"}).ID
		aboutBob := w.report(w.eve, social.NewReport{User: "@bob", Reason: "rude"}).ID
		assign := func(report, to string) (social.Action, error) {
			return w.act(w.ada, social.NewAction{Action: social.ActAssign, Report: report, Assignee: to})
		}
		w.wantText("2", len(mustGet(w.Staff(w.ctx, w.mia))))
		w.wantText("assigned a report about @bob to @mia "+w.mia.User, mustGet(assign(aboutBob, "@mia")).Summary, w.newest().Assignee)
		w.wantText("took on a report about @bob "+w.ada.User, mustGet(assign(aboutBob, "@ada")).Summary, w.newest().Assignee)
		w.fails(social.Invalid)(assign(aboutBob, "@eve"))
		w.fails(social.Invalid)(assign(aboutBob, "@nobody"))
		w.fails(social.Invalid)(assign(aboutMia, "@mia"))
		w.fails(social.Invalid)(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: aboutBob, Assignee: "@mia"}))
		mustGet(w.act(w.mia, social.NewAction{Action: social.ActUnassign, Report: aboutBob}))
		w.wantText("", w.newest().Assignee)
	})
}

func TestTheHistoryOfAnAccountHidesReportsFromIt(t *testing.T) {
	inWorld(t, func(w *world) {
		ids := w.reportPosts(w.mia, 3, "")
		mustGet(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: ids[0]}))
		mustGet(w.act(w.ada, social.NewAction{Action: social.ActWarn, Report: ids[1]}))
		mustGet(w.act(w.ada, social.NewAction{Action: social.ActWarn, User: "@bob"}))
		for who, want := range map[social.Identity]string{w.ada: "[warn dismiss role] 1 2", w.mia: "[warn role] 0 0"} {
			var acts []social.Act
			for pageReq := (social.PageRequest{Limit: 1}); ; {
				page := mustGet(w.LogOf(w.ctx, who, "@mia", pageReq))
				acts = append(acts, page.Items[0].Action)
				if pageReq.Cursor = page.Next; page.Next == "" {
					break
				}
			}
			count := func(state string) int {
				return len(mustGet(w.ReportsAbout(w.ctx, who, "@mia", state, firstPage)).Items)
			}
			w.wantText(want, acts, count(social.ReportOpen), count(social.ReportResolved))
		}
	})
}

func TestNotesAreForOtherModeratorsAndDeletedByTheirAuthorOrAnAdmin(t *testing.T) {
	inWorld(t, func(w *world) {
		add := func(who social.Identity, ref, text string) (social.ModerationNote, error) {
			tick()
			return w.AddNote(w.ctx, who, ref, social.NewModerationNote{Text: text, Key: text})
		}
		first, second := mustGet(add(w.mia, "@bob", "first")), mustGet(add(w.ada, "@bob", "second"))
		w.wantText(first.ID, mustGet(add(w.mia, "@bob", "first")).ID)
		notes := mustGet(w.Notes(w.ctx, w.mia, "@bob"))
		w.wantText("2 second ada", len(notes), notes[0].Text, notes[0].ModeratorName)
		w.fails(social.Invalid)(add(w.mia, "@bob", " "))
		w.fails(social.Forbidden)(w.RemoveNote(w.ctx, w.mia, "@bob", second.ID))
		mustGet(first, w.RemoveNote(w.ctx, w.ada, "@bob", first.ID))
		w.wantText("1", len(mustGet(w.Notes(w.ctx, w.mia, "@bob"))))

		aboutAda := mustGet(add(w.mia, "@ada", "often absent"))
		w.wantText("0", len(mustGet(w.Notes(w.ctx, w.ada, "@ada"))))
		w.fails(social.NotFound)(w.RemoveNote(w.ctx, w.ada, "@ada", aboutAda.ID))
		w.fails(social.Forbidden)(add(w.ada, "@ada", "not true"))
	})
}
