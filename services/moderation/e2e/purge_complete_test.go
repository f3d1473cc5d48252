package e2e_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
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

// purgeWithCopies purges a post, and confirms the uses of others.
func purgeWithCopies(w *simcluster.Simulation, post string) {
	purge := social.NewAction{Action: social.ActPurge, Post: post}
	purge.Confirm = testenv.Must(w.As("mia", 0).PlanPurge(w.T.Context(), purge)).Confirm
	w.Moderate(0, purge)
	w.Settle()
}

func uploadNoise(w *simcluster.Simulation, name string, seed byte) social.Media {
	return testenv.Must(w.As(name, 0).Upload(w.T.Context(), noise(seed, 16), ""))
}

// postSound returns a post with a sound, whose thumbnail is noise, and the ID of the sound.
func postSound(w *simcluster.Simulation, name string, seed byte) (post, sound string) {
	ctx, c := w.T.Context(), w.As(name, 0)
	sound = testenv.Must(c.Upload(ctx, bytes.NewReader(testenv.Sound([]byte(name))), "")).ID
	w.Succeeds(c.UpdateMedia(ctx, sound, social.MediaChange{Thumbnail: uploadNoise(w, name, seed).ID}))
	return testenv.Must(c.Post(ctx, client.NewPost{Media: []string{sound}})).ID, sound
}

func TestAPurgeDestroysThePicturesThatWereEditedOut(t *testing.T) {
	for name, purge := range map[string]func(w *simcluster.Simulation, post string){
		"of the post": purgeWithCopies,
		"after a removal": func(w *simcluster.Simulation, post string) {
			w.Moderate(0, social.NewAction{Action: social.ActRemove, Post: post})
			w.Settle()
			purgeWithCopies(w, post)
		},
		"of a report, after the author has deleted the post": func(w *simcluster.Simulation, post string) {
			r := report(w, "bob", social.NewReport{Post: post})
			w.Succeeds(w.As("ada", 0).DeletePost(w.T.Context(), post))
			w.Settle()
			w.Moderate(0, social.NewAction{Action: social.ActPurge, Report: r.ID})
		},
	} {
		t.Run(name, func(t *testing.T) {
			simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
				post, _ := postPicture(w, "ada", noise(1, 1200))
				replacePicture(w, "ada", post, noise(2, 16))
				replacePicture(w, "ada", post, noise(3, 16))
				purge(w, post)
				w.Equal("0", blocksOnAllDisks(w))
				w.Refused(422, "not allowed")(w.As("bob", 1).Upload(w.T.Context(), noise(1, 1200), ""))
			})
		})
	}
}

func TestAPurgeDestroysAThumbnailThatWasReplaced(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, sound := postSound(w, "ada", 1)
		another := social.MediaChange{Thumbnail: uploadNoise(w, "ada", 2).ID}
		w.Succeeds(w.As("ada", 0).UpdateMedia(w.T.Context(), sound, another))
		w.Settle()
		purgeWithCopies(w, post)
		w.Equal("0", blocksOnAllDisks(w))
	})
}

func TestAPictureThatWasEditedOutIsPurgedFromOthersOnlyIfThatIsConfirmed(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, _ := postPicture(w, "ada", noise(1, 16))
		replacePicture(w, "ada", post, noise(2, 16))
		postPicture(w, "bob", noise(1, 16))
		purge := social.NewAction{Action: social.ActPurge, Post: post, Reason: "illegal"}
		w.Refused(409, "@bob")(w.As("mia", 0).Moderate(w.T.Context(), purge))
		purgeWithCopies(w, post)
		w.Equal("0", blocksOnAllDisks(w))
	})
}

