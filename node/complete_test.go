package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ownsSlot reports whether a node owns a slot.
func (s *simulation) ownsSlot(i int, slot store.Slot) bool {
	ring := s.nodes[0].Store().Ring()
	return slices.Contains(ring.Owners(ring.PartitionOf(slot)), s.nodes[i].id)
}

// signUpOwnedBy returns a new account that a node owns.
func (s *simulation) signUpOwnedBy(i int, name string) *account {
	for n := 0; ; n++ {
		if who := s.signUp(0, fmt.Sprint(name, n)); s.ownsSlot(i, schema.User(who.ID).Slot) {
			return who
		}
	}
}

// appSees returns the ids of the items that the Mastodon API lists on a node.
func (s *simulation) appSees(i int, who *account, path string) (ids []string) {
	s.t.Helper()
	var items []struct{ ID string }
	s.expect(http.StatusOK, i, who, "GET", path, nil, &items)
	for _, item := range items {
		ids = append(ids, item.ID)
	}
	return ids
}

func TestMastodonAPIReturnsNoIncompletePage(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
		ada, bob := s.signUpOwnedBy(1, "ada"), s.signUpOwnedBy(2, "bob")
		tag := "tea"
		for !s.ownsSlot(2, schema.Tagged(tag, "").Slot) {
			tag += "s"
		}
		var list struct{ ID string }
		s.expect(http.StatusCreated, 0, ada, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
		s.expect(http.StatusNoContent, 0, ada, "PUT", "/v1/lists/"+list.ID+"/members/"+bob.ID, nil, nil)
		s.expect(http.StatusNoContent, 0, ada, "PUT", "/v1/followed-tags/"+tag, nil, nil)
		older, newer := s.post(0, bob, "hot #"+tag), s.post(0, ada, "hot water")
		s.finds(0, ada, "hot", "hot water", "hot #"+tag)

		s.net.Cut(s.nodes[0].id, s.nodes[2].id)
		s.net.Cut(s.nodes[1].id, s.nodes[2].id)
		var partial client.Gathered[social.Post]
		s.eventually("/v1 reports that partitions are missing", func() error {
			s.do(0, nil, "GET", "/v1/timelines/public", nil, &partial)
			if partial.Shards.Answered == partial.Shards.Asked || len(partial.Items) != 1 {
				return fmt.Errorf("%+v", partial)
			}
			return nil
		})
		time.Sleep(5 * time.Second) // cached rows expire
		for _, path := range []string{
			"/api/v1/timelines/public", "/api/v1/timelines/tag/" + tag, "/api/v1/timelines/home", "/api/v1/timelines/list/" + list.ID,
			"/api/v1/directory", "/api/v1/trends/tags", "/api/v1/accounts/search?q=a",
			"/api/v2/search?type=statuses&q=hot", "/api/v2/search?type=hashtags&q=te",
		} {
			w := s.send(0, ada, "GET", path, "")
			var body struct{ Error string }
			if w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") == "" || json.Unmarshal(w.Body.Bytes(), &body) != nil || !strings.Contains(body.Error, "try again") {
				t.Errorf("%s: %d %.200s", path, w.Code, w.Body)
			}
		}
		if got := s.appSees(0, nil, "/api/v1/accounts/"+ada.ID+"/statuses"); !slices.Equal(got, []string{newer}) {
			t.Errorf("a list that needs no missing partition has %v", got)
		}

		time.AfterFunc(300*time.Millisecond, s.net.Heal)
		if got := s.appSees(0, nil, "/api/v1/timelines/public"); !slices.Equal(got, []string{newer, older}) {
			t.Errorf("a request during which the network heals gets %v, want %v", got, []string{newer, older})
		}
	})
}

func TestManyHiddenPostsDoNotEndAListEarly(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
		ada := s.signUp(0, "ada")
		older := s.post(0, ada, "older")
		time.Sleep(5 * time.Millisecond)
		for range 2200 { // more than one page request scans
			s.expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "x", "visibility": "followers"}, nil)
		}
		newer := s.post(0, ada, "newer")
		var first page
		if s.expect(http.StatusOK, 0, nil, "GET", "/v1/timelines/public", nil, &first); !slices.Equal(first.texts(), []string{"newer", "older"}) {
			t.Errorf("the first page of the public timeline has %q", first.texts())
		}
		for _, path := range []string{"/api/v1/timelines/public", "/api/v1/accounts/" + ada.ID + "/statuses"} {
			if got := s.appSees(0, nil, path+"?max_id="+newer); !slices.Equal(got, []string{older}) {
				t.Errorf("%s has %v below the newer post, want %s", path, got, older)
			}
			if got := s.appSees(0, nil, path+"?min_id="+older); !slices.Equal(got, []string{newer}) {
				t.Errorf("%s has %v above the older post, want %s", path, got, newer)
			}
		}
	})
}
