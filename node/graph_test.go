package node_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
)

// listed is the usernames in a list.
type listed struct {
	Items []struct {
		Username string `json:"username"`
		User     struct {
			Username string `json:"username"`
		} `json:"user"`
	} `json:"items"`
}

func (n listed) all() []string {
	out := []string{}
	for _, item := range n.Items {
		out = append(out, item.Username+item.User.Username)
	}
	slices.Sort(out)
	return out
}

// lists waits until a list on a node names exactly these users.
func (s *simulation) lists(i int, who *account, path string, want ...string) {
	s.T.Helper()
	s.Eventually(fmt.Sprintf("node %d lists %s", i, path), func() error {
		var got listed
		s.Expect(http.StatusOK, i, who, "GET", path, nil, &got)
		slices.Sort(want)
		if !slices.Equal(got.all(), want) {
			return fmt.Errorf("%q, want %q", got.all(), want)
		}
		return nil
	})
}

// everywhere is like lists, on all nodes.
func (s *simulation) everywhere(who *account, path string, want ...string) {
	s.T.Helper()
	for i := range s.Nodes {
		s.lists(i, who, path, want...)
	}
}

func (s *simulation) befriend(i int, who *account, friend, state string) {
	s.T.Helper()
	var reply struct {
		State string `json:"state"`
	}
	s.Expect(http.StatusCreated, i, who, "POST", "/v1/users/"+who.ID+"/friends", map[string]string{"friend": friend}, &reply)
	if reply.State != state {
		s.T.Errorf("asking %s gives %q, want %q", friend, reply.State, state)
	}
}

func TestFriendRequestsWorkThroughAnyNode(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada, bob, cyd := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "cyd")
		s.befriend(0, ada, "@bob", "requested")
		s.befriend(1, ada, "@bob", "requested")
		s.everywhere(bob, "/v1/users/@bob/friend-requests", "ada")
		s.everywhere(ada, "/v1/users/@ada/friend-requests?direction=out", "bob")
		s.everywhere(nil, "/v1/users/@ada/friends")
		s.Expect(http.StatusForbidden, 0, ada, "GET", "/v1/users/@bob/friend-requests", nil, nil)
		s.Expect(http.StatusUnauthorized, 0, nil, "GET", "/v1/users/@bob/friend-requests", nil, nil)

		s.befriend(2, bob, "@ada", "friends")
		s.everywhere(nil, "/v1/users/@ada/friends", "bob")
		s.everywhere(nil, "/v1/users/@bob/friends", "ada")
		s.everywhere(bob, "/v1/users/@bob/friend-requests")

		// Removing a friend on one side ends the friendship on both. One request is declined and
		// another withdrawn; a declined request may be sent again.
		s.Expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/users/@ada/friends/@bob", nil, nil)
		s.everywhere(nil, "/v1/users/@bob/friends")
		s.everywhere(nil, "/v1/users/@ada/friends")
		s.befriend(2, cyd, "@ada", "requested")
		s.lists(0, ada, "/v1/users/@ada/friend-requests", "cyd")
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/@ada/friends/@cyd", nil, nil)
		s.everywhere(ada, "/v1/users/@ada/friend-requests")
		s.everywhere(cyd, "/v1/users/@cyd/friend-requests?direction=out")
		s.befriend(0, cyd, "@ada", "requested")
		s.lists(1, ada, "/v1/users/@ada/friend-requests", "cyd")
		s.Expect(http.StatusNoContent, 1, cyd, "DELETE", "/v1/users/@cyd/friends/@ada", nil, nil)
		s.everywhere(ada, "/v1/users/@ada/friend-requests")

		// Accounts that follow each other are friends too.
		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/following/@cyd", nil, nil)
		s.Expect(http.StatusNoContent, 1, cyd, "PUT", "/v1/users/@cyd/following/@ada", nil, nil)
		s.everywhere(nil, "/v1/users/@ada/friends", "cyd")
	})
}

