package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

func TestAPostReachesFollowersThroughAnyNode(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusNoContent, 2, bob, "PUT", "/v1/users/"+bob.ID+"/following/@ada", nil, nil)
		s.Eventually("ada has a follower", func() error {
			var followers simcluster.PostPage
			s.Expect(http.StatusOK, 0, nil, "GET", "/v1/users/@ada/followers", nil, &followers)
			if len(followers.Items) != 1 || followers.Items[0].ID != bob.ID {
				return fmt.Errorf("%+v", followers)
			}
			return nil
		})
		first := s.Post(0, ada, "first")
		s.Post(1, ada, "second")
		for i := range 3 {
			s.HomeShows(i, bob, "second", "first")
			s.HomeShows(i, ada, "second", "first")
		}
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/posts/"+first, nil, nil)
		for i := range 3 {
			s.HomeShows(i, bob, "second")
			s.Eventually("the deleted post is gone", func() error {
				if code := s.Do(i, nil, "GET", "/v1/posts/"+first, nil, nil); code != http.StatusNotFound {
					return fmt.Errorf("node %d: %d", i, code)
				}
				return nil
			})
		}
	})
}

func TestASessionSeesItsOwnWritesOnEveryNodeAtOnce(t *testing.T) {
	t.Parallel()
	far := simcluster.LAN
	far.MinDelay, far.MaxDelay, far.Loss = 20*time.Millisecond, 150*time.Millisecond, 0.3
	simcluster.Sharded.Simulate(t, far, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		for i := range 12 {
			id := s.Post(i%3, ada, fmt.Sprint("post ", i))
			s.Expect(http.StatusOK, (i+1)%3, ada, "GET", "/v1/posts/"+id, nil, nil)
			var home simcluster.PostPage
			s.Expect(http.StatusOK, (i+2)%3, ada, "GET", "/v1/timelines/home", nil, &home)
			if len(home.Items) == 0 || home.Items[0].ID != id {
				t.Fatalf("post %d is not at the top of home on another node: %+v", i, home)
			}
		}
	})
}

func TestADeadLeadersFanOutIsTakenOver(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/"+ada.ID, nil, nil)
		s.Post(0, ada, "before")
		s.HomeShows(2, bob, "before")
		want := []string{"before"}
		for victim := range 3 {
			// The node is cut off first, so that it crashes before its fan-out is written.
			others := slices.DeleteFunc([]int{0, 1, 2}, func(i int) bool { return i == victim })
			text := fmt.Sprint("while node ", victim, " dies")
			s.Post(others[0], ada, text)
			s.Crash(victim)
			want = append([]string{text}, want...)
			s.HomeShows(others[0], bob, want...)
			s.HomeShows(others[1], bob, want...)
			s.Start(victim)
			s.Converge()
		}
	})
}

func TestOwnersLeaveFanOutToLiveLeaderWithoutGossip(t *testing.T) {
	simcluster.WithCommunity(t, 6, func(w *simcluster.Simulation) {
		takenOver := func() (sum float64) {
			for i := range w.Nodes {
				sum += w.Metric(i, "grapevine_fanout_taken_over_total")
			}
			return sum
		}
		before := takenOver() // while the nodes joined
		w.Net.ResetTraffic()
		for node, name := range []string{"mia", "ada", "bob"} {
			w.PostText(name, node, "grapes")
		}
		if n := takenOver() - before; n != 0 || before < 0 {
			w.T.Errorf("%v changes were taken over, and %v before", n, before)
		}
		for flow, sent := range w.Net.Traffic() {
			if flow.Protocol == "progress" {
				w.T.Errorf("%v: %d messages of gossip", flow, sent.Messages)
			}
		}
	})
}

