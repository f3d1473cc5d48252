package accounts_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/testnet/simcluster"
)

func befriend(s *simcluster.Simulation, i int, who *simcluster.Account, friend, state string) {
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
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, cyd := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "cyd")
		befriend(s, 0, ada, "@bob", "requested")
		befriend(s, 1, ada, "@bob", "requested")
		s.ListsEverywhere(bob, "/v1/users/@bob/friend-requests", "ada")
		s.ListsEverywhere(ada, "/v1/users/@ada/friend-requests?direction=out", "bob")
		s.ListsEverywhere(nil, "/v1/users/@ada/friends")
		s.Expect(http.StatusForbidden, 0, ada, "GET", "/v1/users/@bob/friend-requests", nil, nil)
		s.Expect(http.StatusUnauthorized, 0, nil, "GET", "/v1/users/@bob/friend-requests", nil, nil)

		befriend(s, 2, bob, "@ada", "friends")
		s.ListsEverywhere(nil, "/v1/users/@ada/friends", "bob")
		s.ListsEverywhere(nil, "/v1/users/@bob/friends", "ada")
		s.ListsEverywhere(bob, "/v1/users/@bob/friend-requests")

		// Removing a friend on one side ends the friendship on both. One request is declined and
		// another withdrawn; a declined request may be sent again.
		s.Expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/users/@ada/friends/@bob", nil, nil)
		s.ListsEverywhere(nil, "/v1/users/@bob/friends")
		s.ListsEverywhere(nil, "/v1/users/@ada/friends")
		befriend(s, 2, cyd, "@ada", "requested")
		s.Lists(0, ada, "/v1/users/@ada/friend-requests", "cyd")
		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/@ada/friends/@cyd", nil, nil)
		s.ListsEverywhere(ada, "/v1/users/@ada/friend-requests")
		s.ListsEverywhere(cyd, "/v1/users/@cyd/friend-requests?direction=out")
		befriend(s, 0, cyd, "@ada", "requested")
		s.Lists(1, ada, "/v1/users/@ada/friend-requests", "cyd")
		s.Expect(http.StatusNoContent, 1, cyd, "DELETE", "/v1/users/@cyd/friends/@ada", nil, nil)
		s.ListsEverywhere(ada, "/v1/users/@ada/friend-requests")

		// Accounts that follow each other are friends too.
		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/following/@cyd", nil, nil)
		s.Expect(http.StatusNoContent, 1, cyd, "PUT", "/v1/users/@cyd/following/@ada", nil, nil)
		s.ListsEverywhere(nil, "/v1/users/@ada/friends", "cyd")
	})
}

