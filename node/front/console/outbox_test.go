//go:build full

package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"grapevine/testnet/browsertest"
)

func TestOutbox(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"what is written offline is sent once and in order, by one of the tabs": sentOnceInOrder,
		"a request that hangs is repeated, and Retry-After is honoured":         repeatedWithPauses,
		"a post that is refused later is kept":                                  refusedIsKept,
		"a post is not repeated once the server may have forgotten its key":     forgottenKey,
		"posts wait for their own account":                                      waitsForItsAccount,
		"it works without workers and locks, as on plain HTTP":                  withoutWorkers,
		"a post is not sent after Discard, or under the next account":           stoppedInTime,
	}, browsertest.WithWorker)
}

// queue writes a post that cannot be sent now.
func queue(p *browsertest.Tab, text string, waiting int) {
	p.T.Helper()
	p.Fill("#post-text", text)
	p.Click(".composer [type=submit]")
	p.Shows("#unsent", fmt.Sprint(waiting, " post"))
	p.Has("#post-text", "")
}

func awaitEmptyOutbox(p *browsertest.Tab) {
	p.T.Helper()
	p.Until(`!document.querySelector('#unsent')`)
}

// wantPosts checks the texts of an account's posts, oldest first, and returns the posts.
func wantPosts(a *browsertest.Account, want ...string) (posts []map[string]any) {
	a.T.Helper()
	var texts []string
	for _, item := range slices.Backward(a.Call("GET", "/v1/users/me/posts", nil)["items"].([]any)) {
		post := item.(map[string]any)
		posts, texts = append(posts, post), append(texts, post["text"].(string))
	}
	if !slices.Equal(texts, want) {
		a.T.Fatalf("the posts are %q, want %q", texts, want)
	}
	return posts
}

// wantRepeats checks that there were at least so many attempts, and that they were all the same.
func wantRepeats(t *testing.T, attempts <-chan browsertest.Attempt, least int) {
	t.Helper()
	if len(attempts) < least {
		t.Fatalf("%d attempts, want at least %d", len(attempts), least)
	}
	for first := <-attempts; len(attempts) > 0; {
		if next := <-attempts; next != first || first.Key == "" {
			t.Errorf("%+v was repeated as %+v", first, next)
		}
	}
}

func sentOnceInOrder(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "queuer")
	p, x := s.Behind(a, "/home")
	p.AwaitWorker()
	other := p.OpenSibling(x.URL + "/home")
	other.Visible("#post-text")
	attempts := x.OnPost(func(_ int, w http.ResponseWriter, r *http.Request, node http.Handler) { node.ServeHTTP(w, r) })
	p.GoOffline(x)

	queue(p, "first", 1)
	picture := filepath.Join(t.TempDir(), "grey.png")
	if err := os.WriteFile(picture, plainPicture(t), 0o600); err != nil {
		t.Fatal(err)
	}
	p.Fill("#post-text", "a thread")
	p.Do(chromedp.SetUploadFiles("#post-files", []string{picture}))
	p.Click(`.composer [aria-label="Add a post to the thread"]`)
	p.Fill("#post-text-2", "goes on")
	p.Click(".composer [type=submit]")
	p.Press("Add alt text")
	p.Fill("#alt-text", "Grey & more grey")
	p.Click("dialog .main")
	p.Click(".composer [type=submit]")
	other.Shows("#unsent", "3 posts are waiting")
	p.Reload()
	p.Click("#unsent")
	p.Shows("#outbox", "1 attachment")
	p.CheckLayout("outbox")

	x.Mend()
	awaitEmptyOutbox(p)
	awaitEmptyOutbox(other)
	other.Shows(".post .text", "first")
	posts := wantPosts(a, "first", "a thread", "goes on")
	media, _ := posts[1]["media"].([]any)
	if len(media) != 1 || media[0].(map[string]any)["description"] != "Grey & more grey" || posts[2]["reply_to"] != posts[1]["id"] || len(attempts) != 3 {
		t.Errorf("after %d requests: %v", len(attempts), posts)
	}
}