func TestNoDeliveryIsLostWhileLeaderRestarts(t *testing.T) {
	for seed := range testenv.Seeds(20) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			uneven := simnet.Options{Seed: uint64(seed), MinDelay: time.Millisecond, MaxDelay: 150 * time.Millisecond, Loss: 0.3}
			simcluster.Simulate(t, 3, uneven, func(s *simcluster.Simulation) { postDuringRestart(s) })
		})
	}
}

// postDuringRestart posts on two nodes while the third is down and while it restarts. It is then
// alive and leads partitions before it has caught up.
func postDuringRestart(s *simcluster.Simulation) {
	ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
	s.Expect(http.StatusNoContent, 1, bob, "PUT", "/v1/users/@bob/following/"+ada.ID, nil, nil)
	s.Post(0, ada, "first")
	s.HomeShows(2, bob, "first")
	s.Converge()
	want := []string{"first"}
	for victim := range 3 {
		others := slices.DeleteFunc([]int{0, 1, 2}, func(i int) bool { return i == victim })
		s.Crash(victim)
		want = append(want, burst(s, ada, others, fmt.Sprint("without ", victim))...)
		s.Start(victim)
		want = append(want, burst(s, ada, others, fmt.Sprint("with ", victim, " again"))...)
		s.Converge()
	}
	slices.Sort(want)
	s.Eventually("home holds every post", func() error {
		have := homeTexts(s, 0, bob)
		slices.Sort(have)
		if !slices.Equal(have, want) {
			return fmt.Errorf("home has %d of %d posts", len(have), len(want))
		}
		return nil
	})
}

// burst posts from many devices over half a second, and returns the texts.
func burst(s *simcluster.Simulation, who *simcluster.Account, nodes []int, text string) []string {
	texts := make([]string, 50)
	var devices sync.WaitGroup
	for i := range texts {
		texts[i] = fmt.Sprint(text, ", ", i)
		devices.Go(func() {
			time.Sleep(time.Duration(10*i) * time.Millisecond)
			device := &simcluster.Account{ID: who.ID, Session: who.Session}
			if code := s.Do(nodes[i%len(nodes)], device, "POST", "/v1/posts", map[string]string{"text": texts[i]}, nil); code != http.StatusCreated {
				s.T.Errorf("post on node %d: %d", nodes[i%len(nodes)], code)
			}
		})
	}
	devices.Wait()
	return texts
}

// homeTexts reads the whole home timeline of an account.
func homeTexts(s *simcluster.Simulation, i int, who *simcluster.Account) []string {
	s.T.Helper()
	var texts []string
	for cursor := ""; ; {
		var home struct {
			simcluster.PostPage
			Next string `json:"next"`
		}
		s.Expect(http.StatusOK, i, who, "GET", "/v1/timelines/home?limit=100&cursor="+cursor, nil, &home)
		texts = append(texts, home.Texts()...)
		if cursor = home.Next; cursor == "" {
			return texts
		}
	}
}

func TestBothSidesOfSplitKeepWorkingAndConverge(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.Expect(http.StatusNoContent, 0, ada, "PUT", "/v1/users/@ada/following/@bob", nil, nil)
		doomed := s.Post(0, ada, "doomed")
		s.HomeShows(1, ada, "doomed")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(5 * time.Second)
		s.Post(0, ada, "from the left")
		s.Post(1, bob, "from the right")
		ada.Seen = "" // her session cannot be served across the split, so act as another device
		s.Expect(http.StatusNoContent, 2, ada, "DELETE", "/v1/posts/"+doomed, nil, nil)
		ada.Seen = ""
		s.Expect(http.StatusOK, 0, ada, "PATCH", "/v1/posts/"+doomed, map[string]string{"text": "edited"}, nil)
		s.Net.Heal()
		for i := range 3 {
			s.HomeShows(i, ada, "from the right", "from the left")
			if code := s.Do(i, nil, "GET", "/v1/posts/"+doomed, nil, nil); code != http.StatusNotFound {
				t.Errorf("node %d: the deleted post answers %d", i, code)
			}
		}
		s.Converge()
	})
}
