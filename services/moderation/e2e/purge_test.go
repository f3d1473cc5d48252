package e2e_test

import (
	"bytes"
	"context"
	"crypto/ecdh"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// noise returns a picture that no other seed gives.
func noise(seed byte, size int) io.Reader {
	picture := image.NewGray(image.Rect(0, 0, size, size))
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(picture.Pix)
	var file bytes.Buffer
	_ = png.Encode(&file, picture)
	return &file
}

func postPicture(w *simcluster.Simulation, name string, file io.Reader) (post, url string) {
	picture := testenv.Must(w.As(name, 0).Upload(w.T.Context(), file, ""))
	post = testenv.Must(w.As(name, 0).Post(w.T.Context(), client.NewPost{Media: []string{picture.ID}})).ID
	w.Settle()
	return post, picture.URL
}

func replacePicture(w *simcluster.Simulation, name, post string, file io.Reader) {
	picture := testenv.Must(w.As(name, 0).Upload(w.T.Context(), file, ""))
	author := &simcluster.Account{}
	author.Session.Token = w.Tokens[name]
	w.Expect(200, 0, author, "PATCH", "/v1/posts/"+post, map[string][]string{"media": {picture.ID}}, nil)
	w.Settle()
}

func blocksOnAllDisks(w *simcluster.Simulation) (n int) {
	time.Sleep(time.Minute)
	for i := range w.Nodes {
		n += w.BlockCount(i)
	}
	return n
}

func TestPurgingAReportDestroysWhatWasReportedAndNotWhatItsAuthorPutsThereLater(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		_, innocent := postPicture(w, "bob", noise(1, 16))
		before := blocksOnAllDisks(w)
		post, _ := postPicture(w, "ada", noise(2, 1200))
		r := report(w, "bob", social.NewReport{Post: post})
		replacePicture(w, "ada", post, noise(1, 16))

		w.Moderate(0, social.NewAction{Action: social.ActPurge, Report: r.ID})
		w.Equal(fmt.Sprint(before), blocksOnAllDisks(w))
		w.Succeeds(w.As("bob", 1).LoadMedia(ctx, innocent, io.Discard))
		w.Succeeds(w.As("bob", 1).Upload(ctx, noise(1, 16), ""))
		w.Refused(422, "not allowed")(w.As("bob", 1).Upload(ctx, noise(2, 1200), ""))
	})
}

func TestAPurgeThatReachesOthersNeedsTheirUsesConfirmed(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, mia := w.T.Context(), w.As("mia", 0)
		post, url := postPicture(w, "ada", noise(1, 1200))
		his, copied := postPicture(w, "bob", noise(1, 1200))
		purge := social.NewAction{Action: social.ActPurge, Post: post, Reason: "illegal"}
		w.Refused(403, "")(w.As("bob", 0).PlanPurge(ctx, purge))
		plan := testenv.Must(mia.PlanPurge(ctx, purge))
		w.Equal("["+url+"] 1 bob "+his, plan.Media, plan.OtherFiles, plan.Others[0].Username, plan.Others[0].Post)
		w.Refused(409, "@bob")(mia.Moderate(ctx, purge))

		w.Succeeds(mia.SetAvatar(ctx, client.Me, noise(1, 1200))) // it is stored in another size
		w.Settle()
		purge.Confirm = plan.Confirm
		w.Refused(409, "@mia")(mia.Moderate(ctx, purge))
		w.Succeeds(w.As("bob", 1).LoadMedia(ctx, copied, io.Discard))

		purge.Confirm = testenv.Must(mia.PlanPurge(ctx, purge)).Confirm
		w.Succeeds(mia.Moderate(ctx, purge))
		w.Equal("0", blocksOnAllDisks(w))
	})
}

func TestAPurgeFailsIfThePostHasOtherFilesThanInItsPlan(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, mia := w.T.Context(), w.As("mia", 0)
		post, _ := postPicture(w, "ada", noise(1, 16))
		purge := social.NewAction{Action: social.ActPurge, Post: post, Reason: "illegal"}
		purge.Confirm = testenv.Must(mia.PlanPurge(ctx, purge)).Confirm
		replacePicture(w, "ada", post, noise(2, 16))
		w.Refused(409, "changed since you looked")(mia.Moderate(ctx, purge))
	})
}

