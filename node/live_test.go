package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
)

// listener is a client that reads a stream of server-sent events.
type listener struct {
	s      *simulation
	node   int
	cancel context.CancelFunc
	ended  chan struct{}

	taking chan struct{} // capacity 1; while it is full, the client reads nothing
	mu     sync.Mutex
	header http.Header
	text   bytes.Buffer
}

func (l *listener) Header() http.Header { return l.header }

func (l *listener) WriteHeader(int) {}

func (l *listener) Write(b []byte) (int, error) {
	l.taking <- struct{}{}
	defer func() { <-l.taking }()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

// listen opens a stream on a node. After, if not empty, is the id of the last event received.
func (s *simulation) listen(i int, who *account, channels, after string) *listener {
	s.T.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	r := httptest.NewRequestWithContext(ctx, "GET", "/v1/stream?channels="+channels, nil)
	if who != nil {
		r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	}
	if after != "" {
		r.Header.Set("Last-Event-ID", after)
	}
	l := &listener{s: s, node: i, cancel: cancel, ended: make(chan struct{}), taking: make(chan struct{}, 1), header: http.Header{}}
	go func() {
		defer close(l.ended)
		s.Nodes[i].Handler().ServeHTTP(l, r)
	}()
	s.Eventually("the stream is open", func() error {
		if len(l.events()) == 0 {
			return fmt.Errorf("it says %q", l.body())
		}
		return nil
	})
	return l
}

func (l *listener) stop() {
	l.cancel()
	<-l.ended
}

func (l *listener) body() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// streamEvent is a decoded event.
type streamEvent struct {
	id, event string
	data      struct {
		Channel string `json:"channel"`
		ID      string `json:"id"`
		Text    string `json:"text"`
		Message string `json:"message"`
		Kind    string `json:"kind"`
		Reason  string `json:"reason"`
	}
}

func (l *listener) events() []streamEvent {
	var all []streamEvent
	for block := range strings.SplitSeq(l.body(), "\n\n") {
		var e streamEvent
		for line := range strings.SplitSeq(block, "\n") {
			name, value, _ := strings.Cut(line, ": ")
			switch name {
			case "id":
				e.id = value
			case "event":
				e.event = value
			case "data":
				if err := json.Unmarshal([]byte(value), &e.data); err != nil {
					l.s.T.Errorf("%v in %q", err, line)
				}
			}
		}
		if e.event != "" {
			all = append(all, e)
		}
	}
	return all
}

// last returns the id from which to resume.
func (l *listener) last() string {
	id := ""
	for _, e := range l.events() {
		if e.id != "" {
			id = e.id
		}
	}
	return id
}

// itemsAfterLastID returns the items after the last event with an id. They are repeated when the
// stream resumes.
func (l *listener) itemsAfterLastID() []string {
	events := l.events()
	for i, e := range slices.Backward(events) {
		if e.id != "" {
			return formatEvents(events[i+1:])
		}
	}
	return formatEvents(events)
}

// received returns the distinct items with their channels, sorted.
func (l *listener) received() []string { return formatEvents(l.events()) }

func formatEvents(events []streamEvent) []string {
	var all []string
	for _, e := range events {
		switch e.event {
		case "post":
			all = append(all, e.data.Channel+" "+e.data.Text)
		case "message":
			all = append(all, e.data.Channel+" "+e.data.Message)
		case "notification":
			all = append(all, e.data.Channel+" "+e.data.Kind)
		case "gap", "closed":
			all = append(all, e.event+" "+e.data.Channel+e.data.Reason)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// expectItems waits until a stream has delivered exactly these items, in any order.
func (l *listener) expectItems(want ...string) {
	l.s.T.Helper()
	slices.Sort(want)
	l.s.Eventually(fmt.Sprintf("the stream on node %d tells %q", l.node, want), func() error {
		if got := l.received(); !slices.Equal(got, want) {
			return fmt.Errorf("it tells %q", got)
		}
		return nil
	})
}

// expectItem waits until the stream has delivered an item, possibly among others.
func (l *listener) expectItem(what string) {
	l.s.T.Helper()
	l.s.Eventually(fmt.Sprintf("the stream on node %d tells %q", l.node, what), func() error {
		if got := l.received(); !slices.Contains(got, what) {
			return fmt.Errorf("it tells %q", got)
		}
		return nil
	})
}

// follows makes an account follow another, and waits until the other's followers show it.
func (s *simulation) follows(who *account, other string) {
	s.T.Helper()
	s.Expect(http.StatusNoContent, 0, who, "PUT", "/v1/users/"+who.ID+"/following/"+other, nil, nil)
	s.Eventually("the follow has its consequences", func() error {
		var followers page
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
	simulate(t, 5, lan, func(s *simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.follows(bob, "@ada")
		var all []*listener
		for i := range s.Nodes {
			l := s.listen(i, bob, "home,notifications,public,tag:Grapes,channel:news", "")
			defer l.stop()
			all = append(all, l)
		}
		anyone := s.listen(4, nil, "public,tag:grapes", "")
		defer anyone.stop()
		s.Post(0, ada, "of #grapes and @bob")
		s.Expect(http.StatusAccepted, 3, ada, "POST", "/v1/notifications", map[string]string{"channel": "News", "message": "hear ye"}, nil)
		for _, l := range all {
			l.expectItems("home of #grapes and @bob", "notifications mention", "public of #grapes and @bob", "tag:grapes of #grapes and @bob", "news hear ye")
		}
		anyone.expectItems("public of #grapes and @bob", "tag:grapes of #grapes and @bob")
	})
}

func TestStreamResumesOnAnotherNode(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.follows(bob, "@ada")
		l := s.listen(1, bob, "home,public", "")
		s.Post(0, ada, "first")
		l.expectItems("home first", "public first")
		l.stop()
		s.Post(2, ada, "second")
		s.Post(3, ada, "third")
		want := append(l.itemsAfterLastID(), "home second", "home third", "public second", "public third")
		for i := range s.Nodes {
			again := s.listen(i, bob, "home,public", l.last())
			again.expectItems(want...)
			again.stop()
		}
	})
}

func TestLateEventsAreStreamedAfterSplitHeals(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(s *simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.follows(bob, "@ada")
		s.Converge()
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		ada.Seen, bob.Seen = "", ""
		l := s.listen(1, bob, "home,public", "")
		defer l.stop()
		early := s.listen(2, bob, "home", "")
		s.Post(0, ada, "from the left")
		time.Sleep(2 * time.Minute)
		ada.Seen = ""
		s.Post(1, ada, "from the right")
		l.expectItems("home from the right", "public from the right")
		early.expectItems("home from the right")
		early.stop()
		s.Net.Heal()
		l.expectItems("home from the left", "home from the right", "public from the left", "public from the right")
		// It sorts between items that the stream has already delivered, so resuming by time would
		// miss it.
		again := s.listen(0, bob, "home", early.last())
		defer again.stop()
		again.expectItem("home from the left") // possibly with items that early already received
	})
}

func TestStreamSurvivesCrashOfItsSourceNode(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		ada, bob := s.SignUp(0, "ada"), s.SignUp(1, "bob")
		s.follows(bob, "@ada")
		var all []*listener
		for i := range 5 {
			all = append(all, s.listen(i, bob, "home,public,channel:news", ""))
		}
		want := []string{}
		for victim := 1; victim < 4; victim++ {
			s.Crash(victim)
			time.Sleep(20 * time.Second)
			text := fmt.Sprint("without ", victim)
			s.Post(0, ada, text)
			s.Expect(http.StatusAccepted, 4, ada, "POST", "/v1/notifications", map[string]string{"channel": "news", "message": text}, nil)
			want = append(want, "home "+text, "public "+text, "news "+text)
			all[0].expectItems(want...)
			all[4].expectItems(want...)
			s.Start(victim)
			s.Converge()
		}
		for _, l := range all {
			l.stop()
		}
	})
}

func TestStreamOmitsBlockedAndMutedAccounts(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada, bob, eve := s.SignUp(0, "ada"), s.SignUp(1, "bob"), s.SignUp(2, "eve")
		l := s.listen(2, bob, "home,public,notifications,tag:t,channel:c", "")
		defer l.stop()
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/users/@bob/blocks/@eve", nil, nil)
		s.Expect(http.StatusNoContent, 0, bob, "PUT", "/v1/users/@bob/mutes/@ada", nil, nil)
		s.Converge()
		s.Post(1, eve, "#t of @bob")
		s.Expect(http.StatusAccepted, 1, eve, "POST", "/v1/notifications", map[string]string{"channel": "c", "message": "psst"}, nil)
		s.Post(1, ada, "#t too")
		s.Post(1, bob, "my own")
		l.expectItems("home my own", "public my own")
	})
}

