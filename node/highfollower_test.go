package node_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// merges waits until a reader's home merges in an author's posts or, if want is false, no
// longer does.
func (s *simulation) merges(i int, reader, author *account, want bool) {
	s.t.Helper()
	s.eventually("the home merges the author", func() error {
		rows, err := s.nodes[i].Store().GetMany(s.t.Context(), []store.Key{schema.Merged(reader.ID, author.ID)})
		if err == nil && rows[0].Exists() != want {
			err = fmt.Errorf("merged on node %d: %t, want %t", i, !want, want)
		}
		return err
	})
}

// TestHomesShowAHighFollowerAuthorOnceOnAllNodes relies on the simulations' push limit: an author
// is high-follower from the third follower on.
func TestHomesShowAHighFollowerAuthorOnceOnAllNodes(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada := s.signUp(0, "ada")
		var readers []*account
		for i, name := range []string{"bob", "eve", "kim"} {
			reader := s.signUp(i, name)
			s.expect(http.StatusNoContent, i, reader, "PUT", "/v1/users/"+reader.ID+"/following/@ada", nil, nil)
			readers = append(readers, reader)
		}
		s.lists(0, nil, "/v1/users/@ada/followers", "bob", "eve", "kim")
		s.post(0, ada, "first")
		s.merges(0, readers[2], ada, true)
		second := s.post(1, ada, "second")
		s.post(2, readers[0], "bob's own")
		late := s.signUp(2, "late")
		s.expect(http.StatusNoContent, 2, late, "PUT", "/v1/users/"+late.ID+"/following/@ada", nil, nil)
		for i := range 3 {
			s.homeShows(i, readers[0], "bob's own", "second", "first")
			s.homeShows(i, readers[1], "second", "first")
			s.homeShows(i, late, "second", "first")
		}
		for reader, want := range map[string]string{
			"@bob": "the home timeline shows it, unless one of the two blocks the other or the reader mutes the author: the author has too many followers",
			"@ada": "the home timeline shows it: it is the reader's own post",
		} {
			if err := checkVerdict(s.explained(1, second+":"+reader), want); err != nil {
				t.Error(err)
			}
		}
		s.expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/posts/"+second, nil, nil)
		s.expect(http.StatusNoContent, 2, readers[1], "DELETE", "/v1/users/@eve/following/@ada", nil, nil)
		for i := range 3 {
			s.homeShows(i, readers[2], "first")
			s.homeShows(i, readers[1])
			s.merges(i, readers[1], ada, false)
		}
		s.expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/users/@ada", nil, nil)
		for i := range 3 {
			s.homeShows(i, readers[2])
			s.merges(i, readers[2], ada, false)
		}
	})
}

// TestAuthorBecomingHighFollowerDuringSplitReachesAllFollowers gives the other side of the split a
// follower and posts that the first side does not know about.
func TestAuthorBecomingHighFollowerDuringSplitReachesAllFollowers(t *testing.T) {
	t.Parallel()
	for lone := range 3 {
		t.Run(fmt.Sprint("node ", lone, " is cut off"), func(t *testing.T) {
			simulate(t, 3, lan, func(s *simulation) { s.highFollowerDuringSplit(lone) })
		})
	}
}

func (s *simulation) highFollowerDuringSplit(lone int) {
	one, other := (lone+1)%3, (lone+2)%3
	ada := s.signUp(0, "ada")
	var readers []*account
	for i, name := range []string{"bob", "eve", "kim", "lea"} {
		readers = append(readers, s.signUp(i%3, name))
	}
	s.converge()
	for _, reader := range readers[:2] {
		s.expect(http.StatusNoContent, one, reader, "PUT", "/v1/users/"+reader.ID+"/following/"+ada.ID, nil, nil)
	}
	s.lists(lone, nil, "/v1/users/@ada/followers", "bob", "eve")
	s.converge()
	s.net.Partition([]p2p.NodeID{s.nodes[lone].id}, []p2p.NodeID{s.nodes[one].id, s.nodes[other].id})
	time.Sleep(5 * time.Second)
	ada.seen, readers[2].seen, readers[3].seen = "", "", "" // new sessions, since the old ones list writes on the other side of the split
	kim, lea, device := readers[2], readers[3], &account{ID: ada.ID, Session: ada.Session}
	s.expect(http.StatusNoContent, one, kim, "PUT", "/v1/users/"+kim.ID+"/following/"+ada.ID, nil, nil)
	s.expect(http.StatusNoContent, lone, lea, "PUT", "/v1/users/"+lea.ID+"/following/"+ada.ID, nil, nil)
	time.Sleep(time.Second)
	s.post(one, ada, "first")
	s.post(lone, device, "second")
	time.Sleep(time.Minute)
	s.post(lone, device, "third")
	s.post(one, ada, "fourth")
	s.net.Heal()
	s.converge()
	ada.seen = ""
	s.post(other, ada, "fifth")
	for _, reader := range readers {
		reader.seen = ""
		for i := range 3 {
			s.homeShows(i, reader, "fifth", "fourth", "third", "second", "first")
			s.merges(i, reader, ada, true)
		}
	}
}
