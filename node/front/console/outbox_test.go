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
)

func TestOutbox(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"what is written offline is sent once and in order, by one of the tabs": sentOnceInOrder,
		"a request that hangs is repeated, and Retry-After is honoured":         repeatedWithPauses,
		"a post that is refused later is kept":                                  refusedIsKept,
		"a post is not repeated once the server may have forgotten its key":     forgottenKey,
		"posts wait for their own account":                                      waitsForItsAccount,
		"it works without workers and locks, as on plain HTTP":                  withoutWorkers,
	})
}

// queue writes a post that cannot be sent now.
func (p *tab) queue(text string, waiting int) {
	p.t.Helper()
	p.fill("#post-text", text)
	p.click(".composer [type=submit]")
	p.shows("#unsent", fmt.Sprint(waiting, " post"))
	p.has("#post-text", "")
}

func (p *tab) awaitEmptyOutbox() {
	p.t.Helper()
	p.until(`!document.querySelector('#unsent')`)
}

// wantPosts checks the texts of an account's posts, oldest first, and returns the posts.
func (a *account) wantPosts(want ...string) (posts []map[string]any) {
	a.t.Helper()
	var texts []string
	for _, item := range slices.Backward(a.call("GET", "/v1/users/me/posts", nil)["items"].([]any)) {
		post := item.(map[string]any)
		posts, texts = append(posts, post), append(texts, post["text"].(string))
	}
	if !slices.Equal(texts, want) {
		a.t.Fatalf("the posts are %q, want %q", texts, want)
	}
	return posts
}

// wantRepeats checks that there were at least so many attempts, and that they were all the same.
func wantRepeats(t *testing.T, attempts <-chan attempt, least int) {
	t.Helper()
	if len(attempts) < least {
		t.Fatalf("%d attempts, want at least %d", len(attempts), least)
	}
	for first := <-attempts; len(attempts) > 0; {
		if next := <-attempts; next != first || first.key == "" {
			t.Errorf("%+v was repeated as %+v", first, next)
		}
	}
}

func sentOnceInOrder(t *testing.T, s *fixture) {
	a := s.join(t, "queuer")
	p, x := s.behind(a, "/home")
	p.awaitWorker()
	other := p.openSibling(x.URL + "/home")
	other.visible("#post-text")
	attempts := x.onPost(func(_ int, w http.ResponseWriter, r *http.Request, node http.Handler) { node.ServeHTTP(w, r) })
	p.goOffline(x)

	p.queue("first", 1)
	picture := filepath.Join(t.TempDir(), "grey.png")
	if err := os.WriteFile(picture, plainPicture(t), 0o600); err != nil {
		t.Fatal(err)
	}
	p.fill("#post-text", "a thread")
	p.do(chromedp.SetUploadFiles("#post-files", []string{picture}))
	p.click(`.composer [aria-label="Add a post to the thread"]`)
	p.fill("#post-text-2", "goes on")
	p.click(".composer [type=submit]")
	p.press("Add alt text")
	p.fill("#alt-text", "Grey & more grey")
	p.click("dialog .main")
	p.click(".composer [type=submit]")
	other.shows("#unsent", "3 posts are waiting")
	p.reload()
	p.click("#unsent")
	p.shows("#outbox", "1 attachment")
	p.checkLayout("outbox")

	x.mend()
	p.awaitEmptyOutbox()
	other.awaitEmptyOutbox()
	other.shows(".post .text", "first")
	posts := a.wantPosts("first", "a thread", "goes on")
	media, _ := posts[1]["media"].([]any)
	if len(media) != 1 || media[0].(map[string]any)["description"] != "Grey & more grey" || posts[2]["reply_to"] != posts[1]["id"] || len(attempts) != 3 {
		t.Errorf("after %d requests: %v", len(attempts), posts)
	}
}

