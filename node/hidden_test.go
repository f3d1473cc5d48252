package node_test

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
)

// cacheControl returns the status and the Cache-Control header of the reply to a user's request for
// a file.
func (w *community) cacheControl(name string, node int, url string) string {
	r, reply := httptest.NewRequest(http.MethodGet, url, nil), httptest.NewRecorder()
	if token := w.Tokens[name]; token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w.Nodes[node].Handler().ServeHTTP(reply, r)
	return fmt.Sprint(reply.Code, " ", reply.Header().Get("Cache-Control"))
}

func (w *community) shows(name string, node int, n client.NewPost) (post, url string) {
	picture := mustValue(w.As(name, node).Upload(w.T.Context(), strings.NewReader(onePixelGIF), ""))
	n.Media = []string{picture.ID}
	post = mustValue(w.As(name, node).Post(w.T.Context(), n)).ID
	w.Settle()
	return post, picture.URL
}

func TestSharedCachesStoreOnlyPublicFilesForAnHour(t *testing.T) {
	scattered.withCommunity(t, func(w *community) {
		const public, private = "200 public, max-age=3600", "200 private, max-age=3600"
		ctx, ada := w.T.Context(), w.As("ada", 0)
		for visibility, want := range map[social.Visibility]string{social.Public: public, social.Followers: private, social.Direct: private} {
			_, url := w.shows("ada", 0, client.NewPost{Visibility: visibility})
			w.Equal(want, w.cacheControl(visitor, 0, url))
		}
		w.Equal(private, w.cacheControl(visitor, 0, mustValue(ada.Upload(ctx, strings.NewReader(onePixelGIF), "")).URL)) // its post may be direct
		w.Equal(public, w.cacheControl(visitor, 0, mustValue(ada.SetAvatar(ctx, client.Me, strings.NewReader(onePixelGIF))).Avatar))

		_, url := w.shows("ada", 0, client.NewPost{})
		w.moderate(0, social.NewAction{Action: social.ActSilence, User: "@ada"})
		w.Equal(private, w.cacheControl(visitor, 0, url))
	})
}

func TestFilesOfReportedPostAreKeptForModeratorsUntilReportCloses(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		const kept, gone = "200 no-store", "404 no-store"
		ctx, ada := w.T.Context(), w.As("ada", 0)
		deleted, first := w.shows("ada", 0, directPost("look", "@bob"))
		edited, second := w.shows("ada", 0, client.NewPost{Text: "look"})
		var original, evidence bytes.Buffer
		w.Succeeds(ada.LoadMedia(ctx, first, &original))
		r := mustValue(w.As("bob", 1).Report(ctx, social.NewReport{Post: deleted, Reason: "obscene"}))
		other := mustValue(w.As("bob", 2).Report(ctx, social.NewReport{Post: edited, Reason: "obscene"}))
		w.Succeeds(ada.DeletePost(ctx, deleted))
		w.Succeeds(ada.RevisePost(ctx, edited, client.PostPatch{Media: &[]string{}}))
		w.advanceClocks(26 * time.Hour) // unreferenced files are deleted by now

		for i := range 5 {
			for _, url := range []string{r.Media[0], other.Media[0]} {
				w.Equal(kept+" "+kept, w.cacheControl("mia", i, url), w.cacheControl(operator, i, url))
				w.Equal(gone+" "+gone+" "+gone, w.cacheControl(visitor, i, url), w.cacheControl("ada", i, url), w.cacheControl("bob", i, url))
			}
		}
		w.Succeeds(w.As("mia", 3).LoadMedia(ctx, first, &evidence))
		w.Equal("true", bytes.Equal(original.Bytes(), evidence.Bytes()))

		w.moderate(4, social.NewAction{Action: social.ActRemove, Report: r.ID})
		w.Equal(gone+" "+kept+" 1", w.cacheControl("mia", 2, first), w.cacheControl("mia", 2, second), len(w.waiting(3)))
		w.moderate(3, social.NewAction{Action: social.ActDismiss, Report: other.ID})
		w.advanceClocks(time.Hour)
		files := store.Range{Slot: schema.Post(deleted).Slot, Family: schema.FamilyFile, Limit: 10}
		w.Equal(gone+" 0", w.cacheControl("mia", 0, second), mustValue(w.Nodes[0].Store().Count(ctx, files)))
	})
}

// advanceClocks moves the clocks of all nodes forward, and lets the work that is then due run.
func (w *community) advanceClocks(d time.Duration) {
	w.Settle()
	for _, n := range w.Nodes {
		n.Ahead.Add(int64(d))
	}
	w.PostText("bob", 0, "time passes") // idle nodes poll less often
	time.Sleep(time.Minute)
}

func TestModeratorsReadThePostsOfAnAccountThatTheyHid(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		post, url := w.shows("ada", 0, client.NewPost{Text: "buy grapes"})
		whisper := mustValue(ada.Post(ctx, directPost("psst", "@bob"))).ID
		w.Succeeds(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers}))
		w.Succeeds(ada.BlockUser(ctx, client.Me, "@mia"))
		for i, act := range []social.Act{social.ActSilence, social.ActSuspend} {
			w.moderate(i, social.NewAction{Action: act, User: "@ada"})
			w.Settle()
			mia, bob := w.As("mia", i+2), w.As("bob", i+2)
			for _, page := range []social.Page[social.Post]{
				mustValue(mia.InspectPosts(ctx, "@ada", firstPage)), mustValue(w.As(operator, 4).InspectPosts(ctx, "@ada", firstPage)), mustValue(mia.UserPosts(ctx, "@ada", firstPage)),
			} {
				w.Equal("1 buy grapes", len(page.Items), page.Items[0].Text)
			}
			w.Succeeds(mia.GetPost(ctx, post))
			w.Succeeds(mia.LoadMedia(ctx, url, io.Discard))
			w.Refused(404, "")(mia.GetPost(ctx, whisper))
			w.Equal("[0 0 0 0]", w.finds("mia", 4))
			w.Refused(404, "")(bob.GetPost(ctx, post))
			w.Refused(403, "role")(bob.InspectPosts(ctx, "@ada", firstPage))
		}
		w.Refused(404, "")(w.As("bob", 1).UserPosts(ctx, "@ada", firstPage))
		w.Refused(404, "")(w.As("bob", 1).LoadMedia(ctx, url, io.Discard))
	})
}

