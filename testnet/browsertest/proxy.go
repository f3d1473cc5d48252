//go:build full

package browsertest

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

// Proxy is the one address of a cluster. Unlike the browser's emulation of being offline, its faults
// also reach workers.
type Proxy struct {
	*httptest.Server
	IsDown atomic.Bool
	node   atomic.Pointer[url.URL]
	fault  atomic.Pointer[Fault]
}

// Fault answers a request, which it can pass on to a node.
type Fault func(w http.ResponseWriter, r *http.Request, node http.Handler)

// NewProxy starts a proxy for a node's URL.
func NewProxy(t testing.TB, node string) *Proxy {
	x := &Proxy{}
	x.LeadTo(node)
	forward := &httputil.ReverseProxy{
		Rewrite:  func(r *httputil.ProxyRequest) { r.SetURL(x.node.Load()); r.Out.Host = r.In.Host },
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}
	x.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch f := x.fault.Load(); {
		case x.IsDown.Load():
			panic(http.ErrAbortHandler)
		case f != nil:
			(*f)(w, r, forward)
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(func() { x.Cut(); x.Close() })
	return x
}

// LeadTo sends further requests to another node.
func (x *Proxy) LeadTo(node string) {
	to, _ := url.Parse(node) // it is a test server's
	x.node.Store(to)
}

// Cut drops all connections until Mend is called.
func (x *Proxy) Cut() {
	x.IsDown.Store(true)
	x.CloseClientConnections()
}

// Mend undoes Cut.
func (x *Proxy) Mend() { x.IsDown.Store(false) }

// Inject passes further requests to a fault.
func (x *Proxy) Inject(f Fault) { x.fault.Store(&f) }

// Attempt is a request to create a post.
type Attempt struct{ Key, body string }

// OnPost injects a fault into the requests that create a post. It gets their number, from 1.
func (x *Proxy) OnPost(f func(n int, w http.ResponseWriter, r *http.Request, node http.Handler)) <-chan Attempt {
	var count atomic.Int32
	attempts := make(chan Attempt, 1000)
	x.Inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.Method != http.MethodPost || r.URL.Path != "/v1/posts" {
			node.ServeHTTP(w, r)
			return
		}
		body, _ := io.ReadAll(r.Body) // the node rejects a part of one
		r.Body = io.NopCloser(bytes.NewReader(body))
		attempts <- Attempt{r.Header.Get("Idempotency-Key"), string(body)}
		f(int(count.Add(1)), w, r, node)
	})
	return attempts
}

// Behind opens the view at a path for a, through a proxy of its own.
func (s *Fixture) Behind(a *Account, path string) (*Tab, *Proxy) {
	a.T.Helper()
	x, proxied := NewProxy(a.T, a.URL), *a
	proxied.URL = x.URL
	return s.Page(&proxied, path), x
}

// Eventually waits until the body of an async function returns true.
func (p *Tab) Eventually(body string) {
	p.T.Helper()
	p.Run(`window.poll = {}`)
	p.Until(`(poll => poll.isDone || (poll.running ??= (async () => {` + body + `})().then(is => { poll.isDone = is }).finally(() => { poll.running = null }), false))(window.poll)`)
}

// AwaitWorker waits until the service worker controls the page.
func (p *Tab) AwaitWorker() {
	p.T.Helper()
	p.Until(`navigator.serviceWorker.controller?.state === 'activated'`)
}

// GoOffline cuts a page off, and empties the HTTP cache, which would hide what the worker lacks.
func (p *Tab) GoOffline(x *Proxy) {
	p.T.Helper()
	x.Cut()
	if _, err := chromedp.Call(p.Ctx, network.ClearBrowserCache, cdp.Empty{}); err != nil {
		p.T.Fatal(err)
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

// Keeps waits until the browser's storage has all of some texts or, if is is false, none of them.
func (p *Tab) Keeps(is bool, texts ...string) {
	p.T.Helper()
	p.Eventually(fmt.Sprintf(`const all = %s; return %q.split('|').every(text => all.includes(text) === %t)`, stored, strings.Join(texts, "|"), is))
}
