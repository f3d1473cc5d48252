package console_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// press clicks the button with a label, in the view or in a dialog.
func (p *tab) press(label string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`(b => (b?.click(), Boolean(b)))([...document.querySelectorAll('main button, dialog button')].findLast(b => b.textContent === %q && !b.ariaDisabled))`, label))
}

// send fills in the fields of a form, given as names and values, and sends it.
func (p *tab) send(form string, fields ...string) {
	p.t.Helper()
	for i := 0; i < len(fields); i += 2 {
		p.fill(fmt.Sprintf("%s [name=%q]", form, fields[i]), fields[i+1])
	}
	p.checkAccessible(form)
	p.click(form + " [type=submit]")
}

func (p *tab) read(selector string) string {
	p.t.Helper()
	p.visible(selector)
	return p.evaluate(fmt.Sprintf("document.querySelector(%q).textContent", selector))
}

// evaluate returns the text that an expression gives.
func (p *tab) evaluate(expression string) string {
	p.t.Helper()
	text, err := chromedp.Run(p.ctx, chromedp.Evaluate[string](expression))
	if err != nil {
		p.t.Fatal(err)
	}
	return text
}

// keys types into the focused element. Unlike with chromedp.KeyEvent, and as on a keyboard, a key whose
// keydown event is cancelled types nothing.
func (p *tab) keys(keys string) {
	p.t.Helper()
	for _, r := range keys {
		events := kb.Encode(r)
		if len(events) == 3 { // down, character, up
			events[0].Text = events[1].Text
			events = slices.Delete(events, 1, 2)
		}
		for _, e := range events {
			if _, err := chromedp.Call(p.ctx, input.DispatchKeyEvent, *e); err != nil {
				p.t.Fatal(err)
			}
		}
	}
}

// focused waits until the focused element matches a selector.
func (p *tab) focused(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`document.activeElement.matches(%q)`, selector))
}

// has waits until a control has a value.
func (p *tab) has(selector, value string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`document.querySelector(%q)?.value === %q`, selector, value))
}

// lacks fails the test if an element has one of the texts now.
func (p *tab) lacks(selector string, texts ...string) {
	p.t.Helper()
	shown := p.read(selector)
	for _, text := range texts {
		if strings.Contains(shown, text) {
			p.t.Errorf("%s has %q: %s", selector, text, shown)
		}
	}
}

// choose puts a file with a content into a file input.
func (p *tab) choose(selector, content string) {
	p.t.Helper()
	name := filepath.Join(p.t.TempDir(), "list.csv")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.do(chromedp.SetUploadFiles(selector, []string{name}))
}

// typeAt focuses an element, and presses keys.
func (p *tab) typeAt(selector, keys string) {
	p.t.Helper()
	p.visible(selector)
	p.run(fmt.Sprintf("document.querySelector(%q).focus()", selector))
	p.do(chromedp.KeyEvent(keys))
}

func (p *tab) allowScripts(allow bool) {
	p.t.Helper()
	if _, err := chromedp.Call(p.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !allow}); err != nil {
		p.t.Fatal(err)
	}
}

// checkAtBothWidths checks that the page fits a phone and a desktop, and is accessible on both.
func (p *tab) checkAtBothWidths(name string) {
	p.t.Helper()
	for _, width := range []int64{360, 1280} {
		p.do(chromedp.EmulateViewport(width, 900))
		p.until(`document.documentElement.scrollWidth <= innerWidth`)
		p.checkAccessible(name)
		p.screenshot(fmt.Sprint(name, "-", width), width, 900)
	}
	p.do(chromedp.ResetViewport())
}

// refreshed triggers the page's periodic refresh until an expression is true.
func (p *tab) refreshed(expression string) {
	p.t.Helper()
	p.until(`(document.dispatchEvent(new Event('visibilitychange', { bubbles: true })), ` + expression + `)`)
}

// reloaded reloads the page until it has an element.
func (p *tab) reloaded(selector string) {
	p.t.Helper()
	p.until(fmt.Sprintf(`Boolean(document.querySelector(%q)) ||
		(document.querySelector('#main')?.dataset.path && !document.querySelector('main .loading') && !window.isOld && (window.isOld = true, location.reload()), false)`, selector))
}