func TestStreamSendsHeartbeats(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		l := s.listen(1, s.SignUp(0, "ada"), "home", "")
		defer l.stop()
		time.Sleep(time.Minute)
		l.expectItems()
		if n := strings.Count(l.body(), "\n:\n"); n < 3 || n > 4 {
			t.Errorf("%d signs of life in a minute", n)
		}
	})
}

func TestLogoutClosesItsStreamsOnEveryNodeAtOnce(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		for _, by := range []struct {
			name, method, path string
			body               any
		}{
			{"logout", "DELETE", "/v1/sessions/current", nil},
			{"everywhere", "DELETE", "/v1/sessions", nil},
			{"password", "PUT", "/v1/users/me/password", map[string]string{"current_password": "a long password", "new_password": "a new password"}},
			{"deletion", "DELETE", "/v1/users/me", nil},
		} {
			who := s.SignUp(0, by.name)
			var all []*listener
			for i := range s.Nodes {
				all = append(all, s.listen(i, who, "home", ""))
			}
			began := time.Now()
			s.Expect(http.StatusNoContent, 2, who, by.method, by.path, by.body, nil)
			for _, l := range all {
				<-l.ended
				l.expectItems("closed token")
			}
			if took := time.Since(began); took > time.Second {
				t.Errorf("%s: the last stream ended after %v", by.name, took)
			}
		}
	})
}