func TestBlockSeparatesAccountsOnEveryNodeAndUnblockRestoresNothing(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada, bob, cyd := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "cyd")
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		s.Expect(http.StatusNoContent, 2, cyd, "PUT", "/v1/users/@cyd/following/@ada", nil, nil)
		s.befriend(2, ada, "@bob", "requested")
		s.befriend(2, bob, "@ada", "friends")
		adas, bobs := s.Post(0, ada, "by ada"), s.Post(1, bob, "by bob")
		s.homeShows(2, bob, "by bob", "by ada")
		s.homeShows(2, ada, "by bob", "by ada")

		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
		s.everywhere(ada, "/v1/users/@ada/blocks", "bob")
		for _, path := range []string{"/v1/users/@ada/following", "/v1/users/@ada/friends", "/v1/users/@bob/followers", "/v1/users/@bob/following", "/v1/users/@bob/friends"} {
			s.everywhere(nil, path)
		}
		s.everywhere(nil, "/v1/users/@ada/followers", "cyd")
		for i := range 3 {
			s.homeShows(i, ada, "by ada")
			s.homeShows(i, bob, "by bob")
			s.Eventually("neither sees the other's post", func() error {
				if code := s.Do(i, bob, "GET", "/v1/posts/"+adas, nil, nil); code != http.StatusNotFound {
					return fmt.Errorf("bob gets ada's post: %d", code)
				}
				if code := s.Do(i, ada, "GET", "/v1/posts/"+bobs, nil, nil); code != http.StatusNotFound {
					return fmt.Errorf("ada gets bob's post: %d", code)
				}
				return nil
			})
			var public page
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/timelines/public", nil, &public)
			if !slices.Equal(public.texts(), []string{"by ada"}) {
				t.Errorf("node %d: public shows %q to ada", i, public.texts())
			}
			var theirs page
			s.Expect(http.StatusOK, i, bob, "GET", "/v1/users/@ada/posts", nil, &theirs)
			if len(theirs.texts()) > 0 {
				t.Errorf("node %d: ada's page shows %q to bob", i, theirs.texts())
			}
			s.Expect(http.StatusOK, i, cyd, "GET", "/v1/posts/"+bobs, nil, nil)
			s.Expect(http.StatusForbidden, i, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
			s.Expect(http.StatusForbidden, i, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
			s.Expect(http.StatusForbidden, i, bob, "POST", "/v1/users/@bob/friends", map[string]string{"friend": "@ada"}, nil)
			s.Expect(http.StatusUnprocessableEntity, i, bob, "POST", "/v1/posts", map[string]string{"text": "to you", "reply_to": adas}, nil)
			s.Expect(http.StatusForbidden, i, bob, "GET", "/v1/users/@ada/blocks", nil, nil)
		}

		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/@ada/blocks/@bob", nil, nil)
		s.everywhere(ada, "/v1/users/@ada/blocks")
		for i := range 3 {
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/posts/"+bobs, nil, nil)
			s.homeShows(i, ada, "by ada")
			s.everywhere(nil, "/v1/users/@bob/friends")
		}
		s.Eventually("bob sees ada's post", func() error {
			if code := s.Do(1, bob, "GET", "/v1/posts/"+adas, nil, nil); code != http.StatusOK {
				return fmt.Errorf("%d", code)
			}
			return nil
		})
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		s.homeShows(0, bob, "by bob", "by ada")
	})
}

