package console_test

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/delivery"
	"grapevine/store/memdb"
	"grapevine/testnet/fediverse"
	"grapevine/testnet/testenv"
)

var (
	shots = flag.String("console.shots", "", "directory to write pictures of the console to")
	axe   = flag.String("console.axe", installedAxe, "the file axe.min.js of axe-core, to check every view with it")
)

// installedAxe is where .ci/test-programs installs axe-core.
const installedAxe = "/usr/local/lib/axe-core/node_modules/axe-core/axe.min.js"

// waitTimeout is how long to wait for a page to show something, on a machine that other tests keep busy.
const waitTimeout = 40 * time.Second

// testCluster is a cluster of complete nodes on a simulated network, served over HTTP on the
// loopback address.
type testCluster struct {
	t             testing.TB
	net           *simnet.Network
	nodes         []*node.Node
	urls          []string
	ids           []p2p.NodeID
	up            []bool
	historyDir    string // directory with one history file for each node
	stopRecording []func()
	publicURL     string
	servers       fediverse.Network // other ActivityPub servers
	poster        delivery.Poster   // takes webhooks and push messages; nil sends them
}

// newTestCluster starts n nodes. Prepare runs first, and can write their history files.
func newTestCluster(t testing.TB, n int, prepare ...func(*testCluster)) *testCluster {
	t.Helper()
	v := &testCluster{t: t, net: simnet.New(simnet.Options{Seed: 1, MaxDelay: time.Millisecond}), historyDir: t.TempDir()}
	for _, f := range prepare {
		f(v)
	}
	t.Cleanup(v.close)
	for i := range n {
		v.start(p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i)))
	}
	for _, n := range v.nodes {
		for begun := time.Now(); !n.Active(); time.Sleep(10 * time.Millisecond) {
			if time.Since(begun) > waitTimeout {
				t.Fatal("a node never became active")
			}
		}
	}
	return v
}

func (v *testCluster) start(id p2p.NodeID) {
	v.t.Helper()
	cfg := config.Default("unused")
	cfg.PartitionBits, cfg.PublicURL = 3, v.publicURL
	if len(v.nodes) > 0 {
		cfg.Join = []string{"node-a:7402"}
	}
	net := v.net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"})
	n, err := node.Assemble(cfg, node.Deps{
		Engine: memdb.New(), Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		History: filepath.Join(v.historyDir, string(id)), Web: fakeWeb{}, Servers: &v.servers, Webhooks: v.poster,
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
	}, slog.New(slog.DiscardHandler))
	if err != nil {
		v.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(v.t.Context())
	var recording sync.WaitGroup
	recording.Go(func() { n.Record(ctx) })
	v.stopRecording = append(v.stopRecording, func() { cancel(); recording.Wait() })
	server := httptest.NewServer(n.Handler())
	v.t.Cleanup(server.CloseClientConnections)
	v.nodes, v.ids, v.up = append(v.nodes, n), append(v.ids, id), append(v.up, true)
	v.urls = append(v.urls, server.URL)
}

func (v *testCluster) crash(i int) {
	v.net.Crash(v.ids[i])
	v.up[i] = false
	v.stopRecording[i]()
	_ = v.nodes[i].Close() // its network is gone already
}

func (v *testCluster) close() {
	for i, n := range v.nodes {
		if v.up[i] {
			v.stopRecording[i]()
			_ = n.Close()
		}
	}
	v.net.Close()
}

// chromium starts a browser that can reach only the loopback address. It prefers the headless shell,
// which has no windows to draw and so takes half the time.
func chromium(t testing.TB) context.Context {
	t.Helper()
	path, err := exec.LookPath("chromium-headless-shell")
	if err != nil {
		return fullChromium(t)
	}
	if _, isBenchmark := t.(*testing.B); isBenchmark || *shots != "" {
		return startBrowser(t, path)
	}
	// Tests need frames and layout, but no pixels. Without memory for tiles, the browser rasterizes none.
	return startBrowser(t, path, chromedp.Flag("force-gpu-mem-available-mb", "0"))
}

// fullChromium starts a browser that can also install apps and show notifications.
func fullChromium(t testing.TB) context.Context {
	t.Helper()
	return startBrowser(t, testenv.Program(t, "chromium"))
}

func startBrowser(t testing.TB, path string, options ...chromedp.ExecAllocatorOption) context.Context {
	t.Helper()
	testenv.StartsProcesses(t)
	options = append(options, chromedp.ExecPath(path), chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WindowSize(1400, 900),
		chromedp.NoFirstRun, chromedp.UserDataDir(t.TempDir()), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-sync", true),
		chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-dev-shm-usage", true), chromedp.Flag("ignore-certificate-errors", true),
		chromedp.Flag("disable-background-timer-throttling", true), chromedp.Flag("disable-renderer-backgrounding", true), chromedp.Flag("disable-backgrounding-occluded-windows", true),
		// Each window would otherwise start renderers for its toolbar, and a spare one.
		chromedp.Flag("disable-features", "PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton,SpareRendererForSitePerProcess"),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))
	ctx, cancel := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(cancel)
	browser, end := chromedp.NewContext(ctx)
	t.Cleanup(func() {
		_ = chromedp.Cancel(browser) // waits for it to exit; otherwise its directory could not be removed
		end()
	})
	if err := chromedp.Do(browser); err != nil {
		t.Fatal(err)
	}
	return browser
}

