package e2e_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func report(w *simcluster.Simulation, name string, n social.NewReport) social.Report {
	w.T.Helper()
	n.Reason = "abuse"
	r, err := w.As(name, 0).Report(w.T.Context(), n)
	w.Succeeds(err)
	return r
}

// grantAppeal lets ada appeal an action, and returns the appeal as moderators saw it.
func grantAppeal(w *simcluster.Simulation, a social.Action) social.Report {
	w.T.Helper()
	w.Succeeds(w.As("ada", 1).Appeal(w.T.Context(), client.Appeal{Action: a.ID, Text: "it was art"}))
	w.Settle()
	appeal := waitingReports(w, 2)[0]
	for _, url := range appeal.Media {
		w.Equal("200 no-store", cacheControl(w, "mia", 0, url))
	}
	w.Moderate(0, social.NewAction{Action: social.ActRestore, Report: appeal.ID})
	w.Settle()
	return appeal
}

func TestEvidenceOutlivesABlockAndItsAccountForALimitedTime(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		id := testenv.Must(ada.UpdateUser(ctx, client.Me, client.UserPatch{Bio: new("a slur")})).ID
		threat, url := shows(w, "ada", 0, simcluster.DirectPost("a threat", "@bob"))
		unattached := testenv.Must(ada.Upload(ctx, strings.NewReader(simcluster.OnePixelGIF), "")).ID
		w.Succeeds(w.As("bob", 1).BlockUser(ctx, client.Me, "@ada"))
		w.Succeeds(ada.BlockUser(ctx, client.Me, "@bob"))
		w.Settle()
		w.Refused(404, "")(w.As("mia", 0).Report(ctx, social.NewReport{Post: threat, Reason: "not mine"}))
		w.Equal("", report(w, "bob", social.NewReport{Post: threat}).Text)
		report(w, "bob", social.NewReport{User: id})
		w.Succeeds(ada.DeleteUser(ctx, client.Me, simcluster.Password))
		w.Settle()
		w.Refused(404, "")(w.As("mia", 0).LoadMedia(ctx, social.MediaURL(unattached, false), io.Discard))

		advanceClocks(w, 50*time.Hour)
		open := waitingReports(w, 3)
		w.Equal("ada\na slur a threat 200 no-store", open[0].Text, open[1].Text, cacheControl(w, "mia", 4, url))
		w.Equal("ada", w.Moderate(0, social.NewAction{Action: social.ActSuspend, Report: open[0].ID}).Username)
		w.Settle()
		w.Equal("0 404 no-store", len(waitingReports(w, 3)), cacheControl(w, "mia", 4, url))

		forgotten := report(w, "mia", social.NewReport{User: "@bob"})
		skipDays(w, social.EvidenceDays+1)
		resolved := testenv.Must(w.As("mia", 0).Reports(ctx, social.ReportResolved, social.PageRequest{})).Items
		w.Equal("1 "+forgotten.ID+" dismiss", len(resolved), resolved[0].ID, resolved[0].Outcome.Action, resolved[0].Text)
	})
}

