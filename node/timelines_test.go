package node_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/timeline"
	"grapevine/store"
)

const awayAfter = 20 * time.Second

// simulateShortHomes runs a test on nodes whose home timelines keep three entries.
func (l layout) simulateShortHomes(t *testing.T, test func(*simulation)) {
	synctest.Test(t, func(t *testing.T) {
		s := l.open(t, lan, nil)
		s.configure = func(_ *config.Config, d *node.Deps) { d.HomeLimits = timeline.Limits{Entries: 3, AwayAfter: awayAfter} }
		s.run(test)
	})
}

// holds waits until an account has this many rows of a family.
func (s *simulation) holds(i int, who *account, f store.Family, want int) {
	s.t.Helper()
	s.eventually(schema.KindOf(f).Name, func() error {
		n, err := s.nodes[i].Store().Count(s.t.Context(), schema.Of(f, who.ID, "", false, 100))
		if err == nil && n != want {
			err = fmt.Errorf("%d rows, want %d", n, want)
		}
		return err
	})
}

func (s *simulation) sweepHomes() {
	s.t.Helper()
	for _, n := range s.nodes {
		s.eventually("a sweep", func() error { return n.Retention().Sweep(s.t.Context()) })
	}
}

// stayAway lets all accounts without an open stream be marked as away.
func (s *simulation) stayAway() {
	s.sweepHomes()
	time.Sleep(awayAfter + 2*time.Second)
	s.sweepHomes()
}

// homeShowsOneByOne is like homeShows, with pages short enough to be served from stored entries.
func (s *simulation) homeShowsOneByOne(i int, who *account, want ...string) {
	s.t.Helper()
	s.eventually(fmt.Sprintf("node %d shows home", i), func() error {
		var texts []string
		for cursor, more := "", true; more; more = cursor != "" {
			var home struct {
				page
				Next string `json:"next"`
			}
			s.expect(http.StatusOK, i, who, "GET", "/v1/timelines/home?limit=1&cursor="+cursor, nil, &home)
			texts, cursor = append(texts, home.texts()...), home.Next
		}
		if !slices.Equal(texts, want) {
			return fmt.Errorf("home is %q, want %q", texts, want)
		}
		return nil
	})
}

func TestTrimmedHomeShowsEveryPostThroughAnyNode(t *testing.T) {
	t.Parallel()
	sharded.simulateShortHomes(t, func(s *simulation) {
		ada, bob := s.signUp(0, "ada"), s.signUp(0, "bob")
		s.follows(bob, ada.ID)
		first := s.post(0, ada, "a")
		s.expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "to @ada", "visibility": "direct"}, nil)
		s.post(0, bob, "b")
		s.expect(http.StatusCreated, 0, ada, "POST", "/v1/posts", map[string]string{"text": "c", "visibility": "followers"}, nil)
		s.post(0, ada, "d")
		s.post(0, ada, "e")
		s.homeShowsOneByOne(0, bob, "e", "d", "c", "b", "a")

		s.net.Cut(s.nodes[0].id, s.nodes[1].id)
		s.post(2, ada, "f")
		s.homeShowsOneByOne(2, bob, "f", "e", "d", "c", "b", "a")
		s.sweepHomes()
		s.holds(2, bob, schema.FamilyHome, 3)
		for i := range s.nodes {
			s.homeShowsOneByOne(i, bob, "f", "e", "d", "c", "b", "a")
		}
		s.net.Heal()
		if err := checkVerdict(s.explained(2, first+":@bob"), "the home timeline shows it, unless one of the two blocks the other or the reader mutes the author: only the newest"); err != nil {
			t.Error(err)
		}
	})
}

func TestSingleNodeTrimsHomes(t *testing.T) {
	t.Parallel()
	layout{nodes: 1, copies: 3}.simulateShortHomes(t, func(s *simulation) {
		ada := s.signUp(0, "ada")
		for _, text := range []string{"a", "b", "c", "d"} {
			s.post(0, ada, text)
		}
		s.sweepHomes()
		s.holds(0, ada, schema.FamilyHome, 3)
		s.homeShowsOneByOne(0, ada, "d", "c", "b", "a")
	})
}

