//go:build full

// Package browsertest drives the web app in Chromium, against whole nodes. Its methods fail the test on an error.
package browsertest

import (
	"context"
	"flag"
	"fmt"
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

	"grapevine/testnet/testenv"
)

var (
	shots = flag.String("console.shots", "", "directory to write pictures of the console to")
	axe   = flag.String("console.axe", installedAxe, "the file axe.min.js of axe-core, to check every view with it")
)

// installedAxe is where .ci/test-programs installs axe-core.
const installedAxe = "/usr/local/lib/axe-core/node_modules/axe-core/axe.min.js"

// WaitTimeout is how long to wait for a page to show something, on a machine that other tests keep busy.
const WaitTimeout = 40 * time.Second

// Chromium starts a browser that can reach only the loopback address. It prefers the headless shell,
// which has no windows to draw and so takes half the time.
func Chromium(t testing.TB) context.Context {
	t.Helper()
	return ChromiumWith(t, WideFonts)
}

// ChromiumWith is like Chromium, with other fonts.
func ChromiumWith(t testing.TB, fonts Fonts) context.Context {
	t.Helper()
	path, err := exec.LookPath("chromium-headless-shell")
	if err != nil {
		return startBrowser(t, testenv.Program(t, "chromium"), fonts)
	}
	if _, isBenchmark := t.(*testing.B); isBenchmark || *shots != "" {
		return startBrowser(t, path, fonts)
	}
	// Tests need frames and layout, but no pixels. Without memory for tiles, the browser rasterizes none.
	return startBrowser(t, path, fonts, chromedp.Flag("force-gpu-mem-available-mb", "0"),
		// Messages between its processes would take a sixth of its CPU time.
		chromedp.Flag("in-process-gpu", true), chromedp.Flag("enable-features", "NetworkServiceInProcess2"))
}

// FullChromium starts a browser that can also install apps and show notifications.
func FullChromium(t testing.TB) context.Context {
	t.Helper()
	return startBrowser(t, testenv.Program(t, "chromium"), WideFonts)
}

func startBrowser(t testing.TB, path string, fonts Fonts, options ...chromedp.ExecAllocatorOption) context.Context {
	t.Helper()
	testenv.RequireFull(t)
	options = append(options, fonts.option(t))
	options = append(options, chromedp.ExecPath(path), chromedp.Headless, chromedp.NoSandbox, chromedp.DisableGPU, chromedp.WindowSize(1400, 900),
		chromedp.NoFirstRun, chromedp.UserDataDir(t.TempDir()), chromedp.Flag("disable-quic", true), chromedp.Flag("disable-sync", true),
		chromedp.Flag("disable-background-networking", true), chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-dev-shm-usage", true), chromedp.Flag("ignore-certificate-errors", true),
		chromedp.Flag("disable-background-timer-throttling", true), chromedp.Flag("disable-renderer-backgrounding", true), chromedp.Flag("disable-backgrounding-occluded-windows", true),
		// Each window would otherwise start renderers for its toolbar, and a spare one.
		chromedp.Flag("disable-features", "PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton,SpareRendererForSitePerProcess"),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"))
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

// Tab is a page with its own browser storage.
type Tab struct {
	T             testing.TB
	Ctx           context.Context
	mu            sync.Mutex
	consoleErrors []string // errors that the browser logged
}

// Open opens a tab with storage of its own.
func Open(browser context.Context, t testing.TB, url string) *Tab {
	t.Helper()
	return OpenWith(browser, t, url, chromedp.WithNewBrowserContext())
}

// OpenSibling opens a tab that shares the storage of p.
func (p *Tab) OpenSibling(url string) *Tab {
	p.T.Helper()
	return OpenWith(p.Ctx, p.T, url)
}

// OpenWith opens a tab with options.
func OpenWith(parent context.Context, t testing.TB, url string, options ...chromedp.ContextOption) *Tab {
	t.Helper()
	p := &Tab{T: t}
	var cancel context.CancelFunc
	p.Ctx, cancel = chromedp.NewContext(parent, append(options, chromedp.WithListener(p.onEvent))...)
	t.Cleanup(cancel)
	// The tab lives as long as the context of its first action.
	if err := chromedp.Do(p.Ctx, chromedp.Navigate(url)); err != nil {
		t.Fatal(err)
	}
	return p
}

func (p *Tab) onEvent(event any) {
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

// Do performs actions, which must succeed.
func (p *Tab) Do(steps ...chromedp.Action[chromedp.Void]) {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(p.Ctx, WaitTimeout)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		p.T.Fatalf("%v; the page shows: %s", err, p.Text())
	}
}

// Text returns the text of the page.
func (p *Tab) Text() string {
	s, _ := chromedp.Run(p.Ctx, chromedp.Evaluate[string]("document.body.innerText"))
	return s
}

// Shows waits until an element that matches a selector has a text.
func (p *Tab) Shows(selector, text string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`[...document.querySelectorAll(%q)].some(n => n.textContent.includes(%q))`, selector, text))
}

