package feeds_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/simcluster"
)

// follower reads a list of /v1 by its cursor for newer items.
type follower struct {
	reader       *simcluster.Account
	path, cursor string
	seen         []string
}

// catchUp reads until a page is empty, and reports whether any was partial.
func (f *follower) catchUp(s *simcluster.Simulation, node int) (wasPartial bool) {
	for range 20 {
		var page social.Page[social.Post]
		s.Expect(http.StatusOK, node, f.reader, "GET", f.path+"?limit=2&cursor="+url.QueryEscape(f.cursor), nil, &page)
		for _, p := range page.Items {
			f.seen = append(f.seen, p.Text)
		}
		if f.cursor, wasPartial = page.Prev, wasPartial || page.Partial; len(page.Items) == 0 {
			return wasPartial
		}
	}
	s.T.Fatalf("%s has no end", f.path)
	return false
}

func (f *follower) hasSeen(s *simcluster.Simulation, texts ...string) {
	s.T.Helper()
	if seen := slices.Compact(slices.Sorted(slices.Values(f.seen))); !slices.Equal(seen, texts) {
		s.T.Errorf("%s has shown %q, want %q", f.path, seen, texts)
	}
}

func TestNoCursorPassesAPostWhoseOwnersAreUnreachable(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUpOwnedBy(1, "ada"), s.SignUpOwnedBy(2, "bob")
		s.Expect(http.StatusOK, 0, ada, "POST", "/api/v1/accounts/"+bob.ID+"/follow", nil, nil)
		first := s.Post(0, ada, "0")
		home := &follower{reader: ada, path: "/v1/timelines/home"}
		home.catchUp(s, 0)
		hidden := s.Post(2, bob, "1")
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name, s.Nodes[1].Name}, []p2p.NodeID{s.Nodes[2].Name})
		s.Settle()
		for _, text := range []string{"2", "3", "4"} {
			s.Post(0, ada, text)
		}
		s.Expect(http.StatusServiceUnavailable, 0, ada, "GET", "/api/v1/timelines/home?since_id="+first, nil, nil)
		if !home.catchUp(s, 0) {
			s.T.Error("no page is partial")
		}
		home.hasSeen(s, "0", "2", "3", "4")

		s.Net.Heal()
		s.Settle()
		home.catchUp(s, 0)
		home.hasSeen(s, "0", "1", "2", "3", "4")
		if got := s.AppSees(0, ada, "/api/v1/timelines/home?since_id="+first); !slices.Contains(got, hidden) {
			s.T.Errorf("the app gets %v, without %s", got, hidden)
		}
	})
}

// The reader's side has an owner of everything, so no read fails.
func TestNoCursorPassesAPostFromTheOtherSideOfASplit(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := signUpWhere(s, "ada", func(owns func(int) bool) bool { return owns(0) })
		bob := signUpWhere(s, "bob", func(owns func(int) bool) bool { return owns(4) })
		s.Expect(http.StatusOK, 0, ada, "POST", "/api/v1/accounts/"+bob.ID+"/follow", nil, nil)
		first := s.Post(0, ada, "0")
		s.Settle()
		home := &follower{reader: ada, path: "/v1/timelines/home"}
		home.catchUp(s, 0)
		n := s.Nodes
		s.Net.Partition([]p2p.NodeID{n[0].Name, n[1].Name, n[2].Name}, []p2p.NodeID{n[3].Name, n[4].Name})
		s.Settle()
		s.Post(4, bob, "1")
		time.Sleep(time.Second)
		s.Equal("["+first+"]", s.AppSees(0, ada, "/api/v1/timelines/home")) // nothing has passed that post yet
		s.Post(0, ada, "2")
		for _, list := range []string{"home", "public"} {
			s.Expect(http.StatusServiceUnavailable, 0, ada, "GET", "/api/v1/timelines/"+list+"?min_id="+first, nil, nil)
		}
		home.catchUp(s, 0)
		home.hasSeen(s, "0", "2")
		var top social.Page[social.Post] // of an app that starts now: it ends above the hidden post
		s.Expect(http.StatusOK, 0, ada, "GET", home.path+"?limit=1", nil, &top)
		late := &follower{reader: ada, path: home.path, cursor: top.Prev}

		s.Net.Heal()
		s.Settle()
		home.catchUp(s, 0)
		home.hasSeen(s, "0", "1", "2")
		late.catchUp(s, 0)
		if !slices.Contains(late.seen, "1") {
			t.Errorf("the app that started during the split has seen %q", late.seen)
		}
		s.Equal("2", len(s.AppSees(0, ada, "/api/v1/timelines/home?min_id="+first)))
	})
}

func TestPollingMissesNothingWhenANodeCrashes(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		authors := threeAuthors(s)
		pollThrough(s, authors, func() {
			s.Crash(s.LeaderOf(authors[0]))
			time.Sleep(10 * time.Millisecond)
		})
	})
}