func TestBlockSeparatesAccountsOnEveryNodeAndUnblockRestoresNothing(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, cyd := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "cyd")
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		s.Expect(http.StatusNoContent, 2, cyd, "PUT", "/v1/users/@cyd/following/@ada", nil, nil)
		befriend(s, 2, ada, "@bob", "requested")
		befriend(s, 2, bob, "@ada", "friends")
		adas, bobs := s.Post(0, ada, "by ada"), s.Post(1, bob, "by bob")
		s.HomeShows(2, bob, "by bob", "by ada")
		s.HomeShows(2, ada, "by bob", "by ada")

		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
		s.Expect(http.StatusNoContent, 2, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
		s.ListsEverywhere(ada, "/v1/users/@ada/blocks", "bob")
		for _, path := range []string{"/v1/users/@ada/following", "/v1/users/@ada/friends", "/v1/users/@bob/followers", "/v1/users/@bob/following", "/v1/users/@bob/friends"} {
			s.ListsEverywhere(nil, path)
		}
		s.ListsEverywhere(nil, "/v1/users/@ada/followers", "cyd")
		for i := range 3 {
			s.HomeShows(i, ada, "by ada")
			s.HomeShows(i, bob, "by bob")
			s.Eventually("neither sees the other's post", func() error {
				if code := s.Do(i, bob, "GET", "/v1/posts/"+adas, nil, nil); code != http.StatusNotFound {
					return fmt.Errorf("bob gets ada's post: %d", code)
				}
				if code := s.Do(i, ada, "GET", "/v1/posts/"+bobs, nil, nil); code != http.StatusNotFound {
					return fmt.Errorf("ada gets bob's post: %d", code)
				}
				return nil
			})
			var public simcluster.PostPage
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/timelines/public", nil, &public)
			if !slices.Equal(public.Texts(), []string{"by ada"}) {
				t.Errorf("node %d: public shows %q to ada", i, public.Texts())
			}
			var theirs simcluster.PostPage
			s.Expect(http.StatusOK, i, bob, "GET", "/v1/users/@ada/posts", nil, &theirs)
			if len(theirs.Texts()) > 0 {
				t.Errorf("node %d: ada's page shows %q to bob", i, theirs.Texts())
			}
			s.Expect(http.StatusOK, i, cyd, "GET", "/v1/posts/"+bobs, nil, nil)
			s.Expect(http.StatusForbidden, i, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
			s.Expect(http.StatusForbidden, i, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
			s.Expect(http.StatusForbidden, i, bob, "POST", "/v1/users/@bob/friends", map[string]string{"friend": "@ada"}, nil)
			s.Expect(http.StatusUnprocessableEntity, i, bob, "POST", "/v1/posts", map[string]string{"text": "to you", "reply_to": adas}, nil)
			s.Expect(http.StatusForbidden, i, bob, "GET", "/v1/users/@ada/blocks", nil, nil)
		}

		s.Expect(http.StatusNoContent, 0, ada, "DELETE", "/v1/users/@ada/blocks/@bob", nil, nil)
		s.ListsEverywhere(ada, "/v1/users/@ada/blocks")
		for i := range 3 {
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/posts/"+bobs, nil, nil)
			s.HomeShows(i, ada, "by ada")
			s.ListsEverywhere(nil, "/v1/users/@bob/friends")
		}
		s.Eventually("bob sees ada's post", func() error {
			if code := s.Do(1, bob, "GET", "/v1/posts/"+adas, nil, nil); code != http.StatusOK {
				return fmt.Errorf("%d", code)
			}
			return nil
		})
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
		s.HomeShows(0, bob, "by bob", "by ada")
	})
}

// The reads send no session token, which would make a node wait for writes that it lacks.
func TestDeletionsAndBlocksApplyEverywhereOnceAcknowledged(t *testing.T) {
	t.Parallel()
	for through := range 3 {
		t.Run(fmt.Sprint("node-", through), func(t *testing.T) {
			simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
				ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
				deleted, blocked := s.Post(0, ada, "one"), s.Post(1, ada, "two")
				s.Converge()
				hidden := func(path string, reader *simcluster.Account) {
					for i := range 3 {
						s.Expect(http.StatusNotFound, i, reader, "GET", path, nil, nil)
					}
				}
				s.Expect(http.StatusNoContent, through, ada, "DELETE", "/v1/posts/"+deleted, nil, nil)
				hidden("/v1/posts/"+deleted, nil)
				s.Expect(http.StatusNoContent, through, ada, "PUT", "/v1/users/@ada/blocks/@bob", nil, nil)
				hidden("/v1/posts/"+blocked, &simcluster.Account{Session: bob.Session})
				s.Expect(http.StatusNoContent, through, ada, "DELETE", "/v1/users/@ada", simcluster.Proof, nil)
				hidden("/v1/users/"+ada.ID, nil)
			})
		})
	}
}

func TestBlockAppliesOnNodeThatWasDown(t *testing.T) {
	t.Parallel()
	for victim := range 3 {
		t.Run(fmt.Sprint("node-", victim), func(t *testing.T) {
			simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
				ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
				s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/@ada", nil, nil)
				befriend(s, 0, ada, "@bob", "requested")
				befriend(s, 0, bob, "@ada", "friends")
				adas := s.Post(0, ada, "by ada")
				s.HomeShows(victim, bob, "by ada")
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
				s.ListsEverywhere(nil, "/v1/users/@ada/followers")
				s.ListsEverywhere(nil, "/v1/users/@bob/friends")
				s.ListsEverywhere(nil, "/v1/users/@ada/friends")
				for i := range s.Nodes {
					s.HomeShows(i, bob)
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
			simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) { blockDuringSplit(s, blocker) })
		})
	}
}

