package content_test

import (
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"testing"

	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// postPage is a page of a list of posts, and tree a thread.
type (
	postPage = social.Page[social.Post]
	tree     = social.Thread[social.Post]
)

func idsOf(posts []social.Post) []string {
	ids := []string{}
	for _, p := range posts {
		ids = append(ids, p.ID)
	}
	return ids
}

// TestConversationWorksAcrossNodesAndSurvivesCrash likes, reposts, replies, tags, mentions, edits
// and deletes, each on a different node. One node crashes in between, and nothing is lost.
func TestConversationWorksAcrossNodesAndSurvivesCrash(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		s.Expect(http.StatusNoContent, 2, eve, "PUT", "/v1/users/@eve/following/@bob", nil, nil)
		root := s.Publish(0, ada, "Hello #Grapes, says @bob", "", social.Public)
		s.Shows(1, bob, "/v1/timelines/mentions", root)

		// Repeated likes and reposts count once, and their author sees them at once on any node.
		for i := range 3 {
			s.Expect(http.StatusNoContent, i, bob, "PUT", "/v1/posts/"+root+"/like", nil, nil)
			s.Expect(http.StatusNoContent, i, bob, "PUT", "/v1/posts/"+root+"/repost", nil, nil)
			var p social.Post
			s.Expect(http.StatusOK, (i+1)%3, bob, "GET", "/v1/posts/"+root, nil, &p)
			if *p.Viewer != (social.PostViewer{Liked: true, Reposted: true}) {
				t.Errorf("bob did %+v", *p.Viewer)
			}
		}
		reply := s.Publish(2, eve, "an answer", root, social.Public)
		nested := s.Publish(0, bob, "to followers", reply, social.Followers)
		for i := range 3 {
			s.Counts(i, nil, root, social.PostCounts{Likes: 1, Reposts: 1, Replies: 1})
			s.Shows(i, nil, "/v1/timelines/tags/grapes", root)
			markedBy(s, i, root, "likes", bob.ID)
			markedBy(s, i, root, "reposts", bob.ID)
			threadIs(s, i, eve, root, nil, reply, nested)
			threadIs(s, i, ada, root, nil, reply) // ada does not follow bob
			threadIs(s, i, eve, nested, []string{root, reply})
		}
		repost := repostIn(s, 2, eve, root)

		s.Crash(1)
		left := []int{0, 2}
		s.Expect(http.StatusNoContent, 2, eve, "PUT", "/v1/posts/"+repost+"/like", nil, nil) // likes the original post
		s.Expect(http.StatusNoContent, 0, bob, "DELETE", "/v1/posts/"+root+"/like", nil, nil)
		s.Expect(http.StatusOK, 2, ada, "PATCH", "/v1/posts/"+root, map[string]string{"text": "Hello #Wine"}, nil)
		for _, i := range left {
			markedBy(s, i, root, "likes", eve.ID)
			s.Shows(i, nil, "/v1/timelines/tags/grapes")
			s.Shows(i, nil, "/v1/timelines/tags/wine", root)
			historyIs(s, i, root, "Hello #Wine", "Hello #Grapes, says @bob")
		}
		s.Expect(http.StatusNoContent, 0, bob, "DELETE", "/v1/posts/"+root+"/repost", nil, nil)
		s.Shows(2, eve, "/v1/timelines/home", nested, reply)
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/posts/"+root+"/repost", nil, nil)
		repostIn(s, 2, eve, root)

		s.Start(1)
		s.Converge()
		s.Expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/posts/"+root, nil, nil)
		for i := range 3 {
			s.Shows(i, eve, "/v1/timelines/home", nested, reply)
			s.Shows(i, nil, "/v1/timelines/tags/wine")
			s.Shows(i, bob, "/v1/timelines/mentions")
			threadIs(s, i, eve, nested, []string{reply})
			s.Expect(http.StatusNotFound, i, eve, "GET", "/v1/posts/"+root+"/history", nil, nil)
			s.Expect(http.StatusNotFound, i, eve, "PUT", "/v1/posts/"+root+"/like", nil, nil)
			s.Expect(http.StatusNotFound, i, eve, "GET", "/v1/posts/"+root+"/thread", nil, nil)
		}
		s.Converge()
	})
}