func TestAReaderWhoWasAwayFindsEveryPostAndAGapInTheStream(t *testing.T) {
	t.Parallel()
	sharded.simulateShortHomes(t, func(s *simulation) {
		ada, bob, eve := s.signUp(0, "ada"), s.signUp(0, "bob"), s.signUp(0, "eve")
		s.follows(bob, ada.ID)
		s.follows(eve, ada.ID)
		open, left := s.listen(0, eve, "home", ""), s.listen(0, bob, "home,direct", "")
		defer open.stop()
		s.post(0, ada, "before")
		left.expectItems("home before")
		left.stop()
		s.stayAway()
		s.holds(0, bob, schema.FamilyHome, 0)
		s.holds(0, ada, schema.FamilyPausedFollower, 1)
		s.converge()
		s.post(0, ada, "meanwhile")
		open.expectItems("home before", "home meanwhile")
		time.Sleep(awayAfter + time.Second)
		s.holds(0, bob, schema.FamilyHome, 0)

		back := s.listen(0, bob, "home,direct", left.last())
		s.post(1, ada, "after")
		back.expectItems("gap home", "gap direct", "home after")
		back.stop()
		s.holds(0, ada, schema.FamilyPausedFollower, 0)
		s.homeShowsOneByOne(0, bob, "after", "meanwhile", "before")
		again := s.listen(2, bob, "home,direct", back.last())
		defer again.stop()
		s.post(1, ada, "later")
		again.expectItems("home later")
	})
}

func TestPostsMadeAcrossASplitFromAReturnAreDelivered(t *testing.T) {
	t.Parallel()
	for lone := range 3 {
		t.Run(fmt.Sprint("node ", lone, " is cut off"), func(t *testing.T) {
			layout{nodes: 3, copies: 3}.simulateShortHomes(t, func(s *simulation) {
				one, other := (lone+1)%3, (lone+2)%3
				ada, bob := s.signUp(0, "ada"), s.signUp(0, "bob")
				s.follows(bob, ada.ID)
				s.post(0, ada, "before")
				s.stayAway()
				s.holds(0, ada, schema.FamilyPausedFollower, 1)
				s.converge()
				s.net.Partition([]p2p.NodeID{s.nodes[lone].id}, []p2p.NodeID{s.nodes[one].id, s.nodes[other].id})
				time.Sleep(5 * time.Second)
				s.homeShows(lone, bob, "before")
				s.post(one, ada, "first")
				s.post(other, ada, "second")
				s.net.Heal()
				s.holds(one, bob, schema.FamilyHome, 2)
				s.holds(one, ada, schema.FamilyPausedFollower, 0)
				s.homeShowsOneByOne(other, bob, "second", "first", "before")
			})
		})
	}
}

func TestRestoredHomesStayTrimmedAndShowEveryPost(t *testing.T) {
	t.Parallel()
	backup, err := os.Create(filepath.Join(t.TempDir(), "backup"))
	if err != nil {
		t.Fatal(err)
	}
	defer backup.Close()
	var bob, eve *account
	operator := func(s *simulation) *client.Client {
		return client.New("http://node", client.WithToken(config.Secret{1}.OperatorToken()),
			client.WithHTTPClient(&http.Client{Transport: handlerTransport{s.nodes[0].Handler()}}))
	}
	layout{nodes: 1, copies: 3}.simulateShortHomes(t, func(s *simulation) {
		ada := s.signUp(0, "ada")
		bob, eve = s.signUp(0, "bob"), s.signUp(0, "eve")
		s.follows(bob, ada.ID)
		s.follows(eve, ada.ID)
		present := s.listen(0, bob, "home", "")
		defer present.stop()
		for _, text := range strings.Fields("a b c d e") {
			s.post(0, ada, text)
		}
		s.stayAway()
		s.holds(0, bob, schema.FamilyHome, 3)
		s.holds(0, eve, schema.FamilyHome, 0)
		if _, err := operator(s).BackUp(s.t.Context(), backup, false, nil); err != nil {
			s.t.Fatal(err)
		}
	})
	sharded.simulate(t, lan, func(s *simulation) { // with the default limits, so nothing is trimmed again
		time.Sleep(time.Hour) // until after the backup
		if _, err := operator(s).RestoreAll(s.t.Context(), backup, false, nil); err != nil {
			s.t.Fatal(err)
		}
		s.converge()
		time.Sleep(time.Minute)
		bob.seen, eve.seen = "", ""
		s.holds(0, bob, schema.FamilyHome, 3)
		s.holds(0, eve, schema.FamilyHome, 0)
		s.homeShowsOneByOne(0, bob, "e", "d", "c", "b", "a")
		s.homeShowsOneByOne(0, eve, "e", "d", "c", "b", "a")
	})
}
