package feeds_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/testnet/simcluster"
)

// follows makes an account follow another, and waits until the other's followers show it.
func follows(s *simcluster.Simulation, who *simcluster.Account, other string) {
	s.T.Helper()
	s.Expect(http.StatusNoContent, 0, who, "PUT", "/v1/users/"+who.ID+"/following/"+other, nil, nil)
	s.Eventually("the follow has its consequences", func() error {
		var followers simcluster.PostPage
		s.Expect(http.StatusOK, 0, nil, "GET", "/v1/users/"+other+"/followers", nil, &followers)
		if !slices.ContainsFunc(followers.Items, func(f struct {
			ID   string `json:"id"`
			Text string `json:"text"`
		}) bool {
			return f.ID == who.ID
		}) {
			return fmt.Errorf("%+v", followers)
		}
		return nil
	})
}

func TestEveryNodeStreamsEventsOfAllSubscribedChannels(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		follows(s, bob, "@ada")
		var all []*simcluster.Listener
		for i := range s.Nodes {
			l := s.Listen(i, bob, "home,notifications,public,tag:Grapes,channel:news", "")
			defer l.Stop()
			all = append(all, l)
		}
		anyone := s.Listen(4, nil, "public,tag:grapes", "")
		defer anyone.Stop()
		s.Post(0, ada, "of #grapes and @bob")
		s.Expect(http.StatusAccepted, 3, ada, "POST", "/v1/notifications", map[string]string{"channel": "News", "message": "hear ye"}, nil)
		for _, l := range all {
			l.ExpectItems("home of #grapes and @bob", "notifications mention", "public of #grapes and @bob", "tag:grapes of #grapes and @bob", "news hear ye")
		}
		anyone.ExpectItems("public of #grapes and @bob", "tag:grapes of #grapes and @bob")
	})
}

func TestStreamResumesOnAnotherNode(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		follows(s, bob, "@ada")
		l := s.Listen(1, bob, "home,public", "")
		s.Post(0, ada, "first")
		l.ExpectItems("home first", "public first")
		l.Stop()
		s.Post(2, ada, "second")
		s.Post(3, ada, "third")
		want := append(l.ItemsAfterLastID(), "home second", "home third", "public second", "public third")
		for i := range s.Nodes {
			again := s.Listen(i, bob, "home,public", l.Last())
			again.ExpectItems(want...)
			again.Stop()
		}
	})
}

func TestLateEventsAreStreamedAfterSplitHeals(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 3, simcluster.LAN, func(s *simcluster.Simulation) {
		s.AllowOneCopy()
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		follows(s, bob, "@ada")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		ada.Seen, bob.Seen = "", ""
		l := s.Listen(1, bob, "home,public", "")
		defer l.Stop()
		early := s.Listen(2, bob, "home", "")
		s.Post(0, ada, "from the left")
		time.Sleep(2 * time.Minute)
		ada.Seen = ""
		s.Post(1, ada, "from the right")
		l.ExpectItems("home from the right", "public from the right")
		early.ExpectItems("home from the right")
		early.Stop()
		s.Net.Heal()
		l.ExpectItems("home from the left", "home from the right", "public from the left", "public from the right")
		// It sorts between items that the stream has already delivered, so resuming by time would
		// miss it.
		again := s.Listen(0, bob, "home", early.Last())
		defer again.Stop()
		again.ExpectItem("home from the left") // possibly with items that early already received
	})
}

func TestStreamSurvivesCrashOfItsSourceNode(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		follows(s, bob, "@ada")
		var all []*simcluster.Listener
		for i := range 5 {
			all = append(all, s.Listen(i, bob, "home,public,channel:news", ""))
		}
		want := []string{}
		for victim := 1; victim < 4; victim++ {
			s.Crash(victim)
			time.Sleep(20 * time.Second)
			text := fmt.Sprint("without ", victim)
			s.Post(0, ada, text)
			s.Expect(http.StatusAccepted, 4, ada, "POST", "/v1/notifications", map[string]string{"channel": "news", "message": text}, nil)
			want = append(want, "home "+text, "public "+text, "news "+text)
			all[0].ExpectItems(want...)
			all[4].ExpectItems(want...)
			s.Start(victim)
			s.Converge()
		}
		for _, l := range all {
			l.Stop()
		}
	})
}

func TestStreamOmitsBlockedAndMutedAccounts(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		l := s.Listen(2, bob, "home,public,notifications,tag:t,channel:c", "")
		defer l.Stop()
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/users/@bob/blocks/@eve", nil, nil)
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/users/@bob/mutes/@ada", nil, nil)
		s.Converge()
		s.Post(1, eve, "#t of @bob")
		s.Expect(http.StatusAccepted, 1, eve, "POST", "/v1/notifications", map[string]string{"channel": "c", "message": "psst"}, nil)
		s.Post(1, ada, "#t too")
		s.Post(1, bob, "my own")
		l.ExpectItems("home my own", "public my own")
	})
}

func TestStreamSendsHeartbeats(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		l := s.Listen(1, s.SignUp(0, "ada"), "home", "")
		defer l.Stop()
		time.Sleep(time.Minute)
		l.ExpectItems()
		if n := strings.Count(l.Body(), "\n:\n"); n < 3 || n > 4 {
			t.Errorf("%d signs of life in a minute", n)
		}
	})
}

