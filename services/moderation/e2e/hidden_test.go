package e2e_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// cacheControl returns the status and the Cache-Control header of the reply to a user's request for
// a file.
func cacheControl(w *simcluster.Simulation, name string, node int, url string) string {
	r, reply := httptest.NewRequest(http.MethodGet, url, nil), httptest.NewRecorder()
	if token := w.Tokens[name]; token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w.Nodes[node].Handler().ServeHTTP(reply, r)
	return fmt.Sprint(reply.Code, " ", reply.Header().Get("Cache-Control"))
}

func shows(w *simcluster.Simulation, name string, node int, n client.NewPost) (post, url string) {
	picture := testenv.Must(w.As(name, node).Upload(w.T.Context(), strings.NewReader(simcluster.OnePixelGIF), ""))
	n.Media = []string{picture.ID}
	post = testenv.Must(w.As(name, node).Post(w.T.Context(), n)).ID
	w.Settle()
	return post, picture.URL
}

func TestSharedCachesStoreOnlyPublicFilesForAnHour(t *testing.T) {
	simcluster.Scattered.WithCommunity(t, func(w *simcluster.Simulation) {
		const public, private = "200 public, max-age=3600", "200 private, max-age=3600"
		ctx, ada := w.T.Context(), w.As("ada", 0)
		for visibility, want := range map[social.Visibility]string{social.Public: public, social.Followers: private, social.Direct: private} {
			_, url := shows(w, "ada", 0, client.NewPost{Visibility: visibility})
			w.Equal(want, cacheControl(w, simcluster.Visitor, 0, url))
		}
		w.Equal(private, cacheControl(w, simcluster.Visitor, 0, testenv.Must(ada.Upload(ctx, strings.NewReader(simcluster.OnePixelGIF), "")).URL)) // its post may be direct
		w.Equal(public, cacheControl(w, simcluster.Visitor, 0, testenv.Must(ada.SetAvatar(ctx, client.Me, strings.NewReader(simcluster.OnePixelGIF))).Avatar))

		_, url := shows(w, "ada", 0, client.NewPost{})
		w.Moderate(0, social.NewAction{Action: social.ActSilence, User: "@ada"})
		w.Equal(private, cacheControl(w, simcluster.Visitor, 0, url))
	})
}

func TestFilesOfReportedPostAreKeptForModeratorsUntilReportCloses(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		const kept, gone = "200 no-store", "404 no-store"
		ctx, ada := w.T.Context(), w.As("ada", 0)
		deleted, first := shows(w, "ada", 0, simcluster.DirectPost("look", "@bob"))
		edited, second := shows(w, "ada", 0, client.NewPost{Text: "look"})
		var original, evidence bytes.Buffer
		w.Succeeds(ada.LoadMedia(ctx, first, &original))
		r := testenv.Must(w.As("bob", 1).Report(ctx, social.NewReport{Post: deleted, Reason: "obscene"}))
		other := testenv.Must(w.As("bob", 2).Report(ctx, social.NewReport{Post: edited, Reason: "obscene"}))
		w.Succeeds(ada.DeletePost(ctx, deleted))
		w.Succeeds(ada.EditPost(ctx, edited, client.PostPatch{Media: &[]string{}}))
		advanceClocks(w, 26*time.Hour) // unreferenced files are deleted by now

		for i := range 5 {
			for _, url := range []string{r.Media[0], other.Media[0]} {
				w.Equal(kept+" "+kept, cacheControl(w, "mia", i, url), cacheControl(w, simcluster.Operator, i, url))
				w.Equal(gone+" "+gone+" "+gone, cacheControl(w, simcluster.Visitor, i, url), cacheControl(w, "ada", i, url), cacheControl(w, "bob", i, url))
			}
		}
		w.Succeeds(w.As("mia", 3).LoadMedia(ctx, first, &evidence))
		w.Equal("true", bytes.Equal(original.Bytes(), evidence.Bytes()))

		w.Moderate(4, social.NewAction{Action: social.ActRemove, Report: r.ID})
		w.Equal(gone+" "+kept+" 1", cacheControl(w, "mia", 2, first), cacheControl(w, "mia", 2, second), len(waitingReports(w, 3)))
		w.Moderate(3, social.NewAction{Action: social.ActDismiss, Report: other.ID})
		advanceClocks(w, time.Hour)
		files := store.Range{Slot: schema.Post(deleted).Slot, Family: schema.FamilyFile, Limit: 10}
		w.Equal("1", testenv.Must(w.Nodes[0].Store().Count(ctx, files))) // for an appeal
		skipDays(w, social.AppealDays+1)
		w.Equal(gone+" 0", cacheControl(w, "mia", 0, second), testenv.Must(w.Nodes[0].Store().Count(ctx, files)))
	})
}