func TestCountsMatchLists(t *testing.T) {
	withCommunity(t, 5, func(w *community) {
		ctx := w.T.Context()
		w.Join("eve")
		ada, bob, eve := w.As("ada", 0), w.As("bob", 1), w.As("eve", 2)
		post := mustValue(ada.Post(ctx, client.NewPost{Text: "red?", Poll: &social.NewPoll{Options: []string{"yes", "no"}, EndsAt: time.Now().Add(time.Hour)}})).ID
		for choice, name := range []string{"bob", "eve"} {
			c := w.As(name, choice+1)
			w.Succeeds(c.Follow(ctx, client.Me, "@ada"))
			w.Succeeds(ada.Follow(ctx, client.Me, "@"+name))
			w.Succeeds(c.Like(ctx, post))
			w.Succeeds(c.Repost(ctx, post))
			w.Succeeds(c.Vote(ctx, post, choice))
			w.Succeeds(c.Post(ctx, client.NewPost{Text: "an answer", ReplyTo: post}))
		}
		w.Succeeds(bob.Post(ctx, client.NewPost{Text: "not counted anyway", ReplyTo: post, Visibility: social.Followers}))
		w.Succeeds(bob.Befriend(ctx, client.Me, "@mia"))
		w.Succeeds(w.As("mia", 3).Befriend(ctx, client.Me, "@bob"))
		public := w.publicFollower()
		// Following, followers and friends of ada; friends of mia; likes, reposts and replies; votes;
		// suggestions for eve; follows in the public feed.
		counts := func(want string) {
			w.T.Helper()
			w.Settle()
			public.read(4, 0)
			for i := range 5 {
				c := w.As(visitor, i)
				a, p := mustValue(c.Account(ctx, "@ada")), mustValue(c.GetPost(ctx, post))
				w.Equal(want, a.RelationCounts, mustValue(c.Account(ctx, "@mia")).Friends, *p.Counts, p.Poll.Options, len(mustValue(eve.Suggestions(ctx, client.Me, firstPage)).Items), public.has("follow"))
				w.Equal(fmt.Sprint(a.Followers, p.Counts.Likes), len(mustValue(c.Followers(ctx, "@ada", firstPage)).Items), len(mustValue(c.Likes(ctx, post, firstPage)).Items))
			}
		}
		const all, without = "{2 2 2} 1 {2 2 2 0} [{yes 1} {no 1}] 1 4", "{1 1 1} 0 {1 1 1 0} [{yes 0} {no 1}] 0 2"
		counts(all)
		w.moderate(0, social.NewAction{Action: social.ActSilence, User: "@bob"})
		counts("{2 2 2} 1 {2 2 1 0} [{yes 1} {no 1}] 0 4")
		w.moderate(1, social.NewAction{Action: social.ActSuspend, User: "@bob"})
		counts(without)
		w.moderate(2, social.NewAction{Action: social.ActRestore, User: "@bob"})
		counts(all)
		w.moderate(3, social.NewAction{Action: social.ActSuspend, User: "@bob"})
		counts(without)
		w.moderate(4, social.NewAction{Action: social.ActDelete, User: "@bob"})
		counts(without)
	})
}

func TestPublicFeedMentionsNothingThatWasNeverPublic(t *testing.T) {
	sharded.withCommunity(t, func(w *community) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		public := w.publicFollower()
		shown := w.PostText("ada", 0, "for all")
		public.read(0, 0)

		removed := mustValue(ada.Post(ctx, client.NewPost{Text: "among us", Visibility: social.Followers})).ID
		w.moderate(1, social.NewAction{Action: social.ActRemove, Post: removed})
		w.Succeeds(ada.DeletePost(ctx, shown))
		w.moderate(1, social.NewAction{Action: social.ActSilence, User: "@bob"})
		w.Succeeds(w.As(operator, 0).ChangeSettings(ctx, social.SettingsPatch{SignUp: new(social.SignUpApproval)}))
		w.Settle()
		applicant := mustValue(w.As(visitor, 1).SignUp(ctx, client.SignUp{Username: "eve", Password: testPassword})).ID
		w.Settle()
		public.read(1, 0)
		silenced := w.PostText("bob", 2, "for my followers")
		w.Succeeds(w.As("mia", 0).Follow(ctx, client.Me, "@bob"))
		w.Succeeds(w.As("mia", 0).Post(ctx, client.NewPost{Text: "I heard it", ReplyTo: silenced}))
		w.moderate(2, social.NewAction{Action: social.ActDelete, User: applicant})
		w.Settle()
		public.read(2, 0)

		w.Equal("1 false false false", public.has("post"), strings.Contains(public.lines, removed), strings.Contains(public.lines, applicant), strings.Contains(public.lines, silenced))
	})
}