func TestStreamSurvivesLogoutOfAnotherLogin(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada := s.SignUp(0, "ada")
		l := s.listen(1, ada, "home", "")
		defer l.stop()
		other := *ada
		s.Expect(http.StatusCreated, 2, nil, "POST", "/v1/sessions", map[string]string{"username": "ada", "password": "a long password"}, &other.Session)
		s.Expect(http.StatusNoContent, 2, &other, "DELETE", "/v1/sessions/current", nil, nil)
		s.Post(0, ada, "still here")
		l.expectItems("home still here")
	})
}

func TestStoppingNodeMakesStreamsReconnectElsewhere(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada := s.SignUp(0, "ada")
		l := s.listen(2, ada, "home,public", "")
		s.Post(0, ada, "before")
		l.expectItems("home before", "public before")
		if err := s.Nodes[2].Close(); err != nil {
			t.Error(err)
		}
		s.Nodes[2].Up = false
		<-l.ended
		l.expectItems("home before", "public before", "closed draining")
		s.Post(1, ada, "after")
		again := s.listen(1, ada, "home", l.last())
		defer again.stop()
		again.expectItems("home after")
	})
}

func TestStreamResumedAfterLongAbsenceReportsGap(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada := s.SignUp(0, "ada")
		l := s.listen(1, ada, "home", "")
		l.stop()
		for i := range 230 {
			s.Post(0, ada, fmt.Sprint("post ", i))
		}
		s.Converge()
		again := s.listen(2, ada, "home", l.last())
		defer again.stop()
		s.Eventually("the newest are told", func() error {
			said := again.received()
			if len(said) != 201 || !slices.Contains(said, "gap home") || !slices.Contains(said, "home post 229") {
				return fmt.Errorf("%d items", len(said))
			}
			return nil
		})
	})
}

func TestInvalidStreamRequestIsRejected(t *testing.T) {
	t.Parallel()
	scattered.simulate(t, lan, func(s *simulation) {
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
		var all []*listener
		for range 32 {
			all = append(all, s.listen(0, ada, "home", ""))
		}
		s.Expect(http.StatusServiceUnavailable, 0, ada, "GET", "/v1/stream?channels=home", nil, nil)
		for _, l := range all {
			l.stop()
		}
	})
}

func TestSlowClientGetsGapAndDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	sharded.simulate(t, lan, func(s *simulation) {
		ada := s.SignUp(0, "ada")
		slow, other := s.listen(1, ada, "home", ""), s.listen(1, ada, "home", "")
		defer slow.stop()
		defer other.stop()
		slow.taking <- struct{}{}
		for i := range 300 {
			s.Post(0, ada, fmt.Sprint("post ", i))
		}
		s.Eventually("the other stream has it all", func() error {
			if n := len(other.received()); n != 300 {
				return fmt.Errorf("%d items", n)
			}
			return nil
		})
		<-slow.taking
		s.Eventually("the slow stream has the newest, and knows", func() error {
			heard := slow.received()
			if len(heard) > 299 || !slices.Contains(heard, "gap home") || !slices.Contains(heard, "home post 299") {
				return fmt.Errorf("%d items", len(heard))
			}
			return nil
		})
	})
}

func TestHomeStreamResumesWithoutRepeatsAndEndsWithAFollow(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(s *simulation) {
		ada := s.SignUp(0, "ada")
		var readers []*account
		for i, name := range []string{"bob", "eve", "kim"} {
			readers = append(readers, s.SignUp(i, name))
			s.follows(readers[i], "@ada")
		}
		s.Post(0, ada, "before")
		time.Sleep(time.Second) // until all caches have it
		var all []*listener
		for i := range s.Nodes {
			all = append(all, s.listen(i, readers[2], "home", ""))
		}
		s.Post(1, ada, "to many")
		for _, l := range all {
			l.expectItems("home to many")
			l.stop()
		}
		time.Sleep(2 * time.Minute)
		s.Post(2, ada, "meanwhile")
		again := s.listen(4, readers[2], "home", all[0].last())
		defer again.stop()
		again.expectItems("home meanwhile")
		s.Expect(http.StatusNoContent, 0, readers[2], "DELETE", "/v1/users/"+readers[2].ID+"/following/@ada", nil, nil)
		s.Converge()
		s.Post(3, ada, "to others")
		s.Post(3, readers[2], "mine")
		again.expectItems("home meanwhile", "home mine")
	})
}
