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

func TestAReportKeepsWhatThePostSaidUntilItIsResolved(t *testing.T) {
	inWorld(t, func(w *world) {
		post := w.post(w.bob, "buy grapes")
		r := w.report(w.eve, social.NewReport{Post: post, Reason: "spam"})
		sure(w.Posts.Revise(w.ctx, w.bob, post, social.PostPatch{Text: new("harmless")}))
		w.shows("bob buy grapes "+w.eve.User, w.newest().Username, w.newest().Text, w.newest().Reporter)

		sure(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: r.ID}))
		page, _, _ := w.Reports(w.ctx, w.mia, social.ReportResolved, firstPage)
		w.shows("[] dismiss", w.queue(w.mia, social.ReportOpen), page.Items[0].Outcome.Action, page.Items[0].Text)
	})
}

func TestSomebodyHasOneOpenReportOnTheSameThing(t *testing.T) {
	inWorld(t, func(w *world) {
		first := w.report(w.eve, social.NewReport{User: "@bob", Reason: "rude"})
		w.report(w.eve, social.NewReport{User: "@bob", Reason: "again"})
		w.report(w.mia, social.NewReport{User: "@bob", Reason: "I agree"})
		w.shows("[I agree rude]", w.queue(w.ada, social.ReportOpen))

		sure(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: first.ID}))
		w.report(w.eve, social.NewReport{User: "@bob", Reason: "still"})
		w.shows("[still I agree]", w.queue(w.ada, social.ReportOpen))
	})
}

func TestAReportNeedsAReasonAndSomethingThatTheReporterSees(t *testing.T) {
	inWorld(t, func(w *world) {
		whisper := sure(w.Posts.Create(w.ctx, w.bob, social.NewPost{Text: "psst, @ada", Visibility: social.Direct})).ID
		w.fails(social.Invalid)(w.Report(w.ctx, w.eve, social.NewReport{User: "@bob", Reason: " "}))
		w.fails(social.Invalid)(w.Report(w.ctx, w.eve, social.NewReport{Reason: "spam"}))
		w.fails(social.NotFound)(w.Report(w.ctx, w.eve, social.NewReport{User: "@nobody", Reason: "spam"}))
		w.fails(social.NotFound)(w.Report(w.ctx, w.eve, social.NewReport{Post: whisper, Reason: "spam"}))
		w.shows("psst, @ada", w.report(w.ada, social.NewReport{Post: whisper, Reason: "spam"}).Text)
	})
}

func TestNobodyFindsATraceOfReportsAboutThemselves(t *testing.T) {
	inWorld(t, func(w *world) {
		dismissed := w.report(w.bob, social.NewReport{User: "@mia", Reason: "unfair"})
		w.report(w.bob, social.NewReport{User: "@eve", Reason: "loud"})
		upheld := w.report(w.eve, social.NewReport{Post: w.post(w.mia, "go away"), Reason: "rude"})
		w.report(w.eve, social.NewReport{User: "@ada", Reason: "absent"})
		w.shows("[absent loud]", w.queue(w.mia, social.ReportOpen))
		w.shows("[rude loud unfair]", w.queue(w.ada, social.ReportOpen))
		w.shows("[absent rude loud unfair]", w.queue(operator, social.ReportOpen))
		w.fails(social.NotFound)(w.act(w.mia, social.NewAction{Action: social.ActDismiss, Report: dismissed.ID}))

		sure(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: dismissed.ID}))
		sure(w.act(w.ada, social.NewAction{Action: social.ActWarn, Report: upheld.ID}))
		w.shows("[] [rude unfair]", w.queue(w.mia, social.ReportResolved), w.queue(w.ada, social.ReportResolved))
		hers, all := w.log(w.mia), w.log(w.ada)
		w.shows("warn  role", hers[0].Action, hers[0].Report, hers[1].Action)
		w.shows(upheld.ID+" dismiss", all[0].Report, all[1].Action)
	})
}

// copier is a moderation.Media that names a copy after its original.
type copier struct{ moderation.Media }

func (copier) Preserve(_ context.Context, id, _ string) (string, error) { return "copy of " + id, nil }

func TestOnlyOtherModeratorsGetTheEvidenceOfAnOpenReport(t *testing.T) {
	inWorld(t, func(w *world) {
		w.Media = copier{}
		slot, _ := social.SlotOf(w.mia.User)
		file := social.NewID(slot, time.Now())
		sure(w.rows.Write(w.ctx, store.Write{Mutations: []store.Mutation{{
			Key: schema.File(file), Op: store.Put, Fields: schema.EncodeMedium(schema.Medium{Owner: w.mia.User, Media: social.Media{Type: "image/png"}}),
		}}}))
		post := sure(w.Posts.Create(w.ctx, w.mia, social.NewPost{Media: []string{file}})).ID
		r := w.report(w.bob, social.NewReport{Post: post, Reason: "obscene"})

		w.shows("copy of "+file, sure(w.File(w.ctx, w.ada, file)))
		w.shows(file, sure(w.File(w.ctx, w.mia, file)))
		w.fails(social.Forbidden)(w.File(w.ctx, w.bob, file))
		sure(w.act(w.ada, social.NewAction{Action: social.ActDismiss, Report: r.ID}))
		w.shows(file, sure(w.File(w.ctx, w.ada, file)))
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
					sure(post, w.Posts.Delete(w.ctx, w.bob, post))
					w.fails(social.NotFound)(w.act(w.mia, social.NewAction{Action: social.ActMarkSensitive, Report: r.ID}))
				}
				remove := social.NewAction{Action: social.ActRemove, Post: post}
				if byReport {
					remove = social.NewAction{Action: social.ActRemove, Report: r.ID}
				}
				w.shows(post+" []", sure(w.act(w.mia, remove)).Post, w.queue(w.mia, social.ReportOpen))
				w.fails(social.NotFound)(w.Posts.Get(w.ctx, w.bob, post))
				w.fails(social.NotFound)(w.act(w.mia, remove))
			}
		}
	})
}

func TestAnOwnerAppealsEachActionOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		a := sure(w.act(w.mia, social.NewAction{Action: social.ActSilence, User: "@bob"}))
		w.fails(social.NotFound)(w.Appeal(w.ctx, w.eve, a.ID, "it was not him"))
		w.fails(social.Invalid)(w.Appeal(w.ctx, w.bob, a.ID, " "))
		appeal := sure(w.Appeal(w.ctx, w.bob, a.ID, "sorry"))
		w.shows("appeal sorry "+a.ID, w.newest().Kind, w.newest().Comment, w.newest().Against)

		sure(w.act(w.mia, social.NewAction{Action: social.ActRestore, Report: appeal.ID}))
		w.shows("[]", sure(w.User(w.ctx, w.mia, "@bob")).Standing, w.queue(w.mia, social.ReportOpen))
		w.fails(social.Conflict)(w.Appeal(w.ctx, w.bob, a.ID, "and another thing"))
	})
}