func TestAnActionKeepsTheEvidenceOfEveryReportThatItResolves(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		ad, threat := w.PostText("ada", 0, "an ad"), w.PostText("ada", 0, "a threat")
		picture, url := postPicture(w, "ada", noise(1, 16))
		first := report(w, "bob", social.NewReport{Post: ad})
		ofPicture := report(w, "bob", social.NewReport{Post: picture})
		report(w, "bob", social.NewReport{Post: threat})
		w.Succeeds(ada.DeletePost(ctx, picture), ada.DeletePost(ctx, threat))
		a := w.Moderate(0, social.NewAction{Action: social.ActSilence, Report: first.ID})
		advanceClocks(w, 50*time.Hour)

		w.Succeeds(ada.Appeal(ctx, client.Appeal{Action: a.ID, Text: "it was only an ad"}))
		appeal := waitingReports(w, 2)[0]
		w.Equal("true true", strings.Contains(appeal.Text, "an ad"), strings.Contains(appeal.Text, "a threat"))
		w.Equal("["+url+"] 200 no-store", appeal.Media, cacheControl(w, "mia", 3, url))
		purge := social.NewAction{Action: social.ActPurge, Report: ofPicture.ID}
		shown := testenv.Must(w.As("mia", 0).PlanPurge(ctx, purge)).Media
		w.Equal("1 200 no-store", len(shown), cacheControl(w, "mia", 3, shown[0]))
		w.Equal("404 no-store", cacheControl(w, "ada", 3, shown[0]))
		w.Moderate(0, purge)
		w.Equal("0", blocksOnAllDisks(w))
	})
}

func TestAGrantedAppealShowsAPostAsItWas(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada, bob, page := w.T.Context(), w.As("ada", 0), w.As("bob", 1), social.PageRequest{}
		poll := &social.NewPoll{Options: []string{"yes", "no"}, EndsAt: time.Now().AddDate(0, 0, 20)}
		post := testenv.Must(ada.Post(ctx, client.NewPost{Text: "rude?", Poll: poll})).ID
		w.Succeeds(ada.EditPost(ctx, post, client.PostPatch{Text: "rude, #art?"}))
		w.Succeeds(bob.Post(ctx, client.NewPost{Text: "a reply", ReplyTo: post}))
		w.Succeeds(bob.Like(ctx, post), bob.Repost(ctx, post, ""), bob.Bookmark(ctx, post), bob.Vote(ctx, post, 1))
		w.Succeeds(ada.Pin(ctx, post), ada.SetReplyPolicy(ctx, post, social.ReplyFollowers))
		w.Moderate(0, social.NewAction{Action: social.ActMarkSensitive, Post: post})
		shown := func() string {
			w.Settle()
			return string(testenv.Must(json.Marshal([]any{
				testenv.Must(bob.Thread(ctx, post, page)), testenv.Must(bob.PostHistory(ctx, post, page)),
				testenv.Must(bob.Likes(ctx, post, page)), testenv.Must(bob.Bookmarks(ctx, page, client.SavedOptions{})),
				testenv.Must(bob.Pins(ctx, "@ada")), testenv.Must(bob.Tagged(ctx, "art", page)),
				testenv.Must(bob.UserPosts(ctx, client.Me, page)).Items[:2],
			})))
		}
		notified := func() (kinds []social.NotificationKind) {
			for _, n := range testenv.Must(ada.Notifications(ctx, page, client.NotificationOptions{Ungrouped: true})).Items {
				kinds = append(kinds, n.Kind)
			}
			return kinds
		}
		before, notifications := shown(), fmt.Sprint(notified())
		var archive bytes.Buffer
		w.Succeeds(ada.Export(ctx, client.Me, "", &archive))

		removal := w.Moderate(0, social.NewAction{Action: social.ActRemove, Post: post})
		w.Settle()
		w.Refused(404, "")(bob.GetPost(ctx, post))
		w.Equal("[] [a reply]", testenv.Must(bob.Bookmarks(ctx, page, client.SavedOptions{})).Items,
			textsOf(testenv.Must(bob.UserPosts(ctx, client.Me, page)).Items))
		w.Equal(fmt.Sprint(len(notified())), testenv.Must(ada.UnreadNotifications(ctx)).Count)
		imported := testenv.Must(ada.Import(ctx, client.Me, "", &archive))
		w.Equal("0 true", imported.Posts, strings.Contains(fmt.Sprint(imported.Skipped), "removed"))
		w.SkipTime(50 * time.Hour)
		time.Sleep(time.Minute)
		grantAppeal(w, removal)
		w.Equal(before, shown())
		w.Equal(notifications, notified())
	})
}