func repeatedWithPauses(t *testing.T, s *fixture) {
	a := s.join(t, "repeater")
	p, x := s.behind(a, "/home")
	const pause = 3 * time.Second
	var refusedAt atomic.Pointer[time.Time]
	var isFree atomic.Bool
	attempts := x.onPost(func(n int, w http.ResponseWriter, r *http.Request, node http.Handler) {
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
	p.run(`{ const really = AbortSignal.timeout; window.limit = new AbortController(); AbortSignal.timeout = () => (AbortSignal.timeout = really, limit.signal) }`)
	p.fill("#post-text", "patience")
	p.click(".composer [type=submit]")
	p.refreshed(`[...document.querySelectorAll('.post .text')].some(n => n.textContent === 'patience')`)
	p.run(`limit.abort()`)
	p.click("#unsent")
	p.shows("#outbox", "The server is busy")
	p.press("Try again")
	isFree.Store(true)
	p.awaitEmptyOutbox()
	wantRepeats(t, attempts, 3)
	a.wantPosts("patience")
}

func refusedIsKept(t *testing.T, s *fixture) {
	a, other := s.join(t, "refused"), s.join(t, "retractor")
	a.follow(other)
	id := other.post("soon gone")
	p, x := s.behind(a, "/home")
	p.awaitWorker()
	p.refreshed(`Boolean(document.querySelector('.post'))`)
	x.cut()
	p.typeAt(".post", "r")
	p.fill("dialog textarea", "too late")
	p.click("dialog .composer [type=submit]")
	p.shows("#unsent", "1 post is waiting")
	p.queue("unaffected", 2)
	other.call("DELETE", "/v1/posts/"+id, nil)
	x.onPost(func(n int, w http.ResponseWriter, r *http.Request, node http.Handler) {
		if n != 2 {
			node.ServeHTTP(w, r)
			return
		}
		node.ServeHTTP(httptest.NewRecorder(), r) // the reload interrupts its first attempt
		<-r.Context().Done()
	})
	x.mend()
	p.shows(".post .text", "unaffected")
	p.reload()
	p.shows("#unsent", "1 post was not sent")
	p.click("#unsent")
	p.shows("#outbox .wrong", "there is no such post")
	p.until(`document.querySelectorAll('#outbox > li').length === 1`)
	p.screenshot("outbox-refused", 390, 800)
	p.run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.press("Copy text")
	p.until(`window.copied === 'too late'`)
	p.press("Discard")
	p.click("dialog [type=submit]")
	p.awaitEmptyOutbox()
	a.wantPosts("unaffected")
}

// loseReplies passes a post on to the node, and answers as a proxy whose node has died.
func loseReplies(_ int, w http.ResponseWriter, r *http.Request, node http.Handler) {
	node.ServeHTTP(httptest.NewRecorder(), r)
	w.WriteHeader(http.StatusBadGateway)
}

func forgottenKey(t *testing.T, s *fixture) {
	a := s.join(t, "sleeper")
	p, x := s.behind(a, "/home")
	x.onPost(loseReplies)
	p.queue("long ago", 1)
	p.run(`{ const really = Date.now; Date.now = () => really() + 48 * 3600e3 }`)
	p.click("#unsent")
	p.shows("#outbox .wrong", "may have been published already")
	a.wantPosts("long ago")
}

func waitsForItsAccount(t *testing.T, s *fixture) {
	a, next := s.join(t, "expiring"), s.join(t, "successor")
	p, x := s.behind(a, "/home")
	p.awaitWorker()
	expire := func(text string) {
		x.cut()
		p.queue(text, 1)
		a.token = p.evaluate(`localStorage.token`)
		a.call("DELETE", "/v1/sessions/current", nil)
		x.mend()
	}
	expire("after logging in again")
	p.logInAs(a)
	p.shows(".post .text", "after logging in again")
	p.awaitEmptyOutbox()

	expire("never under another name")
	p.logInAs(next)
	p.keeps(false, a.id, "never under another name")

	x.cut()
	p.queue("not lost silently", 1)
	p.click("#account button")
	p.shows("dialog", "1 post has not been sent")
	p.press("Cancel")
	p.visible("#unsent")
	p.click("#account button")
	p.press("Discard and log out")
	p.keeps(false, next.id, "not lost silently")
	next.wantPosts()
}

func withoutWorkers(t *testing.T, s *fixture) {
	a := s.join(t, "insecure")
	p, x := s.behind(a, "/home")
	p.runFirst(`delete Navigator.prototype.serviceWorker; delete Navigator.prototype.locks; delete window.caches; window.isSecureContext = false`)
	p.reload()
	p.visible("#post-text")
	x.cut()
	p.queue("in the clear", 1)
	x.mend()
	p.awaitEmptyOutbox()
	a.wantPosts("in the clear")
	p.goTo("/settings/notifications")
	p.visible("#push")
	p.until(`!document.querySelector('#push-switch')`)
}

func TestAPostIsSentOnceIfItsNodeDiesAfterWriting(t *testing.T) {
	t.Parallel()
	s := &fixture{chromium(t), newTestCluster(t, 3)}
	a := s.join(t, "ada")
	p, x := s.behind(a, "/home")
	var want []string
	for victim := range 2 {
		written := make(chan int, 1)
		attempts := x.onPost(func(n int, w http.ResponseWriter, r *http.Request, node http.Handler) {
			if n > 1 {
				node.ServeHTTP(w, r)
				return
			}
			reply := httptest.NewRecorder()
			node.ServeHTTP(reply, r)
			x.isDown.Store(true)
			written <- reply.Code
			panic(http.ErrAbortHandler)
		})
		want = append(want, fmt.Sprint("the last words of node ", victim))
		p.queue(want[victim], 1)
		if status := <-written; status != http.StatusCreated {
			t.Fatalf("the node answered %d", status)
		}
		x.cut()
		s.v.crash(victim)
		a.url = s.v.urls[victim+1]
		x.leadTo(a.url)
		x.mend()
		p.reload()
		p.keeps(false, `"failures"`)
		wantRepeats(t, attempts, 2)
		a.wantPosts(want...)
	}
}