// blockDuringSplit blocks an account on a node that is cut off while, on the other nodes, the two
// accounts interact in ways that the block forbids.
func blockDuringSplit(s *simcluster.Simulation, blocker int) {
	s.AllowOneCopy()
	one, other := (blocker+1)%3, (blocker+2)%3
	ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
	s.Converge()
	s.Net.Partition([]p2p.NodeID{s.Nodes[blocker].Name}, []p2p.NodeID{s.Nodes[one].Name, s.Nodes[other].Name})
	time.Sleep(5 * time.Second)
	ada.Seen, bob.Seen = "", "" // new sessions, since the old ones list writes on the other side of the split
	s.Expect(http.StatusNoContent, blocker, ada, "PUT", "/v1/users/"+ada.ID+"/blocks/"+bob.ID, nil, nil)
	s.Expect(http.StatusNoContent, one, bob, "PUT", "/v1/users/"+bob.ID+"/following/"+ada.ID, nil, nil)
	befriend(s, other, bob, ada.ID, "requested")
	device := &simcluster.Account{ID: ada.ID, Session: ada.Session}
	s.Expect(http.StatusNoContent, one, device, "PUT", "/v1/users/"+ada.ID+"/following/"+bob.ID, nil, nil)
	s.Lists(other, nil, "/v1/users/"+ada.ID+"/friends", "bob")
	s.Net.Heal()
	s.Converge()
	ada.Seen, bob.Seen = "", ""
	for _, path := range []string{"@ada/following", "@ada/followers", "@bob/following", "@bob/followers", "@ada/friends"} {
		s.ListsEverywhere(nil, "/v1/users/"+path)
	}
	s.ListsEverywhere(bob, "/v1/users/@bob/friend-requests?direction=out")
	s.ListsEverywhere(ada, "/v1/users/@ada/blocks", "bob")
}

func TestMutedAccountIsHiddenFromTimelinesButStaysFollowed(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		bobs := s.Post(1, bob, "by bob")
		s.HomeShows(2, ada, "by bob")
		s.Expect(http.StatusNoContent, 1, ada, "PUT", "/v1/users/@ada/mutes/@bob", nil, nil)
		for i := range 3 {
			s.HomeShows(i, ada)
			s.Lists(i, ada, "/v1/users/@ada/mutes", "bob")
			s.Lists(i, ada, "/v1/users/@ada/following", "bob")
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/posts/"+bobs, nil, nil)
			var public, theirs simcluster.PostPage
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/timelines/public", nil, &public)
			s.Expect(http.StatusOK, i, ada, "GET", "/v1/users/@bob/posts", nil, &theirs)
			if len(public.Items) != 0 || len(theirs.Items) != 1 {
				t.Errorf("node %d: ada sees %d posts in public and %d of bob's", i, len(public.Items), len(theirs.Items))
			}
			s.Expect(http.StatusForbidden, i, bob, "GET", "/v1/users/@ada/mutes", nil, nil)
		}
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/users/@ada/mutes/@bob", nil, nil)
		s.HomeShows(0, ada, "by bob")
	})
}

func TestGraphCountsSuggestionsAndPathsWorkOnEveryNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		who := map[string]*simcluster.Account{}
		for i, name := range []string{"ada", "bob", "cyd", "dan", "eve", "fay"} {
			who[name] = s.SignUp(i%3, name)
		}
		// ada → bob, cyd → dan → eve; cyd → ada; fay is alone.
		for i, edge := range [][2]string{{"ada", "bob"}, {"ada", "cyd"}, {"bob", "dan"}, {"cyd", "dan"}, {"cyd", "ada"}, {"dan", "eve"}} {
			s.Expect(http.StatusNoContent, i%3, who[edge[0]], "PUT", "/v1/users/@"+edge[0]+"/following/@"+edge[1], nil, nil)
		}
		s.ListsEverywhere(nil, "/v1/users/@dan/followers", "bob", "cyd")
		s.ListsEverywhere(nil, "/v1/users/@eve/followers", "dan")
		s.ListsEverywhere(nil, "/v1/users/@ada/followers", "cyd")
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
			s.Lists(i, nil, "/v1/users/@bob/mutuals/@cyd", "ada")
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
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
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
