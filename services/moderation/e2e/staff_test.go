package e2e_test

import (
	"fmt"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestStaffHearOfEverythingThatWaits(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, mia := w.T.Context(), w.As("mia", 0)
		setEmail(w, "mia", "mia@example.org")
		w.Succeeds(mia.AddFilter(ctx, social.NewFilter{Phrase: "dubious", Action: social.FilterHold}))
		for _, name := range []string{"mia", "bob"} {
			w.Succeeds(w.As(name, 0).CreateWebhook(ctx, client.NewWebhook{URL: "https://bot.example/" + name, Events: []string{social.ReportCreated, social.ActionCreated}}))
		}
		report(w, "bob", social.NewReport{User: "@ada"})
		onlyMail(w, "mia@example.org", "Reports: 1")
		warning := w.Moderate(1, social.NewAction{Action: social.ActWarn, User: "@ada"})
		w.Succeeds(w.As("ada", 2).Appeal(ctx, client.Appeal{Action: warning.ID, Text: "unfair"}))
		onlyMail(w, "mia@example.org", "Appeals: 1")
		_, _ = w.As("ada", 3).Post(ctx, client.NewPost{Text: "dubious"}) // it is held
		onlyMail(w, "mia@example.org", "Held posts: 1")

		for i := range 10 {
			report(w, "bob", social.NewReport{Post: testenv.Must(w.As("ada", 0).Post(ctx, client.NewPost{Text: fmt.Sprint("spam ", i)})).ID})
		}
		w.Equal("0", len(w.Mailed()))
		w.SkipTime(15 * time.Minute)
		onlyMail(w, "mia@example.org", "Reports: 11")
		w.SkipTime(15 * time.Minute)
		w.Equal("0 14 0", len(w.Mailed()), len(w.Hooks.Of("https://bot.example/mia")), len(w.Hooks.Of("https://bot.example/bob")))
		phone, _ := w.LogIn(0, "mia", simcluster.Password)
		w.Equal("3", len(w.AppSees(0, phone, "/api/v1/notifications?types[]=admin.report")))
	})
}

func TestSignUpsNeedApprovalAfterAWeekWithoutModerators(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		setEmail(w, "mia", "mia@example.org")
		configure(w, social.SettingsPatch{ApprovalWhenUnattended: new(true)})
		advanceClocks(w, 4*24*time.Hour)
		waitingReports(w, 0) // as mia
		time.Sleep(2 * time.Minute)
		for i, want := range []string{"", "pending"} {
			advanceClocks(w, 4*24*time.Hour)
			time.Sleep(10 * time.Minute)
			if want != "" {
				onlyMail(w, "mia@example.org", "for a week")
			}
			w.Equal(want, testenv.Must(signUp(w, 0, fmt.Sprint("eve", i), "")))
		}
	})
}
