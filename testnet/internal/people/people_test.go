package people

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
)

// testCrowd is a crowd with one person, and nodes that give predefined answers.
type testCrowd struct {
	*Crowd
	nodes *loadgen.Nodes
	me    *Person
}

func newTestCrowd(t *testing.T, handlers ...http.HandlerFunc) testCrowd {
	t.Helper()
	c := &Crowd{Journal: NewJournal(&bytes.Buffer{}), Tally: loadgen.NewTally(), Tries: 4}
	nodes := loadgen.Connect(time.Minute)
	t.Cleanup(nodes.Close)
	for i, h := range handlers {
		s := httptest.NewServer(h)
		nodes.Set(i+1, client.New(s.URL))
		if h == nil {
			s.Close() // its address refuses connections
			continue
		}
		t.Cleanup(s.Close)
	}
	me := &Person{ID: "u", Name: "una", token: "t", Follows: map[string]bool{}}
	c.people = []*Person{me, {ID: "o", Name: "otto"}}
	return testCrowd{c, nodes, me}
}

// post creates a post.
func (c testCrowd) post(t *testing.T, text string) {
	t.Helper()
	c.Post(t.Context(), c.nodes, c.me, text)
}

// fine acknowledges on two copies.
func fine(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Grapevine-Copies", "2")
	w.Header().Set("Grapevine-Session", "s")
	fmt.Fprint(w, `{"id":"p"}`)
}

// after serves the first request with first, and all others with then.
func after(first, then http.HandlerFunc) http.HandlerFunc {
	answers := make(chan http.HandlerFunc, 1)
	answers <- first
	return func(w http.ResponseWriter, r *http.Request) {
		select {
		case h := <-answers:
			h(w, r)
		default:
			then(w, r)
		}
	}
}

func status(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

func dropped(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

// outcomes returns the copies of each entry of an action.
func (c testCrowd) outcomes(action Action) []int {
	var copies []int
	for _, e := range c.Journal.Entries() {
		if e.Action == action {
			copies = append(copies, e.Copies)
		}
	}
	return copies
}

func TestActionIsJournalledAsAcknowledged(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		node http.HandlerFunc
		want []int
	}{
		"acknowledged":                       {fine, []int{2}},
		"unknown, then acknowledged":         {after(status(503), fine), []int{0, 2}},
		"no answer, then acknowledged":       {after(dropped, fine), []int{0, 2}},
		"unknown for good":                   {status(503), []int{0}},
		"refused":                            {status(422), nil},
		"not admitted, then acknowledged":    {after(status(429), fine), []int{2}},
		"acknowledged without saying copies": {func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id":"p"}`) }, nil},
		"no connection":                      {nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newTestCrowd(t, c.node)
			l.post(t, "post")
			if got := l.outcomes(Post); fmt.Sprint(got) != fmt.Sprint(c.want) {
				t.Errorf("the journal says %v, want %v", got, c.want)
			}
		})
	}
}

func TestActionUsesSessionAndCountsMarksFromFirstRequest(t *testing.T) {
	t.Parallel()
	sessions := make(chan string, 8)
	l := newTestCrowd(t, func(w http.ResponseWriter, r *http.Request) {
		sessions <- r.Header.Get("Grapevine-Session")
		fine(w, r)
	})
	l.post(t, "post")
	l.Journal.Add(Entry{Action: DiskLost})
	l.Delete(t.Context(), l.nodes, l.me, l.me.Posts[0])
	if first, second := <-sessions, <-sessions; first != "" || second != "s" {
		t.Errorf("sent the sessions %q and %q", first, second)
	}
	entries := l.Journal.Entries()
	if entries[0].Begun != 0 || entries[2].Action != Delete || entries[2].Begun != 1 || entries[2].Post != "p" {
		t.Errorf("journal: %+v", entries)
	}
	if !l.me.Posts[0].Deleted() {
		t.Error("the client does not remember that the post is deleted")
	}
}

func TestASessionThatDoesNotReadItsOwnWritesIsAFault(t *testing.T) {
	t.Parallel()
	says := func(text string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"id":"p","author":"u","text":%q}`, text)
		}
	}
	for name, c := range map[string]struct {
		then   http.HandlerFunc
		before func(testCrowd)
		faults int
	}{
		"own post":               {says("post"), nil, 0},
		"no such post":           {status(404), nil, 1},
		"behind":                 {status(503), nil, 0},
		"another text":           {says("another"), nil, 1},
		"lost within its copies": {status(404), func(l testCrowd) { l.Journal.Add(Entry{Action: DiskLost}); l.Journal.Add(Entry{Action: DiskLost}) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newTestCrowd(t, after(fine, c.then))
			l.post(t, "post")
			if c.before != nil {
				c.before(l)
			}
			l.ReadPost(t.Context(), l.nodes, l.me, l.me.Posts[0])
			if got := l.Faults(); len(got) != c.faults {
				t.Errorf("faults: %v, want %d", got, c.faults)
			}
		})
	}
}

func TestHomeMustShowOwnPost(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		items  string // the own post is p
		faults int
	}{
		"it is shown":            {`{"id":"q"},{"id":"p"}`, 0},
		"the page ends below it": {`{"id":"o"}`, 1},
		"the page has a gap":     {`{"id":"q"},{"id":"o"}`, 1},
		"the page is empty":      {``, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			home := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"items":[%s]}`, c.items) }
			l := newTestCrowd(t, after(fine, home))
			l.post(t, "post")
			l.ReadHome(t.Context(), l.nodes, l.me)
			if got := l.Faults(); len(got) != c.faults {
				t.Errorf("faults: %v, want %d", got, c.faults)
			}
		})
	}
}

