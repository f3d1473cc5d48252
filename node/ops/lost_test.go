package ops_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// sixOwners has a node 0 that owns nothing, and so survives the loss of any partition.
var sixOwners = simcluster.Layout{Nodes: 7, Copies: 3, Bare: true}

// loseOwnersOf crashes and forgets the owners of a slot, and returns them.
func loseOwnersOf(s *simcluster.Simulation, slot store.Slot) (owners []int) {
	s.T.Helper()
	time.Sleep(time.Minute) // previous owners drop their copies
	r := s.Nodes[0].Store().Ring()
	for i := range s.Nodes {
		s.Expect(http.StatusOK, i, nil, "GET", "/readyz", nil, nil)
	}
	for i, n := range s.Nodes {
		if r.Owns(n.Name, r.PartitionOf(slot)) {
			s.Crash(i)
			owners = append(owners, i)
		}
	}
	time.Sleep(time.Minute)
	for _, i := range owners {
		name := string(s.Nodes[i].Name)
		for _, path := range []string{"/v1/cluster/forget/", "/v1/cluster/revoke/"} {
			s.Expect(http.StatusConflict, 0, simcluster.TheOperator(), "POST", path+name, nil, nil)
		}
		s.Expect(http.StatusConflict, 0, simcluster.TheOperator(), "POST", "/v1/cluster/start-empty", nil, nil)
		_, err := s.Operator().Forget(s.T.Context(), name, client.RemovalOptions{AcceptLoss: true})
		s.Succeeds(err)
	}
	time.Sleep(time.Minute)
	return owners
}

func signUpStatus(s *simcluster.Simulation, node int, name string) int {
	return s.Do(node, nil, "POST", "/v1/users", client.SignUp{Username: name, Password: "a long password"}, nil)
}

func TestALostAccountIsUnavailableAndReturnsWithItsLikes(t *testing.T) {
	t.Parallel()
	sixOwners.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		var people []*simcluster.Account
		var posts []string
		for i := range 8 {
			people = append(people, s.SignUp(0, fmt.Sprint("user", i)))
			posts = append(posts, "/v1/posts/"+s.Post(0, people[i], "hello"))
		}
		for _, who := range people {
			for _, post := range posts {
				s.Expect(http.StatusNoContent, 0, who, "PUT", post+"/like", nil, nil)
			}
		}
		owners := loseOwnersOf(s, schema.User(people[0].ID).Slot)
		for i, n := range s.Nodes {
			if n.Up {
				s.Expect(http.StatusServiceUnavailable, i, people[0], "GET", "/v1/users/me", nil, nil)
				s.Expect(http.StatusServiceUnavailable, i, nil, "GET", posts[0], nil, nil)
				s.Expect(http.StatusOK, i, nil, "GET", "/readyz?for=restart", nil, nil)
			}
		}

		time.Sleep(15 * time.Minute) // long enough for likes of a missing post to be removed
		for _, i := range owners {
			s.Start(i)
		}
		s.Converge()
		time.Sleep(time.Minute)
		for _, path := range posts {
			var post client.Post
			if s.Expect(http.StatusOK, 0, people[0], "GET", path, nil, &post); post.Counts.Likes != len(people) {
				t.Errorf("%s has %d likes", path, post.Counts.Likes)
			}
		}
	})
}

func TestACommunityStaysClosedWhenItsSettingsAreLost(t *testing.T) {
	t.Parallel()
	sixOwners.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		_, err := s.Operator().ChangeSettings(s.T.Context(), social.SettingsPatch{
			SignUp: new(social.SignUpInvite), MembersOnly: new(true),
		})
		s.Succeeds(err)
		loseOwnersOf(s, schema.User(social.Operators).Slot)
		asked := slices.IndexFunc(s.Nodes[1:], func(n *simcluster.Node) bool { return n.Up }) + 1
		staysClosed := func() {
			s.T.Helper()
			for over := time.Now().Add(30 * time.Second); time.Now().Before(over); time.Sleep(250 * time.Millisecond) {
				for i, n := range s.Nodes {
					if n.Up && (s.Do(i, nil, "GET", "/v1/users", nil, nil) < 400 || signUpStatus(s, i, "eve") < 400) {
						s.T.Fatalf("node %d admits a visitor", i)
					}
				}
			}
		}
		staysClosed()

		loss, err := s.As("operator", asked).StartEmpty(s.T.Context())
		if err != nil || !loss.Settings || len(loss.Partitions) == 0 {
			s.T.Fatalf("got %+v, %v", loss, err)
		}
		staysClosed()
		s.Converge()
		joined := s.Add() // it remembers no settings
		s.Converge()
		s.Expect(http.StatusUnauthorized, joined, nil, "GET", "/v1/users", nil, nil)
		if status := signUpStatus(s, joined, "eve"); status != http.StatusForbidden {
			t.Errorf("a sign-up gets %d", status)
		}
		if loss, err = s.Operator().StartEmpty(s.T.Context()); err != nil || len(loss.Partitions) > 0 {
			t.Errorf("the second time: %+v, %v", loss, err)
		}
	})
}

func TestAMemberKeepsAUsernameThatWasLost(t *testing.T) {
	t.Parallel()
	keepsLostName(t, false)
}

func TestAMemberKeepsAFormerNameThatWasLost(t *testing.T) {
	t.Parallel()
	keepsLostName(t, true)
}

func keepsLostName(t *testing.T, isFormer bool) {
	sixOwners.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		r := s.Nodes[0].Store().Ring()
		sameOwners := func(a, b store.Slot) bool {
			return slices.Equal(slices.Sorted(slices.Values(r.Owners(r.PartitionOf(a)))),
				slices.Sorted(slices.Values(r.Owners(r.PartitionOf(b)))))
		}
		var name string
		var ada *simcluster.Account
		for i := 0; ada == nil; i++ { // the name's partition is lost, but not the account's or the settings'
			name = fmt.Sprint("ada", i)
			who, slot := s.SignUp(0, name), schema.Name(name).Slot
			if !sameOwners(slot, schema.User(who.ID).Slot) && !sameOwners(slot, schema.User(social.Operators).Slot) {
				ada = who
			}
		}
		present := name
		if isFormer {
			present = "lovelace"
			s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/users/me", map[string]string{"username": present}, nil)
		}
		loseOwnersOf(s, schema.Name(name).Slot)
		if status := signUpStatus(s, 0, name); status != http.StatusServiceUnavailable {
			s.T.Errorf("while the name is lost, a sign-up gets %d", status)
		}
		if loss, err := s.Operator().StartEmpty(s.T.Context()); err != nil || loss.Settings {
			s.T.Fatalf("got %+v, %v", loss, err)
		}
		s.Eventually("the owners serve the partitions", func() error {
			for i, n := range s.Nodes {
				for _, p := range n.Store().Status() {
					if n.Up && p.Lost {
						return fmt.Errorf("partition %d is lost on node %d", p.ID, i)
					}
				}
			}
			return nil
		})
		var holder social.User
		s.Expect(http.StatusOK, 0, nil, "GET", "/v1/users/@"+name, nil, &holder)
		s.Equal(ada.ID, holder.ID)
		if who, status := s.LogIn(0, present, "a long password"); status >= 300 || who.ID != ada.ID {
			s.T.Errorf("a login gets %d, as %+v", status, who)
		}
		if status := signUpStatus(s, 0, "eve"); status != http.StatusForbidden {
			s.T.Errorf("a sign-up gets %d", status)
		}
	})
}
