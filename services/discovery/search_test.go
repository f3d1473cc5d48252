package discovery_test

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"grapevine/testnet/simcluster"
)

func searchFor(s *simcluster.Simulation, i int, who *simcluster.Account, query string, out any) {
	s.T.Helper()
	s.Expect(http.StatusOK, i, who, "GET", "/v1/search?"+query, nil, out)
}

func TestPostIsSearchableOnAllNodesAndAfterCrash(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		s.Expect(http.StatusNoContent, 2, bob, "PUT", "/v1/users/"+bob.ID+"/following/@ada", nil, nil)
		first := s.Post(0, ada, "The grapes of <wrath> #steinbeck")
		s.Post(1, bob, "a grape a day")
		for text, v := range map[string]string{"grape for @eve": "direct", "grapes for followers": "followers"} {
			s.Expect(http.StatusCreated, 2, ada, "POST", "/v1/posts", map[string]string{"text": text, "visibility": v}, nil)
		}
		for i := range 3 {
			s.Finds(i, nil, "grape", "a grape a day", "The grapes of <wrath> #steinbeck")
			s.Finds(i, eve, "grape", "a grape a day", "The grapes of <wrath> #steinbeck")
			s.Finds(i, bob, "grape", "grapes for followers", "a grape a day", "The grapes of <wrath> #steinbeck")
			s.Finds(i, nil, `"a grape" -wrath`, "a grape a day")
			s.Finds(i, nil, "#Steinbeck", "The grapes of <wrath> #steinbeck")
		}
		var page simcluster.SearchPage
		searchFor(s, 1, nil, "q=grapes+AND+wrath", &page)
		if len(page.Items) != 1 || page.Items[0].Highlight != "The <mark>grapes</mark> of &lt;<mark>wrath</mark>&gt; #steinbeck" {
			t.Errorf("%+v", page)
		}
		searchUsersAndTags(s, ada)

		s.Expect(http.StatusOK, 1, ada, "PATCH", "/v1/posts/"+first, map[string]string{"text": "the raisins"}, nil)
		for i := range 3 {
			s.Finds(i, nil, "raisin", "the raisins")
			s.Finds(i, nil, "wrath")
		}
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/posts/"+first, nil, nil)
		s.Finds(2, ada, "raisin")
		s.Crash(1)
		s.Post(0, bob, "a grape for those that are left")
		for _, i := range []int{0, 2} {
			s.Finds(i, nil, "grape", "a grape for those that are left", "a grape a day")
		}
		s.Start(1) // with an empty index, which it rebuilds from its rows
		s.Converge()
		s.Finds(1, nil, "grape", "a grape for those that are left", "a grape a day")
		s.Expect(http.StatusNoContent, 0, bob, "DELETE", "/v1/users/@bob", simcluster.Proof, nil)
		for i := range 3 {
			s.Finds(i, nil, "grape")
		}
	})
}

// searchUsersAndTags searches for users and tags.
func searchUsersAndTags(s *simcluster.Simulation, ada *simcluster.Account) {
	s.T.Helper()
	for i := range 3 {
		s.Eventually("users and tags are found", func() error {
			var users simcluster.PostPage
			searchFor(s, i, nil, "type=users&q=@AD", &users)
			var tags struct {
				Items []struct {
					Tag   string `json:"tag"`
					Posts int    `json:"posts"`
				} `json:"items"`
			}
			searchFor(s, i, nil, "type=tags&q=stein", &tags)
			if len(users.Items) != 1 || users.Items[0].ID != ada.ID || len(tags.Items) != 1 || tags.Items[0].Tag != "steinbeck" || tags.Items[0].Posts != 1 {
				return fmt.Errorf("users %+v, tags %+v", users, tags)
			}
			return nil
		})
	}
}

func TestInvalidSearchQueryNamesTheError(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		s.Eventually("the index is there", func() error {
			if code := s.Do(0, nil, "GET", "/v1/search?q=a", nil, nil); code != http.StatusOK {
				return fmt.Errorf("status %d", code)
			}
			return nil
		})
		for _, query := range []string{"q=", "q=a&author=@nobody", "q=a&cursor=x", "type=users&q=a&tag=b", "q=%00%FF"} {
			if code := s.Do(0, nil, "GET", "/v1/search?"+query, nil, nil); code != http.StatusUnprocessableEntity && code != http.StatusBadRequest {
				s.T.Errorf("%s: status %d", query, code)
			}
		}
		for _, typed := range []string{"(a", `12" a`, "-a", "a OR", "a b", ":)", "a) \\", "READY OR NOT"} {
			for _, kind := range []string{"posts", "users", "tags"} {
				s.Expect(http.StatusOK, 0, nil, "GET", "/v1/search?type="+kind+"&q="+url.QueryEscape(typed), nil, nil)
			}
		}
	})
}
