//go:build full

package browsertest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// Press clicks the button with a label, in the view or in a dialog.
func (p *Tab) Press(label string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`(b => (b?.click(), Boolean(b)))([...document.querySelectorAll('main button, dialog button')].findLast(b => b.textContent === %q && !b.ariaDisabled))`, label))
}

// Send fills in the fields of a form, given as names and values, and sends it.
func (p *Tab) Send(form string, fields ...string) {
	p.T.Helper()
	for i := 0; i < len(fields); i += 2 {
		p.Fill(fmt.Sprintf("%s [name=%q]", form, fields[i]), fields[i+1])
	}
	p.CheckAccessible(form)
	p.Click(form + " [type=submit]")
}

// Read returns the text of an element, once it is visible.
func (p *Tab) Read(selector string) string {
	p.T.Helper()
	p.Visible(selector)
	return p.Evaluate(fmt.Sprintf("document.querySelector(%q).textContent", selector))
}

// Evaluate returns the text that an expression gives.
func (p *Tab) Evaluate(expression string) string {
	p.T.Helper()
	text, err := chromedp.Run(p.Ctx, chromedp.Evaluate[string](expression))
	if err != nil {
		p.T.Fatal(err)
	}
	return text
}

// Keys types into the focused element. Unlike with chromedp.KeyEvent, and as on a keyboard, a key whose
// keydown event is cancelled types nothing.
func (p *Tab) Keys(keys string) {
	p.T.Helper()
	for _, r := range keys {
		events := kb.Encode(r)
		if len(events) == 3 { // down, character, up
			events[0].Text = events[1].Text
			events = slices.Delete(events, 1, 2)
		}
		for _, e := range events {
			if _, err := chromedp.Call(p.Ctx, input.DispatchKeyEvent, *e); err != nil {
				p.T.Fatal(err)
			}
		}
	}
}

// Focused waits until the focused element matches a selector.
func (p *Tab) Focused(selector string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`document.activeElement.matches(%q)`, selector))
}

// Has waits until a control has a value.
func (p *Tab) Has(selector, value string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`document.querySelector(%q)?.value === %q`, selector, value))
}

// Lacks fails the test if an element has one of the texts now.
func (p *Tab) Lacks(selector string, texts ...string) {
	p.T.Helper()
	shown := p.Read(selector)
	for _, text := range texts {
		if strings.Contains(shown, text) {
			p.T.Errorf("%s has %q: %s", selector, text, shown)
		}
	}
}

// Choose puts a file with a content into a file input.
func (p *Tab) Choose(selector, content string) {
	p.T.Helper()
	name := filepath.Join(p.T.TempDir(), "list.csv")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		p.T.Fatal(err)
	}
	p.Do(chromedp.SetUploadFiles(selector, []string{name}))
}

// TypeAt focuses an element, and presses keys.
func (p *Tab) TypeAt(selector, keys string) {
	p.T.Helper()
	p.Visible(selector)
	p.Run(fmt.Sprintf("document.querySelector(%q).focus()", selector))
	p.Do(chromedp.KeyEvent(keys))
}

// AllowScripts turns JavaScript on or off.
func (p *Tab) AllowScripts(allow bool) {
	p.T.Helper()
	if _, err := chromedp.Call(p.Ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: !allow}); err != nil {
		p.T.Fatal(err)
	}
}

// CheckAtBothWidths checks that the page fits a phone and a desktop, and is accessible on both.
func (p *Tab) CheckAtBothWidths(name string) {
	p.T.Helper()
	for _, width := range []int64{360, 1280} {
		p.Do(chromedp.EmulateViewport(width, 900))
		p.Until(`document.documentElement.scrollWidth <= innerWidth`)
		p.CheckAccessible(name)
		p.Screenshot(fmt.Sprint(name, "-", width), width, 900)
	}
	p.Do(chromedp.ResetViewport())
}

// Refreshed triggers the page's periodic refresh until an expression is true.
func (p *Tab) Refreshed(expression string) {
	p.T.Helper()
	p.Until(`(document.dispatchEvent(new Event('visibilitychange', { bubbles: true })), ` + expression + `)`)
}

// Reloaded reloads the page until it has an element.
func (p *Tab) Reloaded(selector string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`Boolean(document.querySelector(%q)) ||
		(document.querySelector('#main')?.dataset.path && !document.querySelector('main .loading') && !window.isOld && (window.isOld = true, location.reload()), false)`, selector))
}

// Act chooses an item from the first menu of the view.
func (p *Tab) Act(name string) {
	p.T.Helper()
	p.Click("main .menu > button")
	p.Click(".popup [data-act=" + name + "]")
	p.Until(`!document.querySelector('.menu .popup')`)
}

// Pick chooses an item in the menu of the first post or list entry.
func (p *Tab) Pick(label string) {
	p.T.Helper()
	p.Click(":is(.post, .item) .menu > button")
	p.Press(label)
}

// UntilRead waits until a condition holds for r, the member's reply to a GET.
func (p *Tab) UntilRead(path, condition string) {
	p.T.Helper()
	p.Until(fmt.Sprintf(`(fetch(%[1]q, { headers: { Authorization: 'Bearer ' + localStorage.token } }).then(r => r.json()).then(r => { window[%[2]q] = %[3]s }), window[%[2]q] === true)`,
		path, path+condition, condition))
}

// Command sends a command of the DevTools protocol to a tab.
func Command[P, R any](p *Tab, name cdp.Command[P, R], parameters P) R {
	p.T.Helper()
	result, err := chromedp.Call(p.Ctx, name, parameters)
	if err != nil {
		p.T.Fatal(err)
	}
	return result
}

// InAccountMenu clicks an item of the menu beside the account.
func (p *Tab) InAccountMenu(selector string) {
	p.T.Helper()
	p.Click("#account .menu > button")
	p.Click("#account .popup " + selector)
}

// LogOut logs out, and keeps no drafts.
func (p *Tab) LogOut() {
	p.T.Helper()
	p.InAccountMenu("[data-act=log-out]")
	p.Visible("dialog [type=submit]")
	p.Run(`document.querySelector('dialog [name=keep]')?.click()`)
	p.Click("dialog [type=submit]")
	p.Until(`!document.querySelector('#account .menu')`)
}