// advanceClocks moves the clocks of all nodes forward, and lets the work that is then due run.
func advanceClocks(w *simcluster.Simulation, d time.Duration) {
	w.Settle()
	w.SkipTime(d)
	w.PostText("bob", 0, "time passes") // idle nodes poll less often
	time.Sleep(time.Minute)
}

func TestModeratorsReadThePostsOfAnAccountThatTheyHid(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		post, url := shows(w, "ada", 0, client.NewPost{Text: "buy grapes"})
		whisper := testenv.Must(ada.Post(ctx, simcluster.DirectPost("psst", "@bob"))).ID
		w.Succeeds(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers}))
		w.Succeeds(ada.BlockUser(ctx, client.Me, "@mia"))
		for i, act := range []social.Act{social.ActSilence, social.ActSuspend} {
			w.Moderate(i, social.NewAction{Action: act, User: "@ada"})
			w.Settle()
			mia, bob := w.As("mia", i+2), w.As("bob", i+2)
			for _, page := range []social.Page[social.Post]{
				testenv.Must(mia.InspectPosts(ctx, "@ada", social.PageRequest{})), testenv.Must(w.As(simcluster.Operator, 4).InspectPosts(ctx, "@ada", social.PageRequest{})), testenv.Must(mia.UserPosts(ctx, "@ada", social.PageRequest{})),
			} {
				w.Equal("1 buy grapes", len(page.Items), page.Items[0].Text)
			}
			w.Succeeds(mia.GetPost(ctx, post))
			w.Succeeds(mia.LoadMedia(ctx, url, io.Discard))
			w.Refused(404, "")(mia.GetPost(ctx, whisper))
			w.Equal("[0 0 0 0]", finds(w, "mia", 4))
			w.Refused(404, "")(bob.GetPost(ctx, post))
			w.Refused(403, "role")(bob.InspectPosts(ctx, "@ada", social.PageRequest{}))
		}
		w.Refused(404, "")(w.As("bob", 1).UserPosts(ctx, "@ada", social.PageRequest{}))
		w.Refused(404, "")(w.As("bob", 1).LoadMedia(ctx, url, io.Discard))
	})
}

func TestCountsMatchLists(t *testing.T) {
	simcluster.WithCommunity(t, 5, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		w.Join("eve")
		ada, bob, eve := w.As("ada", 0), w.As("bob", 1), w.As("eve", 2)
		post := testenv.Must(ada.Post(ctx, client.NewPost{Text: "red?", Poll: &social.NewPoll{Options: []string{"yes", "no"}, EndsAt: time.Now().Add(time.Hour)}})).ID
		for choice, name := range []string{"bob", "eve"} {
			c := w.As(name, choice+1)
			w.Succeeds(c.Follow(ctx, client.Me, "@ada"))
			w.Succeeds(ada.Follow(ctx, client.Me, "@"+name))
			w.Succeeds(c.Like(ctx, post))
			w.Succeeds(c.Repost(ctx, post, ""))
			w.Succeeds(c.Vote(ctx, post, choice))
			w.Succeeds(c.Post(ctx, client.NewPost{Text: "an answer", ReplyTo: post}))
		}
		w.Succeeds(bob.Post(ctx, client.NewPost{Text: "not counted anyway", ReplyTo: post, Visibility: social.Followers}))
		w.Succeeds(bob.Befriend(ctx, client.Me, "@mia"))
		w.Succeeds(w.As("mia", 3).Befriend(ctx, client.Me, "@bob"))
		public := w.PublicConsumer()
		// Following, followers and friends of ada; friends of mia; likes, reposts and replies; votes;
		// suggestions for eve; follows in the public feed.
		counts := func(want string) {
			w.T.Helper()
			w.Settle()
			public.Read(4, 0)
			for i := range 5 {
				c := w.As(simcluster.Visitor, i)
				a, p := testenv.Must(c.Account(ctx, "@ada")), testenv.Must(c.GetPost(ctx, post))
				w.Equal(want, a.RelationCounts, testenv.Must(c.Account(ctx, "@mia")).Friends, *p.Counts, p.Poll.Options, len(testenv.Must(eve.Suggestions(ctx, client.Me, social.PageRequest{})).Items), public.Has("follow"))
				w.Equal(fmt.Sprint(a.Followers, p.Counts.Likes), len(testenv.Must(c.Followers(ctx, "@ada", social.PageRequest{})).Items), len(testenv.Must(c.Likes(ctx, post, social.PageRequest{})).Items))
			}
		}
		const all, without = "{2 2 2} 1 {2 2 2 0} [{yes 1} {no 1}] 1 4", "{1 1 1} 0 {1 1 1 0} [{yes 0} {no 1}] 0 2"
		counts(all)
		w.Moderate(0, social.NewAction{Action: social.ActSilence, User: "@bob"})
		counts("{2 2 2} 1 {2 2 1 0} [{yes 1} {no 1}] 0 4")
		w.Moderate(1, social.NewAction{Action: social.ActSuspend, User: "@bob"})
		counts(without)
		w.Moderate(2, social.NewAction{Action: social.ActRestore, User: "@bob"})
		counts(all)
		w.Moderate(3, social.NewAction{Action: social.ActSuspend, User: "@bob"})
		counts(without)
		w.Moderate(4, social.NewAction{Action: social.ActDelete, User: "@bob"})
		counts(without)
	})
}

