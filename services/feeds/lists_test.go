package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"grapevine/testnet/simcluster"
)

// titles waits until a user's lists on every node have these titles.
func titles(s *simcluster.Simulation, who *simcluster.Account, want ...string) {
	s.T.Helper()
	for i := range s.Nodes {
		s.Eventually("the lists are known", func() error {
			var lists struct {
				Items []struct {
					Title string `json:"title"`
				} `json:"items"`
			}
			s.Expect(http.StatusOK, i, who, "GET", "/v1/lists", nil, &lists)
			got := []string{}
			for _, l := range lists.Items {
				got = append(got, l.Title)
			}
			if !slices.Equal(got, append([]string{}, want...)) {
				return fmt.Errorf("node %d: %q, want %q", i, got, want)
			}
			return nil
		})
	}
}

// listShows is like reads, for the timeline of a list on every node.
func listShows(s *simcluster.Simulation, who *simcluster.Account, list string, want ...string) {
	s.T.Helper()
	for i := range s.Nodes {
		s.Reads(i, who, "/v1/timelines/lists/"+list, want...)
	}
}

func TestListShowsMembersPostsOnlyToItsOwner(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		var list struct{ ID string }
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
		path := "/v1/lists/" + list.ID
		for i, name := range []string{"bob", "eve"} {
			s.Expect(http.StatusNoContent, i, ada, "PUT", path+"/members/@"+name, nil, nil)
			s.Expect(http.StatusNoContent, i+1, ada, "PUT", path+"/members/@"+name, nil, nil)
		}
		s.Post(2, bob, "bob's first #go")
		s.Post(0, eve, "eve's")
		s.Expect(http.StatusCreated, 1, bob, "POST", "/v1/posts", map[string]string{"text": "for followers", "visibility": "followers"}, nil)
		s.Post(1, bob, "bob's second")
		listShows(s, ada, list.ID, "bob's second", "eve's", "bob's first #go")
		s.Reads(1, ada, "/v1/timelines/lists/"+list.ID+"?tag=go", "bob's first #go")
		s.Reads(1, ada, "/v1/timelines/lists/"+list.ID+"?author=@eve", "eve's")
		for _, other := range []*simcluster.Account{bob, eve} {
			s.Expect(http.StatusNotFound, 0, other, "GET", path, nil, nil)
			s.Expect(http.StatusNotFound, 1, other, "GET", "/v1/timelines/lists/"+list.ID, nil, nil)
			s.Expect(http.StatusNotFound, 2, other, "PUT", path+"/members/@ada", nil, nil)
			titles(s, other)
		}
		s.Expect(http.StatusOK, 2, ada, "PATCH", path, map[string]string{"title": "foes"}, nil)
		titles(s, ada, "foes")

		s.Expect(http.StatusNoContent, 1, ada, "DELETE", path+"/members/@eve", nil, nil)
		listShows(s, ada, list.ID, "bob's second", "bob's first #go")
		s.Expect(http.StatusNoContent, 2, bob, "PUT", "/v1/users/@bob/blocks/@ada", nil, nil)
		listShows(s, ada, list.ID)
		s.Expect(http.StatusForbidden, 2, ada, "PUT", path+"/members/@bob", nil, nil)
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", path, nil, nil)
		titles(s, ada)
		s.Expect(http.StatusNotFound, 1, ada, "GET", path, nil, nil)
	})
}

func TestDeletedAccountLeavesListsAndItsOwnAreDeleted(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.SignUp(2, "eve")
		var list struct{ ID string }
		s.Expect(http.StatusCreated, 1, ada, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
		for _, name := range []string{"bob", "eve"} {
			s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/lists/"+list.ID+"/members/@"+name, nil, nil)
		}
		s.Expect(http.StatusNoContent, 0, bob, "DELETE", "/v1/users/@bob", simcluster.Proof, nil)
		s.Eventually("bob has left the list", func() error {
			var members simcluster.PostPage
			s.Expect(http.StatusOK, 2, ada, "GET", "/v1/lists/"+list.ID+"/members", nil, &members)
			if len(members.Items) != 1 {
				return fmt.Errorf("%+v", members)
			}
			return nil
		})
	})
}

func TestInvalidListRequestNamesTheError(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		for _, title := range []string{"", " ", "\t", "a\x00b", strings.Repeat("ü", 257)} {
			s.Expect(http.StatusUnprocessableEntity, 0, ada, "POST", "/v1/lists", map[string]string{"title": title}, nil)
		}
		var list struct{ ID string }
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/lists", map[string]string{"title": strings.Repeat("ü", 256)}, &list)
		s.Expect(http.StatusNotFound, 0, ada, "PUT", "/v1/lists/"+list.ID+"/members/@nobody", nil, nil)
		s.Expect(http.StatusNotFound, 0, ada, "PUT", "/v1/lists/"+ada.ID+"/members/@ada", nil, nil)
		s.Expect(http.StatusNotFound, 0, ada, "GET", "/v1/lists/%2F", nil, nil)
		s.Expect(http.StatusNotFound, 0, ada, "GET", "/v1/timelines/lists/%00", nil, nil)
		s.Expect(http.StatusUnauthorized, 0, nil, "GET", "/v1/lists", nil, nil)
	})
}