func TestNothingShowsAPurgedFileOrItsBlurHash(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, bob := w.T.Context(), w.As("bob", 1)
		copied, innocent := uploadNoise(w, "bob", 1), uploadNoise(w, "bob", 2)
		both := testenv.Must(w.As("bob", 0).Post(ctx, client.NewPost{Media: []string{copied.ID, innocent.ID}})).ID
		alone, _ := postPicture(w, "bob", noise(1, 16))
		song, sound := postSound(w, "bob", 1)
		w.Succeeds(bob.SetAvatar(ctx, client.Me, noise(1, 16)))
		w.Succeeds(w.Operator().PutEmoji(ctx, "bad", noise(1, 16)))
		w.Succeeds(w.Operator().SetCommunityImage(ctx, social.CommunityPicture, noise(1, 16)))
		post, _ := postPicture(w, "ada", noise(1, 16))
		shown := func() (all string) {
			for _, id := range []string{both, alone, song} {
				for _, path := range []string{"/v1/posts/%s", "/v1/posts/%s/history", "/api/v1/statuses/%s", "/@bob/%s"} {
					reply := w.Ask(2, "", "GET", fmt.Sprintf(path, id))
					w.Equal("200", reply.Code)
					all += reply.Body.String()
				}
			}
			return all + string(testenv.Must(json.Marshal(testenv.Must(bob.Media(ctx, sound)))))
		}
		has := func(text string) bool { return strings.Contains(shown(), text) }
		w.Equal("true true", has(copied.BlurHash), has(copied.ID))

		purgeWithCopies(w, post)
		w.Equal("false false true", has(copied.BlurHash), has(copied.ID), has(innocent.ID))
		media := func(post string) []social.Media { return testenv.Must(bob.GetPost(ctx, post)).Media }
		w.Equal("1 0 <nil>", len(media(both)), len(media(alone)), media(song)[0].Thumbnail, media(song)[0].PreviewURL)
		w.Equal("[] <nil>", testenv.Must(w.Operator().InspectUser(ctx, "@bob")).Avatar, testenv.Must(bob.Emoji(ctx)).Items,
			testenv.Must(bob.Community(ctx)).Picture)
	})
}

func TestAScheduledOrHeldPostIsPublishedWithoutAPurgedFile(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx, bob := w.T.Context(), w.As("bob", 0)
		w.Succeeds(w.As("mia", 0).AddFilter(ctx, social.NewFilter{Phrase: "grapes", Action: "hold"}))
		w.Settle()
		withCopy := func(text string, others ...string) client.NewPost {
			return client.NewPost{Text: text, Media: append(others, uploadNoise(w, "bob", 1).ID)}
		}
		const wait = 5 * time.Minute
		schedule := func(n client.NewPost) string { return testenv.Must(bob.SchedulePost(ctx, n, time.Now().Add(wait))).ID }
		both := withCopy("later", uploadNoise(w, "bob", 2).ID)
		schedule(both)
		schedule(withCopy("later grapes"))
		empty := schedule(withCopy(""))
		w.Equal("true", errors.Is(simcluster.ErrorOf(bob.Post(ctx, withCopy("held grapes"))), client.ErrHeld))

		post, _ := postPicture(w, "ada", noise(1, 16))
		purgeWithCopies(w, post)
		var export strings.Builder
		w.Succeeds(bob.Export(ctx, client.Me, "", &export))
		w.Equal("true false", strings.Contains(export.String(), both.Media[0]),
			strings.Contains(export.String(), both.Media[1]))
		time.Sleep(wait)
		for _, held := range waitingReports(w, 0) {
			w.Moderate(0, social.NewAction{Action: social.ActApprove, Report: held.ID})
		}
		w.Settle()

		files := map[string]int{}
		for _, p := range testenv.Must(bob.UserPosts(ctx, client.Me, social.PageRequest{})).Items {
			files[p.Text] = len(p.Media)
		}
		w.Equal("map[held grapes:0 later:1 later grapes:0]", files)
		failed := testenv.Must(bob.GetJob(ctx, empty))
		w.Equal("dead true", failed.State, strings.Contains(failed.Error, "removed by a moderator"))
	})
}

func TestAPostLosesAFileThatAnEarlierReleaseHasPurged(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		ctx := w.T.Context()
		post, url := postPicture(w, "bob", noise(1, 16))
		file := social.MediaOf(url)
		for _, m := range []store.Mutation{
			{Key: schema.Purged(file), Op: store.Put}, {Key: schema.LastPurge(), Op: store.Put},
			{Key: schema.File(file), Op: store.Remove},
		} {
			w.Succeeds(w.Nodes[1].Store().Write(ctx, store.Write{Mutations: []store.Mutation{m}}))
		}
		time.Sleep(30 * time.Minute)
		w.Equal("[]", testenv.Must(w.As("bob", 1).GetPost(ctx, post)).Media)
	})
}