func TestWhatAMinorityLacksIsUnavailableAndNotAbsent(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		heal := s.Split()
		eve := s.SignUp(1, "eve")
		post := s.Post(1, eve, "new")
		paths := []string{
			"/v1/users/" + eve.ID, "/v1/users/@eve", "/v1/posts/" + post, "/v1/users/@eve/posts",
			"/api/v1/accounts/" + eve.ID, "/api/v1/accounts/lookup?acct=eve", "/api/v1/statuses/" + post,
			"/api/v1/statuses/" + post + "/context", "/api/v1/statuses?id[]=" + post, "/api/v1/accounts?id[]=" + eve.ID,
			"/api/v1/statuses/" + post + "/favourited_by", "/api/v1/accounts/" + eve.ID + "/followers",
			"/v1/posts/" + post + "/thread", "/v1/posts/" + post + "/likes", "/@eve", "/@eve/" + post, "/@eve.rss",
		}
		expect := func(want int) {
			for _, path := range paths {
				if status := s.Do(0, nil, "GET", path, nil, nil); status != want {
					s.T.Errorf("%s: %d, want %d", path, status, want)
				}
			}
		}
		expect(http.StatusServiceUnavailable)
		if _, status := s.LogIn(0, "eve", simcluster.Password); status != http.StatusServiceUnavailable {
			s.T.Errorf("logging in gets %d", status)
		}
		heal()
		expect(http.StatusOK)
	})
}

func TestOneOfTwoNodesStillSaysWhatDoesNotExist(t *testing.T) {
	simcluster.WithCommunity(t, 2, func(s *simcluster.Simulation) {
		s.Crash(1)
		s.Settle()
		s.Expect(http.StatusNotFound, 0, nil, "GET", "/v1/users/@nobody", nil, nil)
	})
}

func TestANodeThatIsCutOffDoesNotContinueAPageOfTheOthers(t *testing.T) {
	simcluster.WithCommunity(t, 3, func(s *simcluster.Simulation) {
		eve := s.SignUp(1, "eve")
		ida := s.SignUp(1, "ida")
		s.Settle()
		s.Split()
		s.Post(1, eve, "1 @ida #tag")
		direct := map[string]any{"text": "@ida", "visibility": "direct"}
		s.Expect(http.StatusCreated, 1, eve, "POST", "/v1/posts", direct, nil)
		s.Settle()
		cursor := "?max_id=" + s.Post(1, eve, "2")
		s.Settle()
		for path, items := range map[string]int{
			"timelines/public": 1, "timelines/tag/tag": 1, "notifications": 2, "conversations": 1,
		} {
			s.Equal(fmt.Sprint(items), len(s.AppSees(1, ida, "/api/v1/"+path+cursor)))
			s.Expect(http.StatusServiceUnavailable, 0, ida, "GET", "/api/v1/"+path+cursor, nil, nil)
		}
	})
}

func TestAPageThatWaitsThroughAFailureDoesNotUseTheCacheOfTheFailedNode(t *testing.T) {
	for after := range 8 {
		t.Run(fmt.Sprint("crash after ", 5*after, " ms"), func(t *testing.T) {
			t.Parallel()
			link := simnet.Options{Seed: 7, MinDelay: 5 * time.Millisecond, MaxDelay: 5 * time.Millisecond}
			simcluster.Simulate(t, 5, link, func(s *simcluster.Simulation) {
				reader, near, far, _ := splitScene(s)
				source := s.LeaderOf(far)
				other := 1 + source%4
				s.Post(other, far, "old")
				s.Post(0, near, "old")
				s.Expect(http.StatusOK, 0, reader, "GET", "/v1/timelines/home", nil, nil)
				s.Settle()
				s.Post(0, near, "new, so that the page waits")
				var page social.Page[social.Post]
				var reading sync.WaitGroup
				status := 0
				reading.Go(func() { status = s.Do(0, reader, "GET", "/v1/timelines/home", nil, &page) })
				time.Sleep(time.Duration(5*after) * time.Millisecond)
				s.Crash(source)
				earlier, later := s.Post(other, far, "earlier"), s.Post(0, near, "later")
				s.Do(0, nil, "GET", "/v1/users/"+near.ID+"/posts", nil, nil) // raises the watermark above both
				reading.Wait()
				has := func(id string) bool {
					return slices.ContainsFunc(page.Items, func(p social.Post) bool { return p.ID == id })
				}
				if status != http.StatusOK || len(page.Items) == 0 || has(later) && !has(earlier) && !page.Partial {
					t.Errorf("the page has failed, or passed a post: %d %+v", status, page)
				}
			})
		})
	}
}

func TestListsWaitUntilTheOwnersHaveExchangedTheLastPostOfACrashedNode(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		reader, near, far, _ := splitScene(s)
		ring := s.Nodes[0].Store().Ring()
		owners := ring.Owners(ring.PartitionOf(schema.User(far.ID).Slot))
		leader, source, third := s.LeaderOf(far), owners[1], owners[2]
		home := &follower{reader: reader, path: "/v1/timelines/home"}
		s.Post(0, near, "0")
		home.catchUp(s, 0)

		s.Net.Sever(owners[0], source)
		slow := simnet.Conditions{MinDelay: 450 * time.Millisecond, MaxDelay: 450 * time.Millisecond}
		s.Post(leader, far, "1")
		s.Crash(leader)
		s.Net.SetLink(source, third, slow)
		s.Net.SetLink(third, source, slow)
		s.Post(0, near, "2")
		for range 100 {
			home.catchUp(s, 0)
			time.Sleep(100 * time.Millisecond)
		}
		home.hasSeen(s, "0", "1", "2")
	})
}
