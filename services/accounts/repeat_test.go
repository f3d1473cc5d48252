package accounts_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// justSplit cuts node 0 off, without the time to notice it.
func justSplit(s *simcluster.Simulation) (heal func()) {
	s.Settle()
	s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
	return func() {
		s.Net.Heal()
		s.Converge()
		s.Settle()
	}
}

func TestARepeatWinsOverARemovalOnTheOtherSideOfASplit(t *testing.T) {
	t.Parallel()
	for _, side := range []int{0, 1} {
		simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
			s.AllowOneCopy()
			ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(0, "bob"), s.SignUp(0, "eve")
			post := s.Post(0, bob, "hello")
			var list struct{ ID string }
			s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/lists", map[string]string{"title": "friends"}, &list)
			choices := []struct{ path, listedAt, as string }{
				{"/v1/users/me/following/" + bob.ID, "/v1/users/" + bob.ID + "/followers", ada.ID},
				{"/v1/posts/" + post + "/like", "/v1/posts/" + post + "/likes", ada.ID},
				{"/v1/posts/" + post + "/bookmark", "/v1/bookmarks", post},
				{"/v1/lists/" + list.ID + "/members/" + bob.ID, "/v1/lists/" + list.ID + "/members", bob.ID},
				{"/v1/users/me/blocks/" + eve.ID, "/v1/users/me/blocks", eve.ID},
				{"/v1/users/me/mutes/" + eve.ID, "/v1/users/me/mutes", eve.ID},
				{"/v1/users/me/blocked-domains/far.example", "/v1/users/me/blocked-domains", "far.example"},
			}
			all := func(node int, method string) {
				device := &simcluster.Account{ID: ada.ID, Session: ada.Session} // which has seen no writes
				for _, c := range choices {
					s.Expect(http.StatusNoContent, node, device, method, c.path, nil, nil)
				}
			}
			areListed := func(want bool) {
				for _, c := range choices {
					if got := s.Send(2, ada, "GET", c.listedAt, "").Body.String(); strings.Contains(got, c.as) != want {
						s.T.Errorf("%s is %s", c.listedAt, got)
					}
				}
			}
			all(0, "PUT")
			heal := justSplit(s)
			all(side, "DELETE")
			time.Sleep(2 * time.Second)
			all(1-side, "PUT")
			heal()
			areListed(true)
			all(0, "DELETE")
			s.Settle()
			areListed(false)
		})
	}
}

func TestARepeatNotifiesNobodyAndKeepsAnApproval(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := lockedAndFollowed(s)
		like := "/v1/posts/" + s.Post(0, bob, "hello") + "/like"
		var first string
		for i := range 3 {
			s.Expect(http.StatusNoContent, i, ada, "PUT", "/v1/users/me/following/"+bob.ID, nil, nil)
			s.Expect(http.StatusNoContent, i, ada, "PUT", like, nil, nil)
			s.Settle()
			var inbox struct{ Items []struct{ ID string } }
			if s.Expect(http.StatusOK, 0, bob, "GET", "/v1/notifications", nil, &inbox); i == 0 {
				first = fmt.Sprint(inbox.Items)
			}
			s.Equal(first, inbox.Items)
			s.Lists(0, bob, "/v1/users/me/followers", "ada")
		}
	})
}

// The follower's new reverse index row can reach a node before the removal does.
func TestARemovedFollowerWhoRepeatsTheFollowNeedsANewApproval(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Seeds(24) {
		jitter := simnet.Options{Seed: uint64(seed), MaxDelay: 100 * time.Millisecond}
		simcluster.Simulate(t, 3, jitter, func(s *simcluster.Simulation) {
			s.AllowOneCopy()
			ada, bob := lockedAndFollowed(s)
			heal, side := justSplit(s), seed%2
			s.Expect(http.StatusNoContent, side, bob, "DELETE", "/v1/users/me/followers/"+ada.ID, nil, nil)
			time.Sleep(2 * time.Second)
			s.Expect(http.StatusNoContent, 1-side, ada, "PUT", "/v1/users/me/following/"+bob.ID, nil, nil)
			heal()
			s.Lists(2, bob, "/v1/users/me/followers")
			s.Lists(2, bob, "/v1/users/me/follow-requests", "ada")
		})
	}
}

// lockedAndFollowed returns an account, and a locked one that has approved it as a follower.
func lockedAndFollowed(s *simcluster.Simulation) (ada, bob *simcluster.Account) {
	ada, bob = s.SignUp(0, "ada"), s.SignUp(0, "bob")
	s.Expect(http.StatusOK, 0, bob, "PATCH", "/v1/users/me", map[string]bool{"locked": true}, nil)
	s.Settle()
	s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/me/following/"+bob.ID, nil, nil)
	s.Settle()
	s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/users/me/follow-requests/"+ada.ID, nil, nil)
	s.Settle()
	return ada, bob
}