// The reads send no session token, which would make a node wait for writes that it lacks.
func TestDeletionsAndBlocksApplyEverywhereOnceAcknowledged(t *testing.T) {
	t.Parallel()
	for through := range 3 {
		t.Run(fmt.Sprint("node-", through), func(t *testing.T) {
			sharded.simulate(t, lan, func(s *simulation) {
				ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
				deleted, blocked := s.Post(0, ada, "one"), s.Post(1, ada, "two")
				s.Converge()
				hidden := func(path string, reader *account) {
					for i := range 3 {
						s.Expect(http.StatusNotFound, i, reader, "GET", path, nil, nil)
					}
				}
				s.Expect(http.StatusNoContent, through, ada, "DELETE", "/v1/posts/"+deleted, nil, nil)
				hidden("/v1/posts/"+deleted, nil)
				s.Expect(http.StatusNoContent, through, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
				hidden("/v1/posts/"+blocked, &account{Session: bob.Session})
				s.Expect(http.StatusNoContent, through, ada, "DELETE", "/v1/users/@ada", nil, nil)
				hidden("/v1/users/"+ada.ID, nil)
			})
		})
	}
}

func TestBlockAppliesOnNodeThatWasDown(t *testing.T) {
	t.Parallel()
	for victim := range 3 {
		t.Run(fmt.Sprint("node-", victim), func(t *testing.T) {
			sharded.simulate(t, lan, func(s *simulation) {
				ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
				s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
				s.befriend(0, ada, "@bob", "requested")
				s.befriend(0, bob, "@ada", "friends")
				adas := s.Post(0, ada, "by ada")
				s.homeShows(victim, bob, "by ada")
				s.Converge()
				s.Crash(victim)
				ada.Seen, bob.Seen = "", ""
				s.Eventually("the block is taken", func() error {
					if code := s.Do((victim+1)%3, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil); code != http.StatusNoContent {
						return fmt.Errorf("%d", code)
					}
					return nil
				})
				s.Start(victim)
				s.Converge()
				s.everywhere(nil, "/v1/users/@ada/followers")
				s.everywhere(nil, "/v1/users/@bob/friends")
				s.everywhere(nil, "/v1/users/@ada/friends")
				for i := range s.Nodes {
					s.homeShows(i, bob)
					s.Expect(http.StatusNotFound, i, bob, "GET", "/v1/posts/"+adas, nil, nil)
					s.Expect(http.StatusForbidden, i, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
				}
			})
		})
	}
}

func TestBlockWinsOverFollowAfterSplit(t *testing.T) {
	t.Parallel()
	for blocker := range 3 {
		t.Run(fmt.Sprint("block on node ", blocker), func(t *testing.T) {
			simulate(t, 3, lan, func(s *simulation) { s.blockDuringSplit(blocker) })
		})
	}
}

// blockDuringSplit blocks an account on a node that is cut off while, on the other nodes, the two
// accounts interact in ways that the block forbids.
func (s *simulation) blockDuringSplit(blocker int) {
	one, other := (blocker+1)%3, (blocker+2)%3
	ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
	s.Converge()
	s.Net.Partition([]p2p.NodeID{s.Nodes[blocker].Name}, []p2p.NodeID{s.Nodes[one].Name, s.Nodes[other].Name})
	time.Sleep(5 * time.Second)
	ada.Seen, bob.Seen = "", "" // new sessions, since the old ones list writes on the other side of the split
	s.Expect(http.StatusNoContent, blocker, ada, "PUT", "/v1/users/"+ada.ID+"/blocks/"+bob.ID, nil, nil)
	s.Expect(http.StatusNoContent, one, bob, "PUT", "/v1/users/"+bob.ID+"/following/"+ada.ID, nil, nil)
	s.befriend(other, bob, ada.ID, "requested")
	device := &account{ID: ada.ID, Session: ada.Session}
	s.Expect(http.StatusNoContent, one, device, "PUT", "/v1/users/"+ada.ID+"/following/"+bob.ID, nil, nil)
	s.lists(other, nil, "/v1/users/"+ada.ID+"/friends", "bob")
	s.Net.Heal()
	s.Converge()
	ada.Seen, bob.Seen = "", ""
	for _, path := range []string{"@ada/following", "@ada/followers", "@bob/following", "@bob/followers", "@ada/friends"} {
		s.everywhere(nil, "/v1/users/"+path)
	}
	s.everywhere(bob, "/v1/users/@bob/friend-requests?direction=out")
	s.everywhere(ada, "/v1/users/@ada/blocks", "bob")
}

func TestMutedAccountIsHiddenFromTimelinesButStaysFollowed(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		bobs := s.Post(1, bob, "by bob")
		s.homeShows(2, ada, "by bob")
		s.Expect(http.StatusNoContent, 1, ada, "PUT", "/v1/users/@ada/mutes/@bob", nil, nil)
		for i := range 3 {
			s.homeShows(i, ada)
			s.lists(i, ada, "/v1/users/@ada/mutes", "bob")
			s.lists(i, ada, "/v1/users/@ada/following", "bob")
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/posts/"+bobs, nil, nil)
			var public, theirs page
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/timelines/public", nil, &public)
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/users/@bob/posts", nil, &theirs)
			if len(public.Items) != 0 || len(theirs.Items) != 1 {
				t.Errorf("node %d: ada sees %d posts in public and %d of bob's", i, len(public.Items), len(theirs.Items))
			}
			s.Expect(http.StatusForbidden, i, bob, "GET", "/v1/users/@ada/mutes", nil, nil)
		}
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/users/@ada/mutes/@bob", nil, nil)
		s.homeShows(0, ada, "by bob")
	})
}