// tab is a page with its own browser storage.
type tab struct {
	t             testing.TB
	ctx           context.Context
	mu            sync.Mutex
	consoleErrors []string // errors that the browser logged
}

func open(browser context.Context, t testing.TB, url string) *tab {
	t.Helper()
	return openWith(browser, t, url, chromedp.WithNewBrowserContext())
}

// openSibling opens a tab that shares the storage of p.
func (p *tab) openSibling(url string) *tab {
	p.t.Helper()
	return openWith(p.ctx, p.t, url)
}

func openWith(parent context.Context, t testing.TB, url string, options ...chromedp.ContextOption) *tab {
	t.Helper()
	p := &tab{t: t}
	var cancel context.CancelFunc
	p.ctx, cancel = chromedp.NewContext(parent, append(options, chromedp.WithListener(p.onEvent))...)
	t.Cleanup(cancel)
	// The tab lives as long as the context of its first action.
	if err := chromedp.Do(p.ctx, chromedp.Navigate(url)); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *tab) onEvent(event any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e := event.(type) {
	case runtime.EventExceptionThrown:
		p.consoleErrors = append(p.consoleErrors, fmt.Sprintf("%s: %+v", e.ExceptionDetails.Text, e.ExceptionDetails.Exception))
	case log.EventEntryAdded:
		if e.Entry.Source == log.EntrySourceSecurity {
			p.consoleErrors = append(p.consoleErrors, e.Entry.Text)
		}
	}
}

func (p *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, waitTimeout)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		p.t.Fatalf("%v; the page shows: %s", err, p.text())
	}
}

func (p *tab) text() string {
	s, _ := chromedp.Run(p.ctx, chromedp.Evaluate[string]("document.body.innerText"))
	return s
}

// shows waits until an element that matches a selector has a text.
func (p *tab) shows(selector, text string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`[...document.querySelectorAll(%q)].some(n => n.textContent.includes(%q))`, selector, text))
}

// until waits until an expression is true.
func (p *tab) until(expression string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, waitTimeout)
	defer cancel()
	for {
		is, err := chromedp.Run(ctx, chromedp.Evaluate[bool](expression))
		if is {
			return
		}
		if ctx.Err() != nil {
			p.t.Fatalf("never came about: %s: %v; the page shows: %s", expression, err, p.text())
		}
		_ = chromedp.Do(ctx, chromedp.Sleep(50*time.Millisecond)) // cancellation of ctx is handled above
	}
}

