package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// changesIn returns the distinct edits and deletions that a stream has delivered.
func changesIn(l *simcluster.Listener) []string {
	var all []string
	for _, e := range l.Events() {
		if e.Event == "post.updated" || e.Event == "post.deleted" {
			all = append(all, e.Event+" "+e.Data.ID+" "+e.Data.Text)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestEveryNodeStreamsEditsAndDeletionsToViewers(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		follows(s, bob, "@ada")
		post := s.Publish(0, ada, "hello", "", social.Followers)
		s.Converge()
		const channels = "home,public&types=post,post.updated,post.deleted"
		var followers []*simcluster.Listener
		for i := range s.Nodes {
			l := s.Listen(i, bob, channels, "")
			defer l.Stop()
			followers = append(followers, l)
		}
		stranger, usual := s.Listen(4, eve, channels, ""), s.Listen(3, bob, "home", "")
		defer stranger.Stop()
		defer usual.Stop()
		time.Sleep(5 * time.Second) // until the owners know of the subscriptions
		var want []string
		tells := func(event string) {
			want = append(want, event)
			slices.Sort(want)
			for _, l := range followers {
				s.Eventually(fmt.Sprintf("the stream on node %d tells %q", l.Node, want), func() error {
					if got := changesIn(l); !slices.Equal(got, want) {
						return fmt.Errorf("it tells %q", got)
					}
					return nil
				})
			}
		}
		s.Expect(http.StatusOK, 1, ada, "PATCH", "/v1/posts/"+post, map[string]string{"text": "hello again"}, nil)
		tells("post.updated " + post + " hello again")
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/posts/"+post, nil, nil)
		tells("post.deleted " + post + " ")
		for _, l := range []*simcluster.Listener{stranger, usual} {
			if got := changesIn(l); len(got) > 0 {
				t.Errorf("a stream that may not, or did not ask, is told %q", got)
			}
		}
	})
}

func TestRepeatedActionIsOneEvent(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		post := s.Publish(0, ada, "hello", "", social.Public)
		s.Converge()
		const url = "https://example.com/hook"
		s.Expect(http.StatusCreated, 1, ada, "POST", "/v1/webhooks", map[string]any{"url": url, "events": []string{"*"}}, nil)
		l := s.Listen(2, ada, "notifications", "")
		defer l.Stop()
		want := 0
		for _, act := range [][3]string{
			{"PUT", "DELETE", "/v1/posts/" + post + "/like"},
			{"PUT", "DELETE", "/v1/posts/" + post + "/repost"},
			{"PUT", "DELETE", "/v1/users/@bob/following/@ada"},
		} {
			want++
			for i, method := range []string{act[0], act[1], act[0], act[1], act[0]} {
				s.Expect(http.StatusNoContent, i%3, bob, method, act[2], nil, nil)
				time.Sleep(time.Second)
			}
			time.Sleep(time.Minute)
			received := 0
			for _, e := range l.Events() {
				if e.Event == "notification" {
					received++
				}
			}
			if sent := len(s.Hooks.Of(url)); received != want || sent != want {
				t.Errorf("after %s there were %d live events and %d of webhooks, want %d", act[2], received, sent, want)
			}
		}
	})
}