func TestGraphCountsSuggestionsAndPathsWorkOnEveryNode(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		who := map[string]*account{}
		for i, name := range []string{"ada", "bob", "cyd", "dan", "eve", "fay"} {
			who[name] = s.SignUp(i%3, name)
		}
		// ada → bob, cyd → dan → eve; cyd → ada; fay is alone.
		for i, edge := range [][2]string{{"ada", "bob"}, {"ada", "cyd"}, {"bob", "dan"}, {"cyd", "dan"}, {"cyd", "ada"}, {"dan", "eve"}} {
			s.Expect(http.StatusNoContent, i%3, who[edge[0]], "PUT", "/v1/users/@"+edge[0]+"/following/@"+edge[1], nil, nil)
		}
		s.everywhere(nil, "/v1/users/@dan/followers", "bob", "cyd")
		s.everywhere(nil, "/v1/users/@eve/followers", "dan")
		s.everywhere(nil, "/v1/users/@ada/followers", "cyd")
		for i := range 3 {
			var counts struct {
				Following int `json:"following_count"`
				Followers int `json:"followers_count"`
				Friends   int `json:"friends_count"`
			}
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@ada", nil, &counts)
			if counts.Following != 2 || counts.Followers != 1 || counts.Friends != 1 {
				t.Errorf("node %d counts %+v", i, counts)
			}
			var suggested struct {
				Items []struct {
					User   struct{ Username string }
					Reason struct {
						Common []string
						Count  int
					}
				}
			}
			s.Expect(http.StatusOK, i, who["ada"], "GET", "/v1/users/@ada/suggestions", nil, &suggested)
			if len(suggested.Items) != 1 || suggested.Items[0].User.Username != "dan" || suggested.Items[0].Reason.Count != 2 ||
				!slices.Equal(suggested.Items[0].Reason.Common, []string{"bob", "cyd"}) {
				t.Errorf("node %d suggests %+v", i, suggested)
			}
			var found struct {
				Path []struct{ Username string }
			}
			s.Expect(http.StatusOK, i, nil, "GET", "/v1/users/@cyd/path/@eve", nil, &found)
			if fmt.Sprint(found.Path) != "[{cyd} {dan} {eve}]" {
				t.Errorf("node %d finds the path %v", i, found.Path)
			}
			s.Expect(http.StatusNotFound, i, nil, "GET", "/v1/users/@eve/path/@ada", nil, nil)
			s.Expect(http.StatusNotFound, i, nil, "GET", "/v1/users/@ada/path/@fay", nil, nil)
			s.lists(i, nil, "/v1/users/@bob/mutuals/@cyd", "ada")
			var relation map[string]bool
			s.Expect(http.StatusOK, i, who["ada"], "GET", "/v1/users/@ada/relations/@cyd", nil, &relation)
			if !relation["following"] || !relation["followed_by"] || relation["friends"] || relation["blocking"] {
				t.Errorf("node %d: %v", i, relation)
			}
		}
	})
}

func TestBadInputToTheGraphNamesTheField(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
		ada := s.SignUp(0, "ada")
		for _, c := range []struct {
			want         int
			method, path string
			body         any
		}{
			{http.StatusUnprocessableEntity, "POST", "/v1/users/@ada/friends", map[string]string{"friend": "@ada"}},
			{http.StatusUnprocessableEntity, "POST", "/v1/users/@ada/friends", map[string]string{}},
			{http.StatusNotFound, "POST", "/v1/users/@ada/friends", map[string]string{"friend": "@nobody"}},
			{http.StatusUnprocessableEntity, "PUT", "/v1/users/@ada/blocks/@ada", nil},
			{http.StatusNotFound, "PUT", "/v1/users/@ada/blocks/nobody", nil},
			{http.StatusUnprocessableEntity, "PUT", "/v1/users/@ada/mutes/@ada", nil},
			{http.StatusUnprocessableEntity, "GET", "/v1/users/@ada/suggestions?cursor=x", nil},
			{http.StatusUnprocessableEntity, "GET", "/v1/users/@ada/friends?cursor=x", nil},
			{http.StatusUnprocessableEntity, "GET", "/v1/users/@ada/friend-requests?direction=up", nil},
			{http.StatusNotFound, "GET", "/v1/users/@ada/path/@nobody", nil},
			{http.StatusNotFound, "GET", "/v1/users/@nobody/suggestions", nil},
		} {
			s.Expect(c.want, 0, ada, c.method, c.path, c.body, nil)
		}
	})
}