func TestWhateverIsPublishedCanBeReportedRemovedAndRestoredOnAppeal(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, page := w.T.Context(), w.As("ada", 0), social.PageRequest{}
		w.Succeeds(w.As("bob", 0).Follow(ctx, client.Me, "@ada"))
		post, _ := shows(w, "ada", 0, client.NewPost{Text: "rude #art"})
		message := testenv.Must(ada.Publish(ctx, client.NewMessage{Channel: "lobby", Message: "rude"}))
		channel := testenv.Must(ada.CreateChannel(ctx, client.NewChannel{Title: "rude"}))
		w.Succeeds(ada.AddChannelMember(ctx, channel.Name, "@bob"))
		private := testenv.Must(ada.Publish(ctx, client.NewMessage{Channel: channel.Name, Message: "among us"}))
		w.Succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Bio: new("rude")}))
		w.Succeeds(ada.SetAvatar(ctx, client.Me, strings.NewReader(simcluster.OnePixelGIF)))
		w.Settle()
		for _, hidden := range []social.Item{{Channel: channel.Name}, {Message: private.ID}} {
			w.Refused(404, "")(w.As("mia", 0).Report(ctx, social.NewReport{Item: hidden, Reason: "nosy"}))
		}
		for _, c := range []struct {
			social.NewReport
			read func(*client.Client) (any, error)
		}{
			{social.NewReport{Post: post}, func(c *client.Client) (any, error) { return c.Home(ctx, page) }},
			{social.NewReport{Item: social.Item{Message: message.ID}}, func(c *client.Client) (any, error) { return c.Channel(ctx, "lobby", page) }},
			{social.NewReport{Item: social.Item{Channel: channel.Name}}, func(c *client.Client) (any, error) { return c.Channels(ctx) }},
			{
				social.NewReport{User: "@ada", Item: social.Item{Profile: true}},
				func(c *client.Client) (any, error) { return c.Account(ctx, "@ada") },
			},
		} {
			isShown := func(want bool) {
				w.Settle()
				for i := range w.Nodes {
					if got := fmt.Sprint(testenv.Must(c.read(w.As("bob", i)))); strings.Contains(got, "rude") != want {
						w.T.Errorf("%+v: node %d has %s", c.NewReport, i, got)
					}
				}
			}
			removal := w.Moderate(0, social.NewAction{Action: social.ActRemove, Report: report(w, "bob", c.NewReport).ID, Item: social.Item{Profile: c.Profile}})
			isShown(false)
			w.Equal("true", strings.Contains(grantAppeal(w, removal).Text, "rude"))
			isShown(true)
		}
		advanceClocks(w, 50*time.Hour)
		avatar := testenv.Must(ada.Account(ctx, client.Me)).Avatar
		for _, url := range []string{testenv.Must(ada.GetPost(ctx, post)).Media[0].URL, avatar} {
			w.Succeeds(w.As("bob", 2).LoadMedia(ctx, url, io.Discard))
		}

		w.Succeeds(w.As("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "pills", Action: "block"}))
		w.Succeeds(w.As("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "spam.example", Action: "block"}))
		w.Succeeds(w.Operator().ChangeSettings(ctx, social.SettingsPatch{NewcomerDays: new(7)}))
		w.Settle()
		w.Refused(422, "title")(ada.CreateChannel(ctx, client.NewChannel{Title: "cheap pills"}))
		w.Refused(422, "channel")(ada.Publish(ctx, client.NewMessage{Channel: "cheap-pills", Message: "hello"}))
		w.Refused(422, "channel")(ada.Publish(ctx, client.NewMessage{Channel: "spam.example", Message: "hello"}))
		w.Succeeds(ada.Publish(ctx, client.NewMessage{Channel: "news.org", Message: "a name is not a link"}))
		w.Refused(422, "link")(ada.Publish(ctx, client.NewMessage{Channel: "lobby", Message: "https://shop.example"}))
	})
}

func TestAPurgedPictureLeavesEveryNodeAndCannotReturn(t *testing.T) {
	t.Parallel()
	backups := simcluster.NewBackupDir(t)
	simcluster.SimulateBackedUp(t, 5, simcluster.LAN, backups.Of, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Join("ada", "bob")
		post, _ := shows(w, "ada", 0, client.NewPost{})
		_, copied := shows(w, "bob", 1, client.NewPost{})
		time.Sleep(simcluster.BackupEvery + time.Minute)
		w.Succeeds(w.Operator().Moderate(ctx, social.NewAction{Action: social.ActRemove, Post: post, Reason: "illegal"}))
		w.Succeeds(w.As("ada", 0).DeleteUser(ctx, client.Me, simcluster.Password))
		holders := func() []int {
			return slices.DeleteFunc([]int{4, 3, 2, 1, 0}, func(i int) bool { return w.BlockCount(i) == 0 })
		}
		down := holders()[0]
		w.Crash(down)
		w.Settle()

		purge := social.NewAction{Action: social.ActPurge, Post: post, Reason: "illegal"}
		purge.Confirm = testenv.Must(w.Operator().PlanPurge(ctx, purge)).Confirm
		a := testenv.Must(w.Operator().Moderate(ctx, purge))
		w.Equal("true", len(a.Purged.Backups) > 0, a.Purged.Warning)
		time.Sleep(30 * time.Second)
		w.Equal(fmt.Sprint([]int{down}), holders())
		w.Start(down)
		time.Sleep(30 * time.Second)
		for i := range w.Nodes {
			w.Refused(404, "")(w.As("bob", i).LoadMedia(ctx, copied, io.Discard))
			w.Refused(422, "not allowed")(w.As("bob", i).Upload(ctx, strings.NewReader(simcluster.OnePixelGIF), ""))
			w.Refused(422, "not allowed")(w.As("bob", i).SetAvatar(ctx, client.Me, strings.NewReader(simcluster.OnePixelGIF)))
		}
		time.Sleep(simcluster.BackupEvery + time.Minute)
		again := testenv.Must(w.Operator().Moderate(ctx, social.NewAction{Action: social.ActPurge, Post: post, Reason: "illegal"}))
		w.Equal(fmt.Sprint(a.Purged.Backups, " true"), again.Purged.Backups, len(backups.Backups()) > len(a.Purged.Backups))
		w.Equal("[]", holders())
	})
}