func TestPublicFeedMentionsNothingThatWasNeverPublic(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		public := w.PublicConsumer()
		shown := w.PostText("ada", 0, "for all")
		public.Read(0, 0)

		removed := testenv.Must(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
		w.Moderate(1, social.NewAction{Action: social.ActRemove, Post: removed})
		w.Succeeds(ada.DeletePost(ctx, shown))
		w.Moderate(1, social.NewAction{Action: social.ActSilence, User: "@bob"})
		w.Succeeds(w.As(simcluster.Operator, 0).ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
		w.Settle()
		applicant := testenv.Must(w.As(simcluster.Visitor, 1).SignUp(ctx, client.SignUp{Username: "eve", Password: simcluster.Password})).ID
		w.Settle()
		public.Read(1, 0)
		silenced := w.PostText("bob", 2, "for my followers")
		w.Succeeds(w.As("mia", 0).Follow(ctx, client.Me, "@bob"))
		w.Succeeds(w.As("mia", 0).Post(ctx, client.NewPost{Text: "I heard it", ReplyTo: silenced}))
		w.Moderate(2, social.NewAction{Action: social.ActDelete, User: applicant})
		w.Settle()
		public.Read(2, 0)

		w.Equal("1 false false false", public.Has("post"), strings.Contains(public.Lines, removed), strings.Contains(public.Lines, applicant), strings.Contains(public.Lines, silenced))
	})
}

func TestPublicFeedNamesNoPrivatePostWhenItsRepostEnds(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob := w.T.Context(), w.As("ada", 0), w.As("bob", 0)
		public := w.PublicConsumer()
		post := func(n client.NewPost) string { return testenv.Must(ada.Post(ctx, n)).ID }
		open := post(client.NewPost{Text: "for all"})
		undone := post(client.NewPost{Text: "among us", LocalOnly: true})
		deleted := post(client.NewPost{Text: "among us too", LocalOnly: true})
		private := post(client.NewPost{Text: "for my followers", Visibility: social.Followers})
		w.Settle()
		for _, id := range []string{open, undone, deleted} {
			w.Succeeds(bob.Repost(ctx, id, ""))
		}
		w.Succeeds(ada.Repost(ctx, private, social.Followers))
		w.Settle()
		public.Read(0, 0)
		w.Equal("1", public.Has("repost"))

		secrets := []string{undone, deleted, private}
		for _, repost := range testenv.Must(bob.UserPosts(ctx, "@bob", social.PageRequest{})).Items {
			if repost.LocalOnly {
				secrets = append(secrets, repost.ID)
			}
		}
		w.Succeeds(bob.Unrepost(ctx, open))
		w.Succeeds(bob.Unrepost(ctx, undone))
		w.Succeeds(ada.Unrepost(ctx, private))
		w.Succeeds(ada.DeletePost(ctx, deleted))
		w.Settle()
		public.Read(1, 0)
		w.Equal("0 5", public.Has("repost"), len(secrets))
		for i, id := range secrets {
			if strings.Contains(public.Lines, id) {
				w.T.Errorf("the feed names post %d: %s", i, public.Lines)
			}
		}
	})
}

// skipDays also restarts the nodes, which begins their daily work.
func skipDays(w *simcluster.Simulation, days int) {
	w.SkipTime(time.Duration(days) * 24 * time.Hour)
	for i := range w.Nodes {
		w.Crash(i)
		w.Start(i)
		w.Converge()
	}
	time.Sleep(11 * time.Minute)
	for _, name := range []string{"mia", "ada", "bob"} { // their sessions may have expired
		if who, status := w.LogIn(0, name, simcluster.Password); status < 300 {
			w.Tokens[name] = who.Session.Token
		}
	}
	advanceClocks(w, time.Hour)
}
