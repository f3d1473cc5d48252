package console_test

import (
	"bytes"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// proxy is the one address of a cluster. Unlike the browser's emulation of being offline, its faults
// also reach workers.
type proxy struct {
	*httptest.Server
	isDown atomic.Bool
	node   atomic.Pointer[url.URL]
	fault  atomic.Pointer[fault]
}

// fault answers a request, which it can pass on to a node.
type fault func(w http.ResponseWriter, r *http.Request, node http.Handler)

func newProxy(t testing.TB, node string) *proxy {
	x := &proxy{}
	x.leadTo(node)
	forward := &httputil.ReverseProxy{
		Rewrite:  func(r *httputil.ProxyRequest) { r.SetURL(x.node.Load()); r.Out.Host = r.In.Host },
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}
	x.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch f := x.fault.Load(); {
		case x.isDown.Load():
			panic(http.ErrAbortHandler)
		case f != nil:
			(*f)(w, r, forward)
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(func() { x.cut(); x.Close() })
	return x
}

func (x *proxy) leadTo(node string) {
	to, _ := url.Parse(node) // it is a test server's
	x.node.Store(to)
}

func (x *proxy) cut() {
	x.isDown.Store(true)
	x.CloseClientConnections()
}

func (x *proxy) mend() { x.isDown.Store(false) }

func (x *proxy) inject(f fault) { x.fault.Store(&f) }

// attempt is a request to create a post.
type attempt struct{ key, body string }

// onPost injects a fault into the requests that create a post. It gets their number, from 1.
func (x *proxy) onPost(f func(n int, w http.ResponseWriter, r *http.Request, node http.Handler)) <-chan attempt {
	var count atomic.Int32
	attempts := make(chan attempt, 1000)
	x.inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method != http.MethodPost || r.URL.Path != "/v1/posts" {
			node.ServeHTTP(w, r)
			return
		}
		body, _ := io.ReadAll(r.Body) // the node rejects a part of one
		r.Body = io.NopCloser(bytes.NewReader(body))
		attempts <- attempt{r.Header.Get("Idempotency-Key"), string(body)}
		f(int(count.Add(1)), w, r, node)
	})
	return attempts
}

// behind opens the view at a path for a, through a proxy of its own.
func (s *fixture) behind(a *account, path string) (*tab, *proxy) {
	a.t.Helper()
	x, proxied := newProxy(a.t, a.url), *a
	proxied.url = x.URL
	return s.page(&proxied, path), x
}

// eventually waits until the body of an async function returns true.
func (p *tab) eventually(body string) {
	p.t.Helper()
	p.run(`window.poll = {}`)
	p.until(`(poll => poll.isDone || (poll.running ??= (async () => {` + body + `})().then(is => { poll.isDone = is }).finally(() => { poll.running = null }), false))(window.poll)`)
}

// awaitWorker waits until the service worker controls the page.
func (p *tab) awaitWorker() {
	p.t.Helper()
	p.until(`navigator.serviceWorker.controller?.state === 'activated'`)
}

// goOffline cuts a page off, and empties the HTTP cache, which would hide what the worker lacks.
func (p *tab) goOffline(x *proxy) {
	p.t.Helper()
	x.cut()
	if _, err := chromedp.Call(p.ctx, network.ClearBrowserCache, cdp.Empty{}); err != nil {
		p.t.Fatal(err)
	}
}

// stored is an expression for all that the site keeps in the browser, except the app's files, as text.
const stored = `await (async () => {
  const done = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) });
  const all = [{ ...localStorage }, { ...sessionStorage }];
  for (const { name } of await indexedDB.databases()) {
    const db = await done(indexedDB.open(name));
    for (const store of db.objectStoreNames) all.push(await done(db.transaction(store).objectStore(store).getAll()));
    db.close();
  }
  for (const name of await caches.keys()) if (!name.startsWith('app ')) all.push((await (await caches.open(name)).keys()).map(r => r.url));
  return JSON.stringify(all);
})()`

// keeps waits until the browser's storage has all of some texts or, if is is false, none of them.
func (p *tab) keeps(is bool, texts ...string) {
	p.t.Helper()
	p.eventually(fmt.Sprintf(`const all = %s; return %q.split('|').every(text => all.includes(text) === %t)`, stored, strings.Join(texts, "|"), is))
}