func TestARemovedPostIsDeletedWhenItCanNoLongerBeAppealed(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, url := postPicture(w, "ada", noise(1, 16))
		w.Succeeds(w.As("bob", 0).Like(w.T.Context(), post))
		traces := []string{schema.Like(post, "").Sort} // how the keys of its likes and files begin
		w.Settle()
		each := client.NotificationOptions{Ungrouped: true}
		notified := testenv.Must(w.As("ada", 0).Notifications(w.T.Context(), social.PageRequest{}, each))
		traces = append(traces, notified.Items[0].ID)
		w.Moderate(0, social.NewAction{Action: social.ActRemove, Post: post})
		w.Settle()
		for _, name := range []string{"ada", simcluster.Visitor} {
			w.Equal("404 no-store", cacheControl(w, name, 1, url))
		}
		w.Equal("true 200 no-store", len(w.Remains(traces)) > 0, cacheControl(w, "mia", 1, url))
		skipDays(w, social.AppealDays+1)
		w.Equal("[] 404 no-store", w.Remains(traces), cacheControl(w, "mia", 1, url))
	})
}

func TestGrantingAnAppealDoesNotUndoALaterRemoval(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, ada := w.T.Context(), w.As("ada", 0)
		var removals []social.Action
		for range 2 {
			w.Succeeds(ada.UpdateUser(ctx, client.Me, client.UserPatch{Bio: new("rude")}))
			w.Settle()
			removal := social.NewAction{Action: social.ActRemove, User: "@ada", Item: social.Item{Profile: true}}
			removals = append(removals, w.Moderate(0, removal))
		}
		appeal := testenv.Must(ada.Appeal(ctx, client.Appeal{Action: removals[0].ID, Text: "it was art"}))
		grant := social.NewAction{Action: social.ActRestore, Report: appeal.ID}
		w.Refused(409, "again later")(w.As("mia", 0).Moderate(ctx, grant))
	})
}

func TestAPurgeCoversEmoji(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		emoji := testenv.Must(w.Operator().PutEmoji(ctx, "bad", noise(1, 16)))
		post, _ := postPicture(w, "ada", noise(1, 16))
		purge := social.NewAction{Action: social.ActPurge, Post: post}
		plan := testenv.Must(w.As("mia", 0).PlanPurge(ctx, purge))
		w.Equal("[{community   }]", plan.Others)
		purge.Confirm = plan.Confirm
		w.Moderate(0, purge)
		w.Refused(404, "")(w.As("bob", 0).LoadMedia(ctx, emoji.URL, io.Discard))
		w.Refused(422, "not allowed")(w.Operator().PutEmoji(ctx, "again", noise(1, 16)))
	})
}

func TestAReportStaysOpenUntilItsOwnFilesArePurged(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, _ := postPicture(w, "ada", noise(1, 16))
		first := report(w, "bob", social.NewReport{Post: post})
		replacePicture(w, "ada", post, noise(2, 16))
		second := report(w, "bob", social.NewReport{Post: post})
		w.Equal("2", len(waitingReports(w, 1)))
		w.Moderate(0, social.NewAction{Action: social.ActPurge, Post: post, Media: social.MediaOf(first.Media[0])})
		open := waitingReports(w, 1)
		w.Equal("1 "+second.ID+" 200 no-store", len(open), open[0].ID, cacheControl(w, "mia", 2, second.Media[0]))
	})
}

func TestACopyFromTheOtherSideOfASplitIsDeletedAfterTheHeal(t *testing.T) {
	for name, sides := range map[string][2]int{"the moderator is cut off": {0, 1}, "the member is": {1, 0}} {
		t.Run(name, func(t *testing.T) {
			simcluster.WithCommunity(t, 3, func(w *simcluster.Simulation) {
				w.AllowOneCopy()
				ctx, here, there := w.T.Context(), sides[0], sides[1]
				post, _ := postPicture(w, "ada", noise(1, 1200))
				heal := w.Split()
				late := testenv.Must(w.As("bob", there).Upload(ctx, noise(1, 1200), ""))
				his := testenv.Must(w.As("bob", there).Post(ctx, client.NewPost{Media: []string{late.ID}})).ID
				w.Moderate(here, social.NewAction{Action: social.ActPurge, Post: post})
				heal()
				w.Equal("0", blocksOnAllDisks(w))
				w.Refused(404, "")(w.As("bob", there).Media(ctx, late.ID))
				w.Equal("[]", testenv.Must(w.As("bob", there).GetPost(ctx, his)).Media)
			})
		})
	}
}

// pushService counts the messages that it accepts.
type pushService struct{ messages atomic.Int32 }

func (p *pushService) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	p.messages.Add(1)
	return delivery.Reply{Status: http.StatusCreated}, nil
}

