package content_test

import (
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/social"
)

// repost has cyd repost a post through the Mastodon API, and returns the ID of the repost.
func (a attempts) repost(node int, id, visibility string) string {
	a.T.Helper()
	body := `{"visibility":"` + visibility + `"}`
	return a.send(http.StatusOK, node, a.cyd, "POST /api/v1/statuses/"+id+"/reblog", "", body)
}

func (a attempts) unrepost(node int, id string) {
	a.T.Helper()
	a.send(http.StatusNoContent, node, a.cyd, "DELETE /v1/posts/"+id+"/repost", "", "")
}

// showsReposts checks cyd's reposts on every node, as her follower bob sees them.
func (a attempts) showsReposts(want string) {
	a.T.Helper()
	for i := range a.Nodes {
		a.Equal(want, a.AppSees(i, a.bob, "/api/v1/accounts/"+a.cyd.ID+"/statuses"))
		a.Equal(want, a.AppSees(i, a.bob, "/api/v1/timelines/home"))
	}
}

func withReposts(t *testing.T, test func(a attempts, original string)) {
	t.Helper()
	withAttempts(t, func(a attempts) {
		a.AllowOneCopy()
		a.send(http.StatusOK, 0, a.bob, "POST /api/v1/accounts/"+a.cyd.ID+"/follow", "", "")
		original := a.attempt(0, `{"text":"original"}`)
		a.Settle()
		test(a, original)
	})
}

func TestTheLaterOfRepeatingARepostAndUndoingItWins(t *testing.T) {
	for _, c := range []struct {
		name, visibility string
		repeatsLast      bool
		healsAfter       time.Duration
		want             social.Visibility
		counted          int
	}{
		{"repeated", "public", true, time.Minute, social.Public, 1},
		{"repeated while the deletion is processed", "unlisted", true, 0, social.Unlisted, 1},
		{"repeated to followers", "private", true, time.Minute, social.Followers, 0},
		{"undone", "public", false, time.Minute, "", 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			withReposts(t, func(a attempts, original string) {
				repost := a.repost(0, original, c.visibility)
				heal := a.Split()
				if c.repeatsLast {
					a.unrepost(0, original)
				}
				time.Sleep(100 * time.Millisecond)
				a.Equal(repost, a.repost(1, original, c.visibility))
				if !c.repeatsLast {
					time.Sleep(100 * time.Millisecond)
					a.unrepost(0, original)
				}
				time.Sleep(c.healsAfter)
				heal()
				a.Counts(2, a.bob, original, social.PostCounts{Reposts: c.counted})
				if c.repeatsLast {
					a.showsReposts("[" + repost + "]")
					a.Equal(string(c.want), a.read(2, repost).Visibility)
					a.unrepost(2, original)
					a.Settle()
				}
				a.showsReposts("[]")
			})
		})
	}
}

func TestARepostThatWasWrittenAgainLosesToAThirdSideThatHasUndoneItLater(t *testing.T) {
	withReposts(t, func(a attempts, original string) {
		repost := a.repost(0, original, "public")
		a.Settle()
		first, second, third := a.Nodes[0].Name, a.Nodes[1].Name, a.Nodes[2].Name
		a.Net.Partition([]p2p.NodeID{first}, []p2p.NodeID{second}, []p2p.NodeID{third})
		a.Settle()
		a.unrepost(0, original)
		time.Sleep(time.Second)
		a.repost(1, original, "public")
		time.Sleep(time.Second)
		a.unrepost(2, original)
		a.Net.Heal()
		a.Net.Partition([]p2p.NodeID{first, second}, []p2p.NodeID{third})
		time.Sleep(time.Minute)
		a.Equal(original, a.read(0, repost).RepostOf)
		a.Net.Heal()
		a.Converge()
		a.Settle()
		a.showsReposts("[]")
	})
}

func TestTheIDOfADuplicateRepostLeadsToTheOneThatStays(t *testing.T) {
	for _, visibility := range []string{"public", "private"} {
		t.Run(visibility, func(t *testing.T) {
			withReposts(t, func(a attempts, original string) {
				heal := a.Split()
				first := a.repost(0, original, visibility)
				time.Sleep(time.Second)
				duplicate := a.repost(1, original, visibility)
				heal()
				a.showsReposts("[" + first + "]")
				a.Equal(first, a.read(2, duplicate).ID)
				a.send(http.StatusNoContent, 2, a.cyd, "DELETE /v1/posts/"+duplicate, "", "")
				a.Settle()
				a.showsReposts("[]")
			})
		})
	}
}