func repeatedWithPauses(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "repeater")
	p, x := s.Behind(a, "/home")
	const pause = 3 * time.Second
	var refusedAt atomic.Pointer[time.Time]
	var isFree atomic.Bool
	attempts := x.OnPost(func(n int, w http.ResponseWriter, r *http.Request, node http.Handler) {
		if at := refusedAt.Load(); at != nil && time.Since(*at) < pause {
			t.Errorf("the page tried again after %v", time.Since(*at))
		}
		switch {
		case n == 1:
			node.ServeHTTP(httptest.NewRecorder(), r)
			<-r.Context().Done()
		case isFree.Load():
			node.ServeHTTP(w, r)
		default:
			refusedAt.Store(new(time.Now()))
			w.Header().Set("Retry-After", fmt.Sprint(pause.Seconds()))
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	// The first time limit ends when the test says so.
	p.Run(`{ const really = AbortSignal.timeout; window.limit = new AbortController(); AbortSignal.timeout = () => (AbortSignal.timeout = really, limit.signal) }`)
	p.Fill("#post-text", "patience")
	p.Click(".composer [type=submit]")
	p.Refreshed(`[...document.querySelectorAll('.post .text')].some(n => n.textContent === 'patience')`)
	p.Run(`limit.abort()`)
	p.Click("#unsent")
	p.Shows("#outbox", "The server is busy")
	p.Press("Try again")
	isFree.Store(true)
	awaitEmptyOutbox(p)
	wantRepeats(t, attempts, 3)
	wantPosts(a, "patience")
}

func refusedIsKept(t *testing.T, s *browsertest.Fixture) {
	a, other := s.Join(t, "refused"), s.Join(t, "retractor")
	a.Follow(other)
	id := other.Post("soon gone")
	p, x := s.Behind(a, "/home")
	p.AwaitWorker()
	p.Refreshed(`Boolean(document.querySelector('.post'))`)
	x.Cut()
	p.TypeAt(".post", "r")
	p.Fill("dialog textarea", "too late")
	p.Click("dialog .composer [type=submit]")
	p.Shows("#unsent", "1 post is waiting")
	queue(p, "unaffected", 2)
	other.Call("DELETE", "/v1/posts/"+id, nil)
	x.OnPost(func(n int, w http.ResponseWriter, r *http.Request, node http.Handler) {
		if n != 2 {
			node.ServeHTTP(w, r)
			return
		}
		node.ServeHTTP(httptest.NewRecorder(), r) // the reload interrupts its first attempt
		<-r.Context().Done()
	})
	x.Mend()
	p.Shows(".post .text", "unaffected")
	p.Reload()
	p.Shows("#unsent", "1 post was not sent")
	p.Click("#unsent")
	p.Shows("#outbox .wrong", "The post that you are replying to")
	p.Until(`document.querySelectorAll('#outbox > li').length === 1`)
	p.Screenshot("outbox-refused", 390, 800)
	p.Run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.Press("Copy text")
	p.Until(`window.copied === 'too late'`)
	p.Press("Discard")
	p.Click("dialog [type=submit]")
	awaitEmptyOutbox(p)
	wantPosts(a, "unaffected")
}

// loseReplies passes a post on to the node, and answers as a proxy whose node has died.
func loseReplies(_ int, w http.ResponseWriter, r *http.Request, node http.Handler) {
	node.ServeHTTP(httptest.NewRecorder(), r)
	w.WriteHeader(http.StatusBadGateway)
}

func forgottenKey(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "sleeper")
	p, x := s.Behind(a, "/home")
	x.OnPost(loseReplies)
	queue(p, "long ago", 1)
	p.Run(`{ const really = Date.now; Date.now = () => really() + 48 * 3600e3 }`)
	p.Click("#unsent")
	p.Shows("#outbox .wrong", "may have been published already")
	wantPosts(a, "long ago")
}

func waitsForItsAccount(t *testing.T, s *browsertest.Fixture) {
	a, next := s.Join(t, "expiring"), s.Join(t, "successor")
	p, x := s.Behind(a, "/home")
	p.AwaitWorker()
	expire := func(text string) {
		x.Cut()
		queue(p, text, 1)
		a.Token = p.Evaluate(`localStorage.token`)
		a.Call("DELETE", "/v1/sessions/current", nil)
		x.Mend()
	}
	expire("after logging in again")
	logInAs(p, a)
	p.Shows(".post .text", "after logging in again")
	awaitEmptyOutbox(p)

	expire("never under another name")
	logInAs(p, next)
	p.Keeps(false, a.ID, "never under another name")

	x.Cut()
	queue(p, "not lost silently", 1)
	p.InAccountMenu("[data-act=log-out]")
	p.Shows("dialog", "1 post has not been sent")
	p.Press("Cancel")
	p.Visible("#unsent")
	p.LogOut()
	p.Keeps(false, next.ID, "not lost silently")
	wantPosts(next)
}

func withoutWorkers(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "insecure")
	p, x := s.Behind(a, "/home")
	runFirst(p, `delete Navigator.prototype.serviceWorker; delete Navigator.prototype.locks; delete window.caches; window.isSecureContext = false`)
	p.Reload()
	p.Visible("#post-text")
	x.Cut()
	queue(p, "in the clear", 1)
	x.Mend()
	awaitEmptyOutbox(p)
	wantPosts(a, "in the clear")
	p.GoTo("/settings/notifications")
	p.Visible("#push")
	p.Until(`!document.querySelector('#push-switch')`)
}

