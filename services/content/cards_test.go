package content_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// slowWeb is a simcluster.Web that takes a second, and counts its requests.
type slowWeb struct{ asked atomic.Int32 }

func (w *slowWeb) Get(ctx context.Context, url string) (string, io.ReadCloser, error) {
	w.asked.Add(1)
	select {
	case <-time.After(time.Second):
		return simcluster.Web{}.Get(ctx, url)
	case <-ctx.Done():
		return "", nil, ctx.Err()
	}
}

func TestCardsAndTrendsSurviveCrashes(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		const link = "https://example.org/news"
		web := &slowWeb{}
		s.Configure = func(_ *config.Config, deps *node.Deps) { deps.Web = web }
		restart := func() {
			for i := 1; i < len(s.Nodes); i++ {
				s.Crash(i)
			}
			for i := 1; i < len(s.Nodes); i++ {
				s.Start(i)
			}
			s.Converge()
		}
		hasCard := func(id string) {
			s.Eventually("the card arrives", func() error {
				var p social.Post
				if s.Do(0, nil, "GET", "/v1/posts/"+id, nil, &p); p.Card == nil || p.Card.Title != link || p.EditedAt != nil {
					return fmt.Errorf("got %+v", p)
				}
				return nil
			})
		}
		ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
		restart()
		first := s.Post(0, ada, link)
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/posts/"+first+"/like", nil, nil)
		s.Eventually("the fetch begins", func() error {
			if web.asked.Load() == 0 {
				return io.ErrNoProgress
			}
			return nil
		})
		restart()
		hasCard(first)

		asked := web.asked.Load()
		restart()
		hasCard(s.Post(0, bob, "also "+link))
		if n := web.asked.Load() - asked; n > 0 {
			t.Errorf("the page was fetched %d more times", n)
		}
		s.Crash(1)
		for path, want := range map[string]string{"posts": `[{"id":"` + first, "links": `"posts":2,"authors":2`} {
			s.Eventually("the "+path+" trend", func() error {
				if got := s.Send(0, ada, "GET", "/v1/trends/"+path, "").Body.String(); !strings.Contains(got, want) {
					return fmt.Errorf("got %s", got)
				}
				return nil
			})
		}
	})
}
