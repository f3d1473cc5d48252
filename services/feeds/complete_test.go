package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

func TestMastodonListsWaitOnlyForAFreshFailure(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUpOwnedBy(1, "ada"), s.SignUpOwnedBy(2, "bob")
		tag := "tea"
		for !s.OwnsSlot(2, schema.Tagged(tag, "").Slot) {
			tag += "s"
		}
		var list struct{ ID string }
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/lists/"+list.ID+"/members/"+bob.ID, nil, nil)
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/followed-tags/"+tag, nil, nil)
		older, newer := s.Post(0, bob, "hot #"+tag), s.Post(0, ada, "hot water")
		s.Finds(0, ada, "hot", "hot water", "hot #"+tag)

		s.Net.Cut(s.Nodes[0].Name, s.Nodes[2].Name)
		s.Net.Cut(s.Nodes[1].Name, s.Nodes[2].Name)
		var partial client.Gathered[social.Post]
		s.Eventually("/v1 reports that partitions are missing", func() error {
			s.Do(0, nil, "GET", "/v1/timelines/public", nil, &partial)
			if partial.Shards.Answered == partial.Shards.Asked || len(partial.Items) != 1 {
				return fmt.Errorf("%+v", partial)
			}
			return nil
		})
		time.Sleep(5 * time.Second) // cached rows expire
		for _, path := range []string{
			"/api/v1/timelines/public", "/api/v1/timelines/home", "/api/v1/timelines/list/" + list.ID,
			"/api/v1/directory", "/api/v1/accounts/search?q=a",
			"/api/v2/search?type=statuses&q=hot", "/api/v2/search?type=hashtags&q=te",
		} {
			began := time.Now()
			w := s.Send(0, ada, "GET", path, "")
			isRefused := w.Code == http.StatusServiceUnavailable && w.Header().Get("Retry-After") != ""
			if !isRefused || w.Header().Get("Link") != "" || time.Since(began) > 100*time.Millisecond {
				t.Errorf("%s: %d %.200s", path, w.Code, w.Body)
			}
		}
		s.Expect(http.StatusServiceUnavailable, 0, ada, "GET", "/api/v1/trends/tags", nil, nil)
		if got := s.AppSees(0, nil, "/api/v1/accounts/"+ada.ID+"/statuses"); !slices.Equal(got, []string{newer}) {
			t.Errorf("a list that needs no missing partition has %v", got)
		}

		s.Expect(http.StatusServiceUnavailable, 0, ada, "GET", "/api/v1/timelines/tag/"+tag, nil, nil) // the list itself is unreachable

		s.Net.Heal()
		s.Settle()
		s.Net.Cut(s.Nodes[0].Name, s.Nodes[2].Name)
		s.Net.Cut(s.Nodes[1].Name, s.Nodes[2].Name)
		time.AfterFunc(300*time.Millisecond, s.Net.Heal)
		if got := s.AppSees(0, nil, "/api/v1/timelines/public"); !slices.Equal(got, []string{newer, older}) {
			t.Errorf("a request during which the network heals gets %v, want %v", got, []string{newer, older})
		}
	})
}

func TestManyHiddenPostsDoNotEndAListEarly(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		older := s.Post(0, ada, "older")
		time.Sleep(5 * time.Millisecond)
		for range 2200 { // more than one page request scans
			s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "x", "visibility": "followers"}, nil)
		}
		newer := s.Post(0, ada, "newer")
		var first simcluster.PostPage
		if s.Expect(http.StatusOK, 0, nil, "GET", "/v1/timelines/public", nil, &first); !slices.Equal(first.Texts(), []string{"newer", "older"}) {
			t.Errorf("the first page of the public timeline has %q", first.Texts())
		}
		for _, path := range []string{"/api/v1/timelines/public", "/api/v1/accounts/" + ada.ID + "/statuses"} {
			if got := s.AppSees(0, nil, path+"?max_id="+newer); !slices.Equal(got, []string{older}) {
				t.Errorf("%s has %v below the newer post, want %s", path, got, older)
			}
			if got := s.AppSees(0, nil, path+"?min_id="+older); !slices.Equal(got, []string{newer}) {
				t.Errorf("%s has %v above the older post, want %s", path, got, newer)
			}
		}
	})
}