func TestAPostIsSentOnceIfItsNodeDiesAfterWriting(t *testing.T) {
	t.Parallel()
	cluster := browsertest.NewCluster(t, 4, browsertest.WithWorker)
	s := &browsertest.Fixture{Browser: browsertest.Chromium(t), Cluster: cluster}
	a := s.Join(t, "ada")
	p, x := s.Behind(a, "/home")
	var want []string
	for victim := range 2 {
		written := make(chan int, 1)
		attempts := x.OnPost(func(n int, w http.ResponseWriter, r *http.Request, node http.Handler) {
			if n > 1 {
				node.ServeHTTP(w, r)
				return
			}
			reply := httptest.NewRecorder()
			node.ServeHTTP(reply, r)
			x.IsDown.Store(true)
			written <- reply.Code
			panic(http.ErrAbortHandler)
		})
		want = append(want, fmt.Sprint("the last words of node ", victim))
		queue(p, want[victim], 1)
		if status := <-written; status != http.StatusCreated {
			t.Fatalf("the node answered %d", status)
		}
		x.Cut()
		s.Cluster.Crash(victim)
		a.URL = s.Cluster.URLs[victim+1]
		x.LeadTo(a.URL)
		x.Mend()
		p.Reload()
		p.Keeps(false, `"failures"`)
		wantRepeats(t, attempts, 2)
		wantPosts(a, want...)
	}
}

// stoppedInTime acts while the outbox is asking whose the token is, which is its last request before the post.
func stoppedInTime(t *testing.T, s *browsertest.Fixture) {
	a, next := s.Join(t, "hesitant"), s.Join(t, "bystander")
	p, x := s.Behind(next, "/home")
	addAccount(p, a)
	during := func(text string, act func()) {
		x.Cut()
		queue(p, text, 1)
		p.Run(`{ const really = fetch; window.goOn = null; window.fetch = async (url, options) => {
			const reply = await really(url, options);
			if (url === '/v1/sessions/current' && options.signal) { window.fetch = really; await new Promise(resolve => { window.goOn = resolve }) }
			return reply } }`)
		x.Mend()
		p.Until(`Boolean(goOn)`)
		act()
		awaitEmptyOutbox(p)
		p.Run(`goOn()`)
		p.Post("afterwards") // it is sent behind the other
	}
	during("discarded", func() {
		p.Click("#unsent")
		p.Press("Discard")
		p.Click("dialog [type=submit]")
	})
	during("mine", func() { switchTo(p, "@bystander") })
	wantPosts(next, "afterwards")
	switchTo(p, "@hesitant")
	p.Shows(".post", "mine")
	wantPosts(a, "afterwards", "mine")
}