func TestAGrantedAppealPutsNotificationsBackWithoutPushingThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, pushed := simcluster.Sharded.Open(t, simcluster.LAN, nil), new(pushService)
		s.Configure = func(_ *config.Config, deps *node.Deps) { deps.Webhooks = pushed }
		s.RunTest(func(w *simcluster.Simulation) {
			w.Join("mia", "ada", "bob")
			ctx, bob := t.Context(), &simcluster.Account{}
			w.Succeeds(w.Operator().SetRole(ctx, "@mia", social.RoleModerator))
			bob.Session.Token = w.Tokens["bob"]
			key := testenv.Must(ecdh.P256().GenerateKey(nil)).PublicKey().Bytes()
			w.Expect(200, 0, bob, "POST", "/api/v1/push/subscription", map[string]any{
				"subscription": map[string]any{"endpoint": "https://push.example/device", "keys": map[string]string{
					"p256dh": base64.RawURLEncoding.EncodeToString(key), "auth": strings.Repeat("A", 22),
				}},
				"data": map[string]any{"alerts": map[string]bool{"mention": true}},
			}, nil)
			w.Settle()
			post := w.PostText("ada", 0, "hello @bob")
			notified := func() (ids []string) {
				w.Settle()
				each := client.NotificationOptions{Ungrouped: true}
				for _, n := range testenv.Must(w.As("bob", 1).Notifications(ctx, social.PageRequest{}, each)).Items {
					ids = append(ids, n.ID)
				}
				return ids
			}
			before := notified()
			w.Equal("1 1", len(before), pushed.messages.Load())

			for range 2 {
				removal := w.Moderate(0, social.NewAction{Action: social.ActRemove, Post: post})
				w.Equal("[]", notified())
				grantAppeal(w, removal)
				w.Equal(fmt.Sprint(before, 1), notified(), pushed.messages.Load())
			}
		})
	})
}

// postTwoPictures returns a post of ada's with noise 1 and 2, and their IDs.
func postTwoPictures(w *simcluster.Simulation) (post string, pictures []string) {
	for seed := range byte(2) {
		pictures = append(pictures, testenv.Must(w.As("ada", 0).Upload(w.T.Context(), noise(seed+1, 16), "")).ID)
	}
	post = testenv.Must(w.As("ada", 0).Post(w.T.Context(), client.NewPost{Media: pictures})).ID
	w.Settle()
	return post, pictures
}

func TestARemovedPostLosesOnlyTheFileThatIsPurgedFromAnother(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		post, pictures := postTwoPictures(w)
		removal := w.Moderate(0, social.NewAction{Action: social.ActRemove, Post: post})
		other, _ := postPicture(w, "bob", noise(1, 16))
		purge := social.NewAction{Action: social.ActPurge, Post: other}
		plan := testenv.Must(w.As("mia", 0).PlanPurge(ctx, purge))
		w.Equal("true", slices.ContainsFunc(plan.Others, func(use social.FileUse) bool { return use.Post == post }))
		purge.Confirm = plan.Confirm
		w.Moderate(0, purge)

		grantAppeal(w, removal)
		w.Equal("1", len(testenv.Must(w.As("bob", 1).GetPost(ctx, post)).Media))
		w.Refused(404, "")(w.As("bob", 1).LoadMedia(ctx, social.MediaURL(pictures[0], false), io.Discard))
		w.Succeeds(w.As("bob", 1).LoadMedia(ctx, social.MediaURL(pictures[1], false), io.Discard))
	})
}

func TestOneFileOfARemovedPostCanBePurged(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, pictures := postTwoPictures(w)
		w.Moderate(0, social.NewAction{Action: social.ActRemove, Post: post})
		w.Settle()
		w.Moderate(0, social.NewAction{Action: social.ActPurge, Post: post, Media: pictures[0]})
		w.Settle()
		w.Refused(422, "not allowed")(w.As("bob", 1).Upload(w.T.Context(), noise(1, 16), ""))
		w.Succeeds(w.As("bob", 1).Upload(w.T.Context(), noise(2, 16), ""))
		w.Refused(404, "")(w.As("bob", 1).LoadMedia(w.T.Context(), social.MediaURL(pictures[1], false), io.Discard))
	})
}

func TestAPlanShowsTheReportedPictureAfterItWasUploadedAgain(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, _ := postPicture(w, "ada", noise(1, 16))
		r := report(w, "bob", social.NewReport{Post: post})
		w.Moderate(0, social.NewAction{Action: social.ActDismiss, Report: r.ID})
		replacePicture(w, "ada", post, noise(1, 16))
		plan := testenv.Must(w.As("mia", 0).PlanPurge(w.T.Context(), social.NewAction{Report: r.ID}))
		w.Equal(fmt.Sprint([]string{testenv.Must(w.As("bob", 0).GetPost(w.T.Context(), post)).Media[0].URL}), plan.Media)
	})
}
