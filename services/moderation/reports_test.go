package moderation_test

import (
	"context"
	"testing"
	"time"

	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

func TestReportKeepsCopyOfPostUntilResolved(t *testing.T) {
	inWorld(t, func(w *world) {
		post := w.post(w.bob, "buy grapes")
		r := w.report(w.eve, social.NewReport{Post: post, Reason: "spam"})
		mustGet(w.Posts.Revise(w.ctx, w.bob, post, social.PostPatch{Text: new("harmless")}))
		w.wantText("bob buy grapes "+w.eve.User, w.newest().Username, w.newest().Text, w.newest().Reporter)

		mustGet(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: r.ID}))
		page, _, _ := w.Reports(w.ctx, w.mia, social.ReportResolved, firstPage)
		w.wantText("[] dismiss", w.queue(w.mia, social.ReportOpen), page.Items[0].Outcome.Action, page.Items[0].Text)
	})
}

func TestUserHasOneOpenReportPerTarget(t *testing.T) {
	inWorld(t, func(w *world) {
		first := w.report(w.eve, social.NewReport{User: "@bob", Reason: "rude"})
		w.report(w.eve, social.NewReport{User: "@bob", Reason: "again"})
		w.report(w.mia, social.NewReport{User: "@bob", Reason: "I agree"})
		w.wantText("[I agree rude]", w.queue(w.ada, social.ReportOpen))

		mustGet(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: first.ID}))
		w.report(w.eve, social.NewReport{User: "@bob", Reason: "still"})
		w.wantText("[still I agree]", w.queue(w.ada, social.ReportOpen))
	})
}

func TestReportNeedsReasonAndVisibleTarget(t *testing.T) {
	inWorld(t, func(w *world) {
		whisper := mustGet(w.Posts.Create(w.ctx, w.bob, social.NewPost{Text: "psst, @ada", Visibility: social.Direct})).ID
		w.fails(social.Invalid)(w.Report(w.ctx, w.eve, social.NewReport{User: "@bob", Reason: " "}))
		w.fails(social.Invalid)(w.Report(w.ctx, w.eve, social.NewReport{Reason: "spam"}))
		w.fails(social.NotFound)(w.Report(w.ctx, w.eve, social.NewReport{User: "@nobody", Reason: "spam"}))
		w.fails(social.NotFound)(w.Report(w.ctx, w.eve, social.NewReport{Post: whisper, Reason: "spam"}))
		w.wantText("psst, @ada", w.report(w.ada, social.NewReport{Post: whisper, Reason: "spam"}).Text)
	})
}

func TestReportsAreHiddenFromTheirSubject(t *testing.T) {
	inWorld(t, func(w *world) {
		dismissed := w.report(w.bob, social.NewReport{User: "@mia", Reason: "unfair"})
		w.report(w.bob, social.NewReport{User: "@eve", Reason: "loud"})
		upheld := w.report(w.eve, social.NewReport{Post: w.post(w.mia, "go away"), Reason: "rude"})
		w.report(w.eve, social.NewReport{User: "@ada", Reason: "absent"})
		w.wantText("[absent loud]", w.queue(w.mia, social.ReportOpen))
		w.wantText("[rude loud unfair]", w.queue(w.ada, social.ReportOpen))
		w.wantText("[absent rude loud unfair]", w.queue(operator, social.ReportOpen))
		w.fails(social.NotFound)(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: dismissed.ID}))

		mustGet(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: dismissed.ID}))
		mustGet(w.act(w.ada, social.NewAction{Action: social.ActWarn, Report: upheld.ID}))
		w.wantText("[] [rude unfair]", w.queue(w.mia, social.ReportResolved), w.queue(w.ada, social.ReportResolved))
		hers, all := w.log(w.mia), w.log(w.ada)
		w.wantText("warn  role", hers[0].Action, hers[0].Report, hers[1].Action)
		w.wantText(upheld.ID+" dismiss", all[0].Report, all[1].Action)
	})
}

// copier is a moderation.Media that names a copy after its original.
type copier struct{ moderation.Media }

func (copier) Preserve(_ context.Context, _ string, m social.Media, _ string) (string, error) {
	return copyOf(m.ID), nil
}

func copyOf(id string) string {
	slot, _ := social.SlotOf(id)
	return social.DerivedID(slot, social.TimeOf(id), id)
}

func TestOnlyOtherModeratorsGetTheEvidenceOfAnOpenReport(t *testing.T) {
	inWorld(t, func(w *world) {
		w.Media = copier{w.Media}
		slot, _ := social.SlotOf(w.mia.User)
		file := social.NewID(slot, time.Now())
		mustGet(w.rows.Write(w.ctx, store.Write{Mutations: []store.Mutation{{
			Key: schema.File(file), Op: store.Put, Fields: schema.EncodeMedium(schema.Medium{Owner: w.mia.User, Media: social.Media{Type: "image/png"}}),
		}}}))
		post := mustGet(w.Posts.Create(w.ctx, w.mia, social.NewPost{Media: []string{file}})).ID
		r := w.report(w.bob, social.NewReport{Post: post, Reason: "obscene"})

		w.wantText(copyOf(file), mustGet(w.File(w.ctx, w.ada, file)))
		w.wantText(file, mustGet(w.File(w.ctx, w.mia, file)))
		w.fails(social.Forbidden)(w.File(w.ctx, w.bob, file))
		mustGet(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: r.ID}))
		w.wantText(file, mustGet(w.File(w.ctx, w.ada, file)))
	})
}

func TestRemoveClosesAllReportsOnAPostEvenIfItsAuthorDeletedIt(t *testing.T) {
	inWorld(t, func(w *world) {
		for _, deleted := range []bool{false, true} {
			for _, byReport := range []bool{false, true} {
				post := w.post(w.bob, "buy grapes")
				r := w.report(w.eve, social.NewReport{Post: post, Reason: "spam"})
				w.report(w.ada, social.NewReport{Post: post, Reason: "an ad"})
				if deleted {
					mustGet(post, w.Posts.Delete(w.ctx, w.bob, post))
					w.fails(social.NotFound)(w.act(w.mia, social.NewAction{Action: social.ActMarkSensitive, Report: r.ID}))
				}
				remove := social.NewAction{Action: social.ActRemove, Post: post}
				if byReport {
					remove = social.NewAction{Action: social.ActRemove, Report: r.ID}
				}
				w.wantText(post+" []", mustGet(w.act(w.mia, remove)).Post, w.queue(w.mia, social.ReportOpen))
				w.fails(social.NotFound)(w.Posts.Get(w.ctx, w.bob, post))
				w.fails(social.NotFound)(w.act(w.mia, remove))
			}
		}
	})
}

func TestAnOwnerAppealsEachActionOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		a := mustGet(w.act(w.mia, social.NewAction{Action: social.ActSilence, User: "@bob"}))
		w.fails(social.NotFound)(w.Appeal(w.ctx, w.eve, a.ID, "it was not him"))
		w.fails(social.Invalid)(w.Appeal(w.ctx, w.bob, a.ID, " "))
		appeal := mustGet(w.Appeal(w.ctx, w.bob, a.ID, "sorry"))
		w.wantText("appeal sorry "+a.ID, w.newest().Kind, w.newest().Comment, w.newest().Against)

		mustGet(w.act(w.mia, social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
		w.wantText("[]", mustGet(w.User(w.ctx, w.mia, "@bob")).Standing, w.queue(w.mia, social.ReportOpen))
		w.fails(social.Conflict)(w.Appeal(w.ctx, w.bob, a.ID, "and another thing"))
	})
}
