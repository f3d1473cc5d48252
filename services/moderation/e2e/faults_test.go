package e2e_test

import (
	"io"
	"testing"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestAClockThatIsAheadDeletesNoPostEarly(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		w.PostText("ada", 0, "almost a day old")
		advanceClocks(w, 23*time.Hour+30*time.Minute)
		w.Succeeds(w.As("ada", 0).SetAutoDelete(w.T.Context(), social.AutoDelete{Days: 1}))
		for _, owner := range w.OwnersOf("ada") { // one of them leads
			w.Nodes[owner].Ahead.Add(int64(time.Hour))
			time.Sleep(4 * time.Minute)
			w.Nodes[owner].Ahead.Add(-int64(time.Hour))
			time.Sleep(time.Minute)
		}
		w.Equal("[almost a day old]", postsOf(w, "ada"))
	})
}

func TestAPurgeReachesEveryDiskAroundABrokenLink(t *testing.T) {
	simcluster.Sharded.WithCommunity(t, func(w *simcluster.Simulation) {
		post, url := postPicture(w, "ada", noise(1, 1200))
		for _, owner := range w.OwnersOf("ada")[:2] {
			if owner != 0 {
				w.Net.Cut(w.Nodes[0].Name, w.Nodes[owner].Name)
				break
			}
		}
		w.Settle()
		w.Moderate(0, social.NewAction{Action: social.ActPurge, Post: post})
		w.Equal("0", blocksOnAllDisks(w))
		for i := range w.Nodes {
			w.Refused(404, "")(w.As("bob", i).LoadMedia(w.T.Context(), url, io.Discard))
		}
	})
}
