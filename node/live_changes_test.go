package node_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/services/social"
)

// changes returns the distinct edits and deletions that a stream has delivered.
func (l *listener) changes() []string {
	var all []string
	for _, e := range l.events() {
		if e.event == "post.updated" || e.event == "post.deleted" {
			all = append(all, e.event+" "+e.data.ID+" "+e.data.Text)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestEveryNodeStreamsEditsAndDeletionsToViewers(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		s.follows(bob, "@ada")
		post := s.publish(0, ada, "hello", "", social.Followers)
		s.Converge()
		const channels = "home,public&types=post,post.updated,post.deleted"
		var followers []*listener
		for i := range s.Nodes {
			l := s.listen(i, bob, channels, "")
			defer l.stop()
			followers = append(followers, l)
		}
		stranger, usual := s.listen(4, eve, channels, ""), s.listen(3, bob, "home", "")
		defer stranger.stop()
		defer usual.stop()
		time.Sleep(5 * time.Second) // until the owners know of the subscriptions
		var want []string
		tells := func(event string) {
			want = append(want, event)
			slices.Sort(want)
			for _, l := range followers {
				s.Eventually(fmt.Sprintf("the stream on node %d tells %q", l.node, want), func() error {
					if got := l.changes(); !slices.Equal(got, want) {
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
		for _, l := range []*listener{stranger, usual} {
			if got := l.changes(); len(got) > 0 {
				t.Errorf("a stream that may not, or did not ask, is told %q", got)
			}
		}
	})
}

func TestRepeatedActionIsOneEvent(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		post := s.publish(0, ada, "hello", "", social.Public)
		s.Converge()
		const url = "https://example.com/hook"
		s.Expect(http.StatusCreated, 1, ada, "POST", "/v1/webhooks", map[string]any{"url": url, "events": []string{"*"}}, nil)
		l := s.listen(2, ada, "notifications", "")
		defer l.stop()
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
			for _, e := range l.events() {
				if e.event == "notification" {
					received++
				}
			}
			if sent := len(s.hooks.of(url)); received != want || sent != want {
				t.Errorf("after %s there were %d live events and %d of webhooks, want %d", act[2], received, sent, want)
			}
		}
	})
}