func markedBy(s *simcluster.Simulation, i int, id, list string, want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d lists %s", i, list), func() error {
		var p social.Page[social.User]
		s.Expect(http.StatusOK, i, nil, "GET", "/v1/posts/"+id+"/"+list, nil, &p)
		var got []string
		for _, u := range p.Items {
			got = append(got, u.ID)
		}
		if !slices.Equal(got, want) {
			return fmt.Errorf("%v, want %v", got, want)
		}
		return nil
	})
}

func threadIs(s *simcluster.Simulation, i int, who *simcluster.Account, id string, above []string, below ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d shows the thread", i), func() error {
		var thread tree
		s.Expect(http.StatusOK, i, who, "GET", "/v1/posts/"+id+"/thread", nil, &thread)
		up, down := idsOf(thread.Ancestors), idsOf(thread.Descendants)
		if thread.Post.ID != id || !slices.Equal(up, above) || !slices.Equal(down, below) {
			return fmt.Errorf("above %v, below %v; want %v and %v", up, down, above, below)
		}
		return nil
	})
}

func historyIs(s *simcluster.Simulation, i int, id string, want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d tells the history", i), func() error {
		var p social.Page[social.PostVersion]
		s.Expect(http.StatusOK, i, nil, "GET", "/v1/posts/"+id+"/history", nil, &p)
		var got []string
		for _, v := range p.Items {
			got = append(got, v.Text)
		}
		if !reflect.DeepEqual(got, want) {
			return fmt.Errorf("%q, want %q", got, want)
		}
		return nil
	})
}

// repostIn waits until a home shows one repost of a post, with the post in it, and
// returns the repost's id.
func repostIn(s *simcluster.Simulation, i int, who *simcluster.Account, original string) (id string) {
	s.T.Helper()
	s.Eventually("a repost is in a home", func() error {
		var p postPage
		s.Expect(http.StatusOK, i, who, "GET", "/v1/timelines/home", nil, &p)
		id = ""
		for _, p := range p.Items {
			if p.RepostOf != original {
				continue
			}
			if id != "" || p.Reposted == nil || p.Reposted.ID != original || p.Reposted.Counts == nil {
				return fmt.Errorf("repost %+v of %+v beside %q", p, p.Reposted, id)
			}
			id = p.ID
		}
		if id == "" {
			return fmt.Errorf("no repost of %s in %v", original, idsOf(p.Items))
		}
		return nil
	})
	return id
}

// TestInvalidPostInputIsReportedOnEveryRoute checks that invalid input never causes a
// server error.
func TestInvalidPostInputIsReportedOnEveryRoute(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		id := s.Publish(0, ada, "x", "", social.Direct)
		for _, c := range []struct {
			want         int
			who          *simcluster.Account
			method, path string
		}{
			{http.StatusUnauthorized, nil, "PUT", "/v1/posts/" + id + "/like"},
			{http.StatusNotFound, nil, "GET", "/v1/posts/" + id + "/likes"},
			{http.StatusNotFound, ada, "PUT", "/v1/posts/nothing/like"},
			{http.StatusNotFound, ada, "DELETE", "/v1/posts/nothing/repost"},
			{http.StatusForbidden, ada, "PUT", "/v1/posts/" + id + "/repost"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/posts/" + id + "/thread?cursor=a.b"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/posts/" + id + "/history?cursor=a"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/posts/" + id + "/thread?limit=0"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/tags/%20"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/home?author=@nobody"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/home?tag=!"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/home?since=yesterday"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/home?replies=maybe"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/mentions?cursor=~x"},
			{http.StatusUnprocessableEntity, ada, "GET", "/v1/timelines/home?since=2026-01-01T00:00:00Z&until=2025-01-01T00:00:00Z"},
			{http.StatusOK, ada, "GET", "/v1/timelines/public?since=0001-01-02T00:00:00Z&until=9999-12-31T23:59:59Z"},
			{http.StatusOK, nil, "GET", "/v1/users/@ada/posts?tag=x&replies=false"},
			{http.StatusUnprocessableEntity, nil, "GET", "/v1/users/@ada/posts?cursor=~" + id},
			{http.StatusUnauthorized, nil, "GET", "/v1/timelines/mentions"},
		} {
			if got := s.Do(0, c.who, c.method, c.path, nil, nil); got != c.want {
				t.Errorf("%s %s: %d, want %d", c.method, c.path, got, c.want)
			}
		}
	})
}
