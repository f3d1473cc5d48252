package discovery_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"grapevine/testnet/simcluster"
)

// trends is the reply of GET /v1/trends/tags.
type trends struct {
	Items []struct {
		Tag     string  `json:"tag"`
		Posts   int     `json:"posts"`
		Authors int     `json:"authors"`
		Score   float64 `json:"score"`
	} `json:"items"`
	Shards struct {
		Asked    int `json:"asked"`
		Answered int `json:"answered"`
	} `json:"shards"`
}

// trending waits until exactly these tags trend on a node, each as "tag posts
// authors", counted in all partitions.
func trending(s *simcluster.Simulation, i int, want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d shows the trends", i), func() error {
		var page trends
		if code := s.Do(i, nil, "GET", "/v1/trends/tags?limit=100", nil, &page); code != http.StatusOK {
			return fmt.Errorf("status %d", code) // no node has counts yet
		}
		var got []string
		for _, item := range page.Items {
			got = append(got, fmt.Sprint(item.Tag, " ", item.Posts, " ", item.Authors))
		}
		if !slices.Equal(got, want) || page.Shards.Answered != page.Shards.Asked {
			return fmt.Errorf("%q of %+v, want %q", got, page.Shards, want)
		}
		return nil
	})
}

func TestTagsTrendByAuthorCountOnAllNodesAndAfterCrash(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		first := s.Post(0, ada, "one #wine of #Port")
		s.Post(1, bob, "another #Wine")
		s.Post(2, eve, "a third #wine")
		for i := range 6 {
			s.Post(i%3, eve, fmt.Sprintf("loud #noise %d", i))
		}
		s.Expect(http.StatusCreated, 2, ada, "POST", "/v1/posts", map[string]string{"text": "hidden #wine", "visibility": "followers"}, nil)
		for i := range 3 {
			trending(s, i, "wine 3 3", "noise 6 1", "port 1 1")
		}

		s.Expect(http.StatusOK, 1, ada, "PATCH", "/v1/posts/"+first, map[string]string{"text": "rather #Port and #rum"}, nil)
		for i := range 3 {
			trending(s, i, "wine 2 2", "noise 6 1", "port 1 1", "rum 1 1")
		}
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/posts/"+first, nil, nil)
		s.Crash(1)
		for _, i := range []int{0, 2} {
			trending(s, i, "wine 2 2", "noise 6 1")
		}
		s.Post(0, ada, "for those that are left #wine")
		s.Start(1) // with no counts; it rebuilds them from its rows
		s.Converge()
		trending(s, 1, "wine 3 3", "noise 6 1")
		s.Expect(http.StatusNoContent, 0, eve, "DELETE", "/v1/users/@eve", simcluster.Proof, nil)
		for i := range 3 {
			trending(s, i, "wine 2 2")
		}
	})
}

func TestFailedOverPartitionIsNeverCountedTwice(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 4, simcluster.LAN, func(s *simcluster.Simulation) {
		var authors []*simcluster.Account
		for i := range 8 {
			authors = append(authors, s.SignUp(i%4, fmt.Sprintf("user%d", i)))
		}
		for i, a := range authors {
			s.Post(i%4, a, "a #grape")
		}
		trending(s, 0, "grape 8 8")
		s.Crash(3) // other nodes now serve its partitions
		for i := range 3 {
			trending(s, i, "grape 8 8")
		}
	})
}
