package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

// holds waits until an account has this many rows of a family.
func holds(s *simcluster.Simulation, i int, who *simcluster.Account, f store.Family, want int) {
	s.T.Helper()
	s.Eventually(schema.KindOf(f).Name, func() error {
		n, err := s.Nodes[i].Store().Count(s.T.Context(), schema.Of(f, who.ID, "", false, 100))
		if err == nil && n != want {
			err = fmt.Errorf("%d rows, want %d", n, want)
		}
		return err
	})
}

func TestEveryNodesHomeFollowsPostsFollowsAndDeletions(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(0, "bob"), s.SignUp(0, "eve")
		everywhere := func(want ...string) {
			s.T.Helper()
			for i := range s.Nodes {
				s.HomeShows(i, bob, want...)
			}
		}
		s.Post(0, eve, "before the follow")
		follows(s, bob, ada.ID)
		first := s.Post(1, ada, "first")
		everywhere("first")
		s.Post(2, bob, "own")
		follows(s, bob, eve.ID)
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "to @eve", "visibility": "direct"}, nil)
		s.Expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "to @bob", "visibility": "direct"}, nil)
		everywhere("to @bob", "own", "first", "before the follow")
		holds(s, 0, bob, schema.FamilyHome, 0)
		if err := simcluster.CheckVerdict(s.Explained(0, first+":@bob"), "the home timeline shows it, unless"); err != nil {
			s.T.Error(err)
		}
		s.Expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/posts/"+first, nil, nil)
		s.Expect(http.StatusNoContent, 2, bob, "DELETE", "/v1/users/@bob/following/@eve", nil, nil)
		everywhere("to @bob", "own")
		s.Expect(http.StatusNoContent, 1, ada, "DELETE", "/v1/users/@ada", simcluster.Proof, nil)
		everywhere("own")
	})
}

func TestAPostCostsTheSameBytesWithAnyNumberOfFollowers(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 6, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, followers := s.SignUp(0, "ada"), 0
		for i := range s.Nodes { // or the number of nodes that hear the posts would depend on what they have read
			defer s.Listen(i, ada, "notifications", "").Stop()
		}
		cost := func(more int) (bytes, gossip int64) {
			for range more {
				followers++
				reader := s.SignUp(followers%6, fmt.Sprint("reader", followers))
				s.Expect(http.StatusNoContent, 0, reader, "PUT", "/v1/users/"+reader.ID+"/following/"+ada.ID, nil, nil)
				s.Expect(http.StatusOK, followers%6, reader, "GET", "/v1/timelines/home", nil, nil)
			}
			time.Sleep(time.Minute)
			s.Net.ResetTraffic()
			for range 30 {
				s.Post(0, ada, "hello")
				time.Sleep(50 * time.Millisecond)
			}
			for flow, v := range s.Net.Traffic() {
				if p2p.IsFloodTopic(flow.Protocol) {
					gossip += v.Messages
				}
				if !slices.Contains([]string{"replica/sync", "replica/vecs", "replica/renew/6", "node/time"}, flow.Protocol) { // idle nodes send these too
					bytes += v.Bytes
				}
			}
			return bytes / 30, gossip
		}
		few, gossip := cost(6)
		many, _ := cost(94)
		s.T.Logf("%d bytes with 6 followers, and %d with 100; %d messages of gossip for 30 posts", few, many, gossip)
		if gossip < 30 || many > few*5/4 {
			s.T.Fail()
		}
	})
}

func TestHomesAndStreamsGetThePostsFromTheOtherSideOfASplit(t *testing.T) {
	t.Parallel()
	for lone := range 5 {
		t.Run(fmt.Sprint("node ", lone, " is cut off"), func(t *testing.T) {
			simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
				s.AllowOneCopy()
				other := (lone + 1) % 5
				ada, bob := s.SignUpOwnedBy(lone, "ada"), s.SignUpOwnedBy(lone, "bob")
				follows(s, bob, ada.ID)
				s.Post(0, ada, "before")
				s.Converge()
				for i := range s.Nodes {
					s.HomeShows(i, bob, "before")
				}
				open := s.Listen(lone, bob, "home", "")
				defer open.Stop()
				var rest []p2p.NodeID
				for i := range 4 {
					rest = append(rest, s.Nodes[(other+i)%5].Name)
				}
				s.Net.Partition([]p2p.NodeID{s.Nodes[lone].Name}, rest)
				time.Sleep(5 * time.Second)
				device := &simcluster.Account{ID: ada.ID, Session: ada.Session}
				s.Expect(http.StatusCreated, lone, device, "POST", "/v1/posts", map[string]string{"text": "late", "visibility": "public"}, nil)
				time.Sleep(5 * time.Minute)
				left := s.Listen(other, bob, "home", "")
				s.Post(other, ada, "early")
				left.ExpectItems("home early")
				left.Stop()
				s.Net.Heal()
				s.Converge()
				for i := range s.Nodes {
					s.HomeShows(i, bob, "early", "late", "before")
				}
				open.ExpectItems("home early", "home late")
				resumed := s.Listen((other+1)%5, bob, "home", left.Last())
				defer resumed.Stop()
				resumed.ExpectItems("home late")
			})
		})
	}
}

func TestStoredHomesAreRemoved(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		post := s.Post(0, ada, "kept")
		merged := schema.Home(ada.ID, ada.ID)
		merged.Family = schema.FamilyMerged
		w := store.Write{Mutations: []store.Mutation{{Key: merged, Op: store.Put}}}
		for i := range 1200 { // more than one write removes
			w.Mutations = append(w.Mutations, store.Mutation{Key: schema.Home(ada.ID, fmt.Sprint(post, i)), Op: store.Put})
		}
		if _, err := s.Nodes[0].Store().Write(s.T.Context(), w); err != nil {
			s.T.Fatal(err)
		}
		holds(s, 0, ada, schema.FamilyMerged, 1)
		time.Sleep(2 * time.Minute)
		holds(s, 0, ada, schema.FamilyHome, 0)
		holds(s, 0, ada, schema.FamilyMerged, 0)
		s.HomeShows(0, ada, "kept")
	})
}
