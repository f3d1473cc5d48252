package console_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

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

// memberList has a cluster of its own, since it changes who may sign up.
func memberList(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	admin := s.admin(t, "mia")
	s.join(t, "hermit").call("PATCH", "/v1/users/me", map[string]any{"unsearchable": true, "display_name": "<b>Zoë</b> of the far hills and valleys"})
	s.join(t, "loud")
	admin.call("POST", "/v1/moderation/actions", map[string]string{"action": "suspend", "user": "@loud", "reason": "Ads"})
	admin.call("PATCH", "/v1/moderation/settings", map[string]string{"sign_up": "approval"})
	s.join(t, "hopeful")

	p := s.page(admin, "#/moderation/user")
	listed := func(names string) {
		t.Helper()
		p.until(fmt.Sprintf(`[...document.querySelectorAll('.member .person .dim')].map(n => n.textContent).sort().join(' ') === %q`, names))
	}
	listed("@hermit @hopeful @loud @mia")
	for _, text := range []string{"@loud  Suspended", "@hopeful  Awaiting approval", "@mia Admin", "Joined "} {
		p.shows(".member", text)
	}
	p.checkAtBothWidths("members")

	p.typeAt("#find-members [name=q]", "zoe"+kb.Enter)
	listed("@hermit")
	p.typeAt(".member summary", kb.Enter)
	p.checkAtBothWidths("member-actions")
	p.do(chromedp.KeyEvent(kb.Tab + kb.Tab + kb.Tab + kb.Enter))
	p.shows(`dialog[aria-label="Silence"]`, "@hermit")
	p.send("dialog", "reason", "Too loud")
	p.shows(".member", "Silenced")
	listed("@hermit") // the search is kept

	p.send("#find-members", "q", "", "state", "pending")
	listed("@hopeful")
	p.press("Approve")
	p.send("dialog")
	p.shows("main", "No accounts match")
	p.checkNoErrors()
}

// citingRules has a cluster of its own, since it sets the rules.
func citingRules(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	admin := s.admin(t, "mia")
	admin.call("PATCH", "/v1/community", map[string]any{"rules": []string{"Be kind", "No <b>ads</b>", "Stay on topic, which here means tea, teapots and whatever is eaten with tea"}})
	bob := s.page(s.join(t, "bob"), "#/post/"+s.join(t, "ada").post("buy grapes"))
	bob.press("Report")
	bob.visible("dialog select:focus")
	bob.until(`!document.querySelector('dialog fieldset').checkVisibility()`)
	bob.send("dialog", "reason", "violation")
	bob.shows("dialog .wrong", "Choose at least one rule")
	bob.typeAt("dialog select", kb.Tab+kb.Tab+" "+kb.Tab+" ")
	bob.checkAtBothWidths("report-form")
	bob.send("dialog", "comment", "Again")
	bob.shows("#say", "moderators")

	admin.call("PATCH", "/v1/community", map[string]any{"rules": []string{"Anything goes"}})
	mia := s.page(admin, "#/moderation")
	mia.shows("main .item", "Reason: Breaks rules 2 and 3Rule 2: No <b>ads</b>Rule 3: Stay on topic")
	mia.checkAtBothWidths("cited-rules")
	bob.checkNoErrors()
}

func authorizing(t *testing.T, s *fixture) {
	member, other, outside := s.join(t, "consents"), s.join(t, "alterego"), &account{t: t, url: s.v.urls[0]}
	back := s.v.urls[0] + "/v1/community"
	app := outside.call("POST", "/api/v1/apps", map[string]string{"client_name": "Owl", "redirect_uris": back, "scopes": "read write"})
	p := s.page(member, "#/about")
	p.shows("#account", "@consents")
	page := s.v.urls[0] + "/oauth/authorize?" + url.Values{"response_type": {"code"}, "client_id": {app["client_id"].(string)}, "redirect_uri": {back}, "scope": {"read write"}}.Encode()
	// authorized returns the account for which the app has just been sent a code.
	authorized := func() any {
		t.Helper()
		p.until(`location.search.startsWith('?code=')`)
		query, err := chromedp.Run(p.ctx, chromedp.Evaluate[string]("location.search"))
		if err != nil {
			t.Fatal(err)
		}
		token := outside.call("POST", "/oauth/token", map[string]any{
			"grant_type": "authorization_code", "code": strings.TrimPrefix(query, "?code="), "client_id": app["client_id"], "client_secret": app["client_secret"], "redirect_uri": back,
		})["access_token"].(string)
		return (&account{t: t, url: outside.url, token: token}).call("GET", "/v1/users/me", nil)["username"]
	}
	logIn := func(a *account) {
		t.Helper()
		p.visible("#password")
		p.until(`!document.querySelector('#account')?.checkVisibility()`)
		p.typeAt("#username", a.name+kb.Tab+"a long password"+kb.Enter)
		if got := authorized(); got != a.name {
			t.Errorf("the password of %s authorized %v", a.name, got)
		}
	}

	p.do(chromedp.Navigate(page))
	p.shows("#account:not([hidden])", "Logged in as CONSENTS @consents")
	p.until(`!document.querySelector('#password').checkVisibility() && !document.querySelector('#authorize').disabled && !document.cookie`)
	p.checkAtBothWidths("consent")
	p.click("#authorize")
	if got := authorized(); got != member.name {
		t.Errorf("the login authorized %v", got)
	}

	p.do(chromedp.Navigate(page))
	p.click("[name=deny]")
	p.until(`location.search.startsWith('?error=access_denied')`)

	p.do(chromedp.Navigate(page))
	p.typeAt("#other", kb.Enter)
	p.visible("#username:focus")
	p.checkAtBothWidths("consent-password")
	logIn(other)

	p.do(chromedp.Navigate(page + "&force_login=true"))
	logIn(other)

	p.allowScripts(false)
	p.do(chromedp.Navigate(page))
	logIn(other)
	p.allowScripts(true)

	p.do(chromedp.Navigate(page))
	p.visible("#account")
	member.call("DELETE", "/v1/sessions/current", nil)
	p.click("#authorize")
	p.shows("[role=alert]", "You are no longer logged in")
	p.do(chromedp.Navigate(page))
	logIn(member)
	p.checkNoErrors()
}
