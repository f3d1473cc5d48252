package accounts_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/testnet/simcluster"
)

// inHalves runs a test on four nodes that each own everything.
func inHalves(t *testing.T, test func(*simcluster.Simulation)) {
	t.Parallel()
	simcluster.Layout{Nodes: 4, Copies: 4}.Simulate(t, simcluster.LAN, test)
}

// splitInHalves separates nodes 0 and 1 from nodes 2 and 3.
func splitInHalves(s *simcluster.Simulation) (heal func()) {
	s.Settle()
	s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name, s.Nodes[1].Name}, []p2p.NodeID{s.Nodes[2].Name, s.Nodes[3].Name})
	s.Settle()
	return s.Heal
}

// act sends a request from a device that has seen no writes, and lets a second pass.
func act(s *simcluster.Simulation, node int, who *simcluster.Account, method, path string) {
	s.T.Helper()
	if status := s.Do(node, &simcluster.Account{ID: who.ID, Session: who.Session}, method, path, nil, nil); status >= 300 {
		s.T.Errorf("%s %s: %d", method, path, status)
	}
	time.Sleep(time.Second)
}

func TestTheLaterOfSwitchingOnAndOffWinsAfterASplit(t *testing.T) {
	for _, order := range [][2]string{{"PUT", "DELETE"}, {"DELETE", "PUT"}} {
		for _, first := range []int{0, 2} {
			t.Run(fmt.Sprint(order[1], " after node ", first), func(t *testing.T) {
				inHalves(t, func(s *simcluster.Simulation) {
					ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(0, "bob"), s.SignUp(0, "eve")
					post, own := s.Post(0, bob, "hello"), s.Post(0, ada, "mine")
					var list struct{ ID string }
					s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
					switches := []struct{ path, listedAt, as string }{
						{"/v1/users/me/following/" + bob.ID, "/v1/users/" + bob.ID + "/followers", ada.ID},
						{"/v1/posts/" + post + "/like", "/v1/posts/" + post + "/likes", ada.ID},
						{"/v1/posts/" + post + "/repost", "/v1/users/" + ada.ID + "/posts", post},
						{"/v1/posts/" + post + "/bookmark", "/v1/bookmarks", post},
						{"/v1/posts/" + own + "/pin", "/v1/users/" + ada.ID + "/pins", own},
						{"/v1/lists/" + list.ID + "/members/" + bob.ID, "/v1/lists/" + list.ID + "/members", bob.ID},
						{"/v1/users/me/blocks/" + eve.ID, "/v1/users/me/blocks", eve.ID},
						{"/v1/users/me/mutes/" + eve.ID, "/v1/users/me/mutes", eve.ID},
						{"/v1/users/me/blocked-domains/far.example", "/v1/users/me/blocked-domains", "far.example"},
					}
					heal := splitInHalves(s)
					for _, c := range switches {
						act(s, first, ada, order[0], c.path)
						act(s, 2-first, ada, order[1], c.path)
					}
					heal()
					for _, c := range switches {
						got := s.Send(1, ada, "GET", c.listedAt, "")
						if got.Code != http.StatusOK || strings.Contains(got.Body.String(), c.as) != (order[1] == "PUT") {
							t.Errorf("%s is %s", c.listedAt, got.Body)
						}
					}
				})
			})
		}
	}
}

func TestAnEarlierApprovalLosesToWhateverEndsItOnTheOtherSide(t *testing.T) {
	for name, end := range map[string]func(s *simcluster.Simulation, ada, bob *simcluster.Account){
		"a removal": func(s *simcluster.Simulation, ada, bob *simcluster.Account) {
			act(s, 2, bob, "PUT", "/v1/users/me/follow-requests/"+ada.ID)
			act(s, 2, bob, "DELETE", "/v1/users/me/followers/"+ada.ID)
		},
		"a refusal": func(s *simcluster.Simulation, ada, bob *simcluster.Account) {
			act(s, 2, bob, "DELETE", "/v1/users/me/follow-requests/"+ada.ID)
		},
		"a withdrawal": func(s *simcluster.Simulation, ada, bob *simcluster.Account) {
			act(s, 2, ada, "DELETE", "/v1/users/me/following/"+bob.ID)
		},
		"a block that is lifted": func(s *simcluster.Simulation, ada, bob *simcluster.Account) {
			act(s, 2, bob, "PUT", "/v1/users/me/blocks/"+ada.ID)
			act(s, 2, bob, "DELETE", "/v1/users/me/blocks/"+ada.ID)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inHalves(t, func(s *simcluster.Simulation) {
				ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
				s.Expect(http.StatusOK, 0, bob, "PATCH", "/v1/users/me", map[string]bool{"locked": true}, nil)
				s.Settle()
				act(s, 0, ada, "PUT", "/v1/users/me/following/"+bob.ID)
				heal := splitInHalves(s)
				act(s, 0, bob, "PUT", "/v1/users/me/follow-requests/"+ada.ID)
				end(s, ada, bob)
				secret := s.Publish(2, bob, "for followers", "", "followers")
				heal()
				for node := range s.Nodes {
					s.Lists(node, bob, "/v1/users/me/followers")
					s.Lists(node, bob, "/v1/users/me/follow-requests")
					s.Expect(http.StatusNotFound, node, ada, "GET", "/v1/posts/"+secret, nil, nil)
				}
			})
		})
	}
}

func TestARepeatedApprovalWinsOverAnEarlierRemovalOnTheOtherSide(t *testing.T) {
	inHalves(t, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
		s.Expect(http.StatusOK, 0, bob, "PATCH", "/v1/users/me", map[string]bool{"locked": true}, nil)
		s.Settle()
		act(s, 0, ada, "PUT", "/v1/users/me/following/"+bob.ID)
		act(s, 0, bob, "PUT", "/v1/users/me/follow-requests/"+ada.ID)
		heal := splitInHalves(s)
		act(s, 0, bob, "DELETE", "/v1/users/me/followers/"+ada.ID)
		act(s, 2, bob, "PUT", "/v1/users/me/follow-requests/"+ada.ID)
		heal()
		for node := range s.Nodes {
			s.Lists(node, bob, "/v1/users/me/followers", "ada")
		}
	})
}

func TestALiftedBlockEndsAFollowThatItNeverSaw(t *testing.T) {
	inHalves(t, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(0, "bob")
		heal := splitInHalves(s)
		act(s, 0, ada, "PUT", "/v1/users/me/following/"+bob.ID)
		act(s, 2, bob, "PUT", "/v1/users/me/blocks/"+ada.ID)
		act(s, 2, bob, "DELETE", "/v1/users/me/blocks/"+ada.ID)
		heal()
		s.Lists(1, ada, "/v1/users/me/following")
	})
}

func TestABlockLeavesNoTraceInThePublicFeed(t *testing.T) {
	inHalves(t, func(s *simcluster.Simulation) {
		bob, eve := s.SignUp(0, "bob"), s.SignUp(0, "eve")
		s.Settle()
		feed := s.PublicConsumer()
		feed.Read(1, 0)
		feed.Lines = ""
		act(s, 1, bob, "PUT", "/v1/users/me/blocks/"+eve.ID)
		post := s.Post(1, bob, "after the block")
		s.Settle()
		if feed.Read(1, 0); strings.Contains(feed.Lines, eve.ID) || !strings.Contains(feed.Lines, post) {
			t.Errorf("the public feed has %s", feed.Lines)
		}
	})
}