func TestClientsAvoidUnresponsiveNode(t *testing.T) {
	t.Parallel()
	l := newTestCrowd(t, nil, fine)
	for i := range 20 {
		l.post(t, fmt.Sprint("post ", i))
	}
	if done, refused := l.Tally.Latency(Writes).Count, l.Tally.Failures(Writes)["connection refused"]; done != 20 || refused > 2 {
		t.Errorf("%d posts, %d refused connections", done, refused)
	}
}

func TestEveryNodeIsQueriedAboutEveryUser(t *testing.T) {
	t.Parallel()
	node := func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/users/u/posts":
			fmt.Fprint(w, `{"items":[{"id":"p","author":"u","text":"post 1 of client 0"}]}`)
		case "/v1/users/u/following":
			fmt.Fprint(w, `{"items":[{"id":"o"}]}`)
		case "/v1/users/u/followers":
			fmt.Fprint(w, `{"items":[]}`)
		case "/v1/timelines/home":
			fmt.Fprint(w, `{"items":[{"id":"p"}]}`)
		case "/v1/posts/p":
			fmt.Fprint(w, `{"id":"p"}`)
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}
	l := newTestCrowd(t, node, node)
	for _, e := range []Entry{{Action: SignUp, User: "u", Name: "una", Copies: 2}, {Action: Post, User: "u", Post: "p", Text: "post 1 of client 0", Copies: 2}, {Action: Follow, User: "u", Other: "o", Copies: 2}} {
		l.Journal.Add(e)
	}
	x, v, err := l.Compare(t.Context(), l.nodes.All(), true, 0)
	if err != nil || len(v.Faults) > 0 || v.Answers != 2*3 {
		t.Fatalf("%+v, %v", v, err)
	}
	answers, err := l.answers(t.Context(), x, l.nodes.All(), true)
	if err != nil || len(answers) != 4 {
		t.Fatalf("%d answers, %v", len(answers), err)
	}
	for _, a := range answers {
		if a.Known != (a.User == "u") || a.Known && (len(a.Home) != 1 || !a.Read["p"] || !a.Follows["o"]) {
			t.Errorf("%+v", a)
		}
	}
}

func TestEveryEntryIsWrittenOut(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	j := NewJournal(&out)
	want := script("post p 2", "settled 3", "edit p 0")
	j.Begin(time.Now())
	for _, e := range want {
		j.Add(e)
	}
	if j.Marks() != 1 || len(j.Entries()) != len(want) {
		t.Errorf("%d marks, %d entries", j.Marks(), len(j.Entries()))
	}
	if j.Err() != nil || strings.Count(out.String(), "\n") != len(want) || !strings.Contains(out.String(), `"post":"p"`) {
		t.Errorf("it wrote %s (%v)", out.String(), j.Err())
	}
}