func TestLogoutClosesItsStreamsOnEveryNodeAtOnce(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		for _, by := range []struct {
			name, method, path string
			body               any
		}{
			{"logout", "DELETE", "/v1/sessions/current", nil},
			{"everywhere", "DELETE", "/v1/sessions", nil},
			{"password", "PUT", "/v1/users/me/password", map[string]string{"current_password": "a long password", "new_password": "a new password"}},
			{"deletion", "DELETE", "/v1/users/me", simcluster.Proof},
		} {
			who := s.SignUp(0, by.name)
			var all []*simcluster.Listener
			for i := range s.Nodes {
				all = append(all, s.Listen(i, who, "home", ""))
			}
			began := time.Now()
			s.Expect(http.StatusNoContent, 2, who, by.method, by.path, by.body, nil)
			for _, l := range all {
				<-l.Ended
				l.ExpectItems("closed token")
			}
			if took := time.Since(began); took > time.Second {
				t.Errorf("%s: the last stream ended after %v", by.name, took)
			}
		}
	})
}

func TestStreamSurvivesLogoutOfAnotherLogin(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		l := s.Listen(1, ada, "home", "")
		defer l.Stop()
		other := *ada
		s.Expect(http.StatusCreated, 2, nil, "POST", "/v1/sessions", map[string]string{"username": "ada", "password": "a long password"}, &other.Session)
		s.Expect(http.StatusNoContent, 2, &other, "DELETE", "/v1/sessions/current", nil, nil)
		s.Post(0, ada, "still here")
		l.ExpectItems("home still here")
	})
}

func TestStoppingNodeMakesStreamsReconnectElsewhere(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		l := s.Listen(2, ada, "home,public", "")
		s.Post(0, ada, "before")
		l.ExpectItems("home before", "public before")
		if err := s.Nodes[2].Close(); err != nil {
			t.Error(err)
		}
		s.Nodes[2].Up = false
		<-l.Ended
		l.ExpectItems("home before", "public before", "closed draining")
		s.Post(1, ada, "after")
		again := s.Listen(1, ada, "home", l.Last())
		defer again.Stop()
		again.ExpectItems("home after")
	})
}

func TestStreamResumedAfterLongAbsenceReportsGap(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		l := s.Listen(1, ada, "home", "")
		l.Stop()
		for i := range 230 {
			s.Post(0, ada, fmt.Sprint("post ", i))
		}
		s.Converge()
		again := s.Listen(2, ada, "home", l.Last())
		defer again.Stop()
		s.Eventually("the newest are told", func() error {
			said := again.Received()
			if len(said) != 201 || !slices.Contains(said, "gap home") || !slices.Contains(said, "home post 229") {
				return fmt.Errorf("%d items", len(said))
			}
			return nil
		})
	})
}

func TestInvalidStreamRequestIsRejected(t *testing.T) {
	t.Parallel()
	simcluster.Scattered.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		for path, want := range map[string]int{
			"?channels=home":                http.StatusUnauthorized,
			"?channels=home&access_token=x": http.StatusUnauthorized,
			"?channels=nonsense":            http.StatusUnprocessableEntity,
			"":                              http.StatusUnprocessableEntity,
			"?channels=tag:%23,public":      http.StatusUnprocessableEntity,
			"?channels=public&last_event_id=AAAAAAAAAA": http.StatusBadRequest,
		} {
			s.Expect(want, 0, nil, "GET", "/v1/stream"+path, nil, nil)
		}
		var all []*simcluster.Listener
		for range 32 {
			all = append(all, s.Listen(0, ada, "home", ""))
		}
		s.Expect(http.StatusServiceUnavailable, 0, ada, "GET", "/v1/stream?channels=home", nil, nil)
		for _, l := range all {
			l.Stop()
		}
	})
}

func TestSlowClientGetsGapAndDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	simcluster.Sharded.Simulate(t, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		slow, other := s.Listen(1, ada, "home", ""), s.Listen(1, ada, "home", "")
		defer slow.Stop()
		defer other.Stop()
		slow.Taking <- struct{}{}
		for i := range 300 {
			s.Post(0, ada, fmt.Sprint("post ", i))
		}
		s.Eventually("the other stream has it all", func() error {
			if n := len(other.Received()); n != 300 {
				return fmt.Errorf("%d items", n)
			}
			return nil
		})
		<-slow.Taking
		s.Eventually("the slow stream has the newest, and knows", func() error {
			heard := slow.Received()
			if len(heard) > 299 || !slices.Contains(heard, "gap home") || !slices.Contains(heard, "home post 299") {
				return fmt.Errorf("%d items", len(heard))
			}
			return nil
		})
	})
}

func TestHomeStreamResumesWithoutRepeatsAndEndsWithAFollow(t *testing.T) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) {
		ada := s.SignUp(0, "ada")
		var readers []*simcluster.Account
		for i, name := range []string{"bob", "eve", "kim"} {
			readers = append(readers, s.SignUp(i, name))
			follows(s, readers[i], "@ada")
		}
		s.Post(0, ada, "before")
		time.Sleep(time.Second) // until all caches have it
		var all []*simcluster.Listener
		for i := range s.Nodes {
			all = append(all, s.Listen(i, readers[2], "home", ""))
		}
		s.Post(1, ada, "to many")
		for _, l := range all {
			l.ExpectItems("home to many")
			l.Stop()
		}
		time.Sleep(2 * time.Minute)
		s.Post(2, ada, "meanwhile")
		again := s.Listen(4, readers[2], "home", all[0].Last())
		defer again.Stop()
		again.ExpectItems("home meanwhile")
		s.Expect(http.StatusNoContent, 0, readers[2], "DELETE", "/v1/users/"+readers[2].ID+"/following/@ada", nil, nil)
		s.Converge()
		s.Post(3, ada, "to others")
		s.Post(3, readers[2], "mine")
		again.ExpectItems("home meanwhile", "home mine")
	})
}