// Until waits until an expression is true.
func (p *Tab) Until(expression string) {
	p.T.Helper()
	ctx, cancel := context.WithTimeout(p.Ctx, WaitTimeout)
	defer cancel()
	for began := time.Now(); ; {
		is, err := chromedp.Run(ctx, chromedp.Evaluate[bool](expression))
		if is {
			return
		}
		if ctx.Err() != nil {
			p.T.Fatalf("never came about: %s: %v; the page shows: %s", expression, err, p.Text())
		}
		// Some expressions make the page load its view again, which a busy machine should get time for.
		pause := min(30*time.Millisecond+time.Since(began)/4, 500*time.Millisecond)
		_ = chromedp.Do(ctx, chromedp.Sleep(pause)) // cancellation of ctx is handled above
	}
}

// Fill sets the value of a control, once it is visible.
func (p *Tab) Fill(selector, text string) {
	p.T.Helper()
	p.Visible(selector)
	p.Run(fmt.Sprintf("(n => { n.value = %q; n.dispatchEvent(new Event('input', { bubbles: true })) })(document.querySelector(%q))", text, selector))
}

// Click clicks an element, once it is visible and enabled.
func (p *Tab) Click(selector string) {
	p.T.Helper()
	p.Visible(selector)
	p.Until(fmt.Sprintf("!document.querySelector(%q).matches(':disabled, [aria-disabled=true]')", selector))
	p.Run(fmt.Sprintf("document.querySelector(%q).click()", selector))
}

// Visible waits until the first element that matches a selector is visible.
func (p *Tab) Visible(selector string) {
	p.T.Helper()
	p.Until(fmt.Sprintf("Boolean(document.querySelector(%q)?.checkVisibility())", selector))
}

// GoTo follows a link to another view, and waits until the view before it is gone.
func (p *Tab) GoTo(path string) {
	p.T.Helper()
	p.Visible("#main")
	p.Run(fmt.Sprintf(`window.left = history.state.key;
		(a => (a.click(), a.remove()))(document.body.appendChild(Object.assign(document.createElement('a'), { href: %q })))`, path))
	p.Until(`history.state.key !== left && Boolean(document.querySelector('#main').dataset.path)`)
}

// Reload loads the page again, and waits until the new one has a view.
func (p *Tab) Reload() {
	p.T.Helper()
	p.Run(`window.isOld = true; location.reload()`)
	p.Until(`!window.isOld && Boolean(document.querySelector('#main')?.dataset.path)`)
}

// Run runs a script.
func (p *Tab) Run(script string) {
	p.T.Helper()
	if _, err := chromedp.Run(p.Ctx, chromedp.Evaluate[any](script)); err != nil {
		p.T.Fatal(err)
	}
}

// SignUp creates an account, and skips the welcome.
func (p *Tab) SignUp(name, shown string) {
	p.T.Helper()
	p.Fill("#signup-name", name)
	p.Fill("#display", shown)
	p.Fill("#signup-word", "a long password")
	p.Click("#signup button")
	p.Click("#skip-welcome")
	p.Shows("#account", "@"+name)
	p.Shows("h1", "Home")
}

// Post publishes a post with the composer, and waits until it is shown.
func (p *Tab) Post(text string) {
	p.T.Helper()
	p.Fill("#post-text", text)
	p.Click(".composer .main")
	p.Shows(".post .text", text)
}

// Screenshot saves a screenshot, if screenshots were requested.
func (p *Tab) Screenshot(name string, width, height int64) {
	p.T.Helper()
	if *shots == "" {
		return
	}
	p.Do(chromedp.EmulateViewport(width, height))
	picture, err := chromedp.Run(p.Ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(*shots, name+".png"), picture, 0o600)
	}
	if err != nil {
		p.T.Fatal(err)
	}
	p.Do(chromedp.ResetViewport())
}

// CheckAccessible checks the page with axe, if that is available.
func (p *Tab) CheckAccessible(what string) {
	p.T.Helper()
	program, err := os.ReadFile(*axe)
	if *axe == "" || *axe == installedAxe && err != nil {
		return
	}
	if err != nil {
		p.T.Fatal(err)
	}
	if isLoaded, _ := chromedp.Run(p.Ctx, chromedp.Evaluate[bool](`'axe' in window`)); !isLoaded {
		p.Run(string(program))
	}
	p.Until(`!document.querySelector('main .loading')`)
	p.Run(`delete window.violations; axe.run({ resultTypes: ['violations'] }).then(r => { window.violations = r.violations })`)
	p.Until(`Boolean(window.violations)`)
	found, err := chromedp.Run(p.Ctx, chromedp.Evaluate[string](`violations.map(v => v.help + ': ' + v.nodes.map(n => n.html).join(', ')).join('\n')`))
	if err != nil || found != "" {
		p.T.Errorf("%s: %v %s", what, err, found)
	}
}

// CheckNoErrors fails the test if the browser has logged errors.
func (p *Tab) CheckNoErrors() {
	p.T.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.consoleErrors) > 0 {
		p.T.Errorf("the browser complains: %s", strings.Join(p.consoleErrors, "; "))
	}
}