func (p *tab) fill(selector, text string) {
	p.t.Helper()
	p.visible(selector)
	p.run(fmt.Sprintf("(n => { n.value = %q; n.dispatchEvent(new Event('input', { bubbles: true })) })(document.querySelector(%q))", text, selector))
}

func (p *tab) click(selector string) {
	p.t.Helper()
	p.visible(selector)
	p.until(fmt.Sprintf("!document.querySelector(%q).matches(':disabled, [aria-disabled=true]')", selector))
	p.run(fmt.Sprintf("document.querySelector(%q).click()", selector))
}

// visible waits until the first element that matches a selector is visible.
func (p *tab) visible(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf("Boolean(document.querySelector(%q)?.checkVisibility())", selector))
}

// goTo follows a link to another view, and waits until the view before it is gone.
func (p *tab) goTo(path string) {
	p.t.Helper()
	p.visible("#main")
	p.run(fmt.Sprintf(`window.left = history.state.key;
		(a => (a.click(), a.remove()))(document.body.appendChild(Object.assign(document.createElement('a'), { href: %q })))`, path))
	p.until(`history.state.key !== left && Boolean(document.querySelector('#main').dataset.path)`)
}

// reload loads the page again, and waits until the new one has a view.
func (p *tab) reload() {
	p.t.Helper()
	p.run(`window.isOld = true; location.reload()`)
	p.until(`!window.isOld && Boolean(document.querySelector('#main')?.dataset.path)`)
}

func (p *tab) run(script string) {
	p.t.Helper()
	if _, err := chromedp.Run(p.ctx, chromedp.Evaluate[any](script)); err != nil {
		p.t.Fatal(err)
	}
}

// signUp creates an account, and skips the welcome.
func (p *tab) signUp(name, shown string) {
	p.t.Helper()
	p.fill("#signup-name", name)
	p.fill("#display", shown)
	p.fill("#signup-word", "a long password")
	p.click("#signup button")
	p.click("#skip-welcome")
	p.shows("#account", "@"+name)
	p.shows("h1", "Home")
}

func (p *tab) post(text string) {
	p.t.Helper()
	p.fill("#post-text", text)
	p.click(".composer .main")
	p.shows(".post .text", text)
}

// screenshot saves a screenshot, if screenshots were requested.
func (p *tab) screenshot(name string, width, height int64) {
	p.t.Helper()
	if *shots == "" {
		return
	}
	p.do(chromedp.EmulateViewport(width, height))
	picture, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(*shots, name+".png"), picture, 0o600)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	p.do(chromedp.ResetViewport())
}

// checkAccessible checks the page with axe, if that is available.
func (p *tab) checkAccessible(what string) {
	p.t.Helper()
	program, err := os.ReadFile(*axe)
	if *axe == "" || *axe == installedAxe && err != nil {
		return
	}
	if err != nil {
		p.t.Fatal(err)
	}
	if isLoaded, _ := chromedp.Run(p.ctx, chromedp.Evaluate[bool](`'axe' in window`)); !isLoaded {
		p.run(string(program))
	}
	p.until(`!document.querySelector('main .loading')`)
	p.run(`delete window.violations; axe.run({ resultTypes: ['violations'] }).then(r => { window.violations = r.violations })`)
	p.until(`Boolean(window.violations)`)
	found, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](`violations.map(v => v.help + ': ' + v.nodes.map(n => n.html).join(', ')).join('\n')`))
	if err != nil || found != "" {
		p.t.Errorf("%s: %v %s", what, err, found)
	}
}

// checkNoErrors fails the test if the browser has logged errors.
func (p *tab) checkNoErrors() {
	p.t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.consoleErrors) > 0 {
		p.t.Errorf("the browser complains: %s", strings.Join(p.consoleErrors, "; "))
	}
}
