package console_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/pquerna/otp/totp"
)

func TestArriving(t *testing.T) {
	t.Parallel()
	runCases(t, cases{
		"a lost password is set anew, behind a second factor":                 passwordReset,
		"a refused value is explained at its field":                           refusals,
		"a members-only community asks visitors to log in":                    membersOnly,
		"an app is authorized with the console's login":                       authorizing,
		"an announcement is made, answered and dismissed":                     announcing,
		"a new member is welcomed":                                            welcoming,
		"the welcome leads back to the link that was opened":                  welcomeAfterLink,
		"an empty account is offered the welcome":                             welcomeOffer,
		"an applicant and a suspended member are told why they cannot log in": barredLogins,
		"a visitor chooses a language":                                        choosingLanguage,
	})
}

func passwordReset(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "forgets"), "/settings/account")
	p.click("#email")
	p.send("dialog", "email", "forgets@example.org", "password", "a long password")
	p.shows("main", "sent to forgets@example.org")
	p.click("#two-factor")
	p.send("dialog", "password", "a long password")
	code, err := totp.GenerateCode(p.read("#factor-key"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	p.until(`document.querySelector('dialog img').naturalWidth > 0 && document.querySelectorAll('dialog').length === 1`)
	p.send("dialog", "code", code)
	recovery := p.read(`dialog[aria-label="Recovery codes"] pre`)[:19]
	p.run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.press("Copy")
	p.until(`window.copied === document.querySelector('dialog pre').textContent`)

	admin := s.page(s.admin(t, "helps"), "/moderation/user/@forgets")
	admin.press("Reset password")
	p = open(s.browser, t, admin.read("main .secret pre"))
	p.send("#reset", "new_password", "another password")
	p.send("#login", "username", "forgets", "password", "another password")
	p.focused("#login [name=code]")
	p.send("#login", "code", "000000")
	p.shows("#login .field:has([aria-invalid]) .wrong", "This code is wrong")
	p.send("#login", "code", recovery)
	p.shows("#account", "@forgets")
	p.checkNoErrors()
}

func refusals(t *testing.T, s *fixture) {
	s.join(t, "taken")
	p := open(s.browser, t, s.v.urls[0])
	p.fill("#signup-name", "taken")
	p.fill("#signup-word", "a long password")
	p.click("#signup [type=submit]")
	p.shows("#signup .field:has([aria-invalid]) .wrong", "The username taken is taken. Choose another.")
	p.fill("#login-name", "taken")
	p.fill("#login-word", "short")
	p.click("#login [type=submit]")
	p.shows("#login .wrong", "The username or the password is wrong.")
	p.until(`!document.body.textContent.includes('expected')`)
	p.checkLayout("front-door")
	p.goTo("/confirm#unheard-of")
	p.has("#confirmation [name=code]", "unheard-of")
	p.click("#confirmation [type=submit]")
	p.shows("#confirmation .wrong", "This code is invalid, used or expired.")
}

// membersOnly has a cluster of its own, since it closes the community.
func membersOnly(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	mia := s.admin(t, "mia")
	mia.call("PATCH", "/v1/community", map[string]string{"name": "Tea Club", "description": "All about tea.", "contact_user": "@mia"})
	post := mia.post("a secret blend")
	admin := s.page(mia, "/moderation/joining")
	choose := func(name, value string) {
		admin.visible("#rules")
		admin.run(`(s => { s.value = '` + value + `'; s.dispatchEvent(new Event('input', { bubbles: true })) })(document.querySelector('#rules [name=` + name + `]'))`)
	}
	choose("sign_up", "invite")
	admin.shows("#rules", "Anyone can still read")
	choose("members_only", "true")
	choose("sign_up", "open")
	admin.shows("#rules", "Anyone can still sign up")
	admin.send("#rules")
	admin.shows("#say", "Changes saved")
	admin.screenshot("members-only-settings", 1280, 900)
	admin.goTo("/settings/profile")
	admin.visible("#bio")
	admin.do(chromedp.SetUploadFiles("#avatar-file", mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")))
	admin.until(`document.querySelector('.sample.avatar img')?.naturalWidth === 32`)

	p := open(s.browser, t, mia.url+"/#/public")
	for _, path := range []string{"/search", "/user/" + mia.id, "/post/" + post} {
		p.goTo(path)
		p.shows("main", "Only members can read this community")
	}
	p.shows("main", "All about tea.")
	p.visible("#signup")
	p.checkAccessible("members-only")
	p.screenshot("members-only-visitor", 1280, 900)
	p.screenshot("members-only-phone", 390, 800)
	p.until(`!document.querySelector('#nav [href="/public"], #nav [href="/search"]') && performance.getEntriesByType('resource').every(r => r.responseStatus < 400)`)
	p.send("#login", "username", "mia", "password", "a long password")
	p.shows(".post .text", "a secret blend")
	p.until(`document.querySelector('.post .face img')?.naturalWidth === 32 && document.querySelector('#account img')?.naturalWidth === 32`)
	p.screenshot("members-only-member", 1280, 900)
	p.checkNoErrors()
}

func authorizing(t *testing.T, s *fixture) {
	member, other, outside := s.join(t, "consents"), s.join(t, "alterego"), &account{t: t, url: s.v.urls[0]}
	back := s.v.urls[0] + "/v1/community"
	app := outside.call("POST", "/api/v1/apps", map[string]string{"client_name": "Owl", "redirect_uris": back, "scopes": "read write"})
	p := s.page(member, "/about")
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

// announcing has a cluster of its own, since announcements appear on everyone's home page.
func announcing(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	mia := s.page(s.admin(t, "mia"), "/moderation/announcements")
	mia.send("#announce", "text", "Tea at <five>")
	mia.shows(".item .pill", "Published")
	mia.press("Edit")
	mia.send("dialog", "text", "Tea at <six>")
	mia.shows(".item .text", "Tea at <six>")

	ada := s.page(s.join(t, "ada"), "/home")
	ada.shows(".announcement", "Tea at <six>")
	ada.press("👍")
	ada.shows(".announcement [aria-pressed=true]", "👍 1")
	ada.checkAccessible("an announcement")
	ada.press("Dismiss")
	ada.until(`!document.querySelector('.announcement')`)
	ada.goTo("/about")
	ada.shows(".announcement", "Tea at <six>")
	ada.checkLayout("about")
}

// welcoming has a cluster of its own, so that it knows who is suggested.
func welcoming(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	known := s.join(t, "wellknown")
	known.post("something to read")
	p := open(s.browser, t, s.v.urls[0])
	p.send("#signup", "username", "newcomer", "password", "a long password")
	p.shows("h1", "Welcome to Grapevine")
	p.fill("#bio", "Grows figs")
	p.do(chromedp.SetUploadFiles("#avatar-file", mediaTestFiles(t, "media/pictures/testdata/turned6.jpg")))
	p.until(`document.querySelector('.sample.avatar img')?.naturalWidth === 32`)
	p.checkLayout("welcome")
	p.send("#introduction", "display_name", "New Comer")
	p.shows("#account", "New Comer")

	p.shows("[aria-current=step]", "People")
	p.click(`main .suggestions [data-id="` + known.id + `"] button.follow`)
	p.shows("main .suggestions button.follow", "Unfollow")
	p.click("#onward")
	p.visible("#import")
	p.click("#onward")
	p.shows("h1", "Home")
	p.refreshed(`document.querySelector('main').textContent.includes('something to read')`)
	if me := known.call("GET", "/v1/users/@newcomer", nil); me["bio"] != "Grows figs" {
		t.Errorf("the profile is %v", me)
	}
	p.checkNoErrors()
}

func welcomeAfterLink(t *testing.T, s *fixture) {
	p := open(s.browser, t, s.v.urls[0]+"/bookmarks")
	p.send("#signup", "username", "linked", "password", "a long password")
	p.click("#introduction a") // skips the step
	p.shows("[aria-current=step]", "People")
	p.click("#skip-welcome")
	p.shows("h1", "Bookmarks")
	p.goTo("/welcome?next=//example.org/")
	p.until(`document.querySelector('#skip-welcome')?.href === location.origin + '/home'`)
}

func welcomeOffer(t *testing.T, s *fixture) {
	p := s.page(s.join(t, "latecomer"), "/home")
	p.click("#welcome-offer a")
	p.click("#skip-welcome")
	p.shows("h1", "Home")
	p.shows("main .empty", "Nothing here yet")
	p.lacks("main", "Make yourself at home")

	settled := s.join(t, "settled")
	p = s.page(settled, "/home")
	p.visible("#welcome-offer")
	settled.call("PATCH", "/v1/users/me", map[string]string{"bio": "Here to stay"})
	p.refreshed(`!document.querySelector('#welcome-offer')`)
}

// barredLogins has a cluster of its own, since it changes who can sign up.
func barredLogins(t *testing.T, s *fixture) {
	s = &fixture{s.browser, newTestCluster(t, 1)}
	mia, loud := s.admin(t, "mia"), s.join(t, "loud")
	mia.call("POST", "/v1/moderation/actions", map[string]string{"action": "suspend", "user": loud.id, "reason": "Too loud"})
	mia.call("PATCH", "/v1/moderation/settings", map[string]string{"sign_up": "approval"})
	p := open(s.browser, t, mia.url)
	p.send("#signup", "reason", "I live here", "username", "eve", "password", "a long password")
	p.shows("main :focus", "You gave no email address")
	p.send("#login", "username", "eve", "password", "a long password")
	p.shows("#login .wrong", "waiting for a moderator’s approval")

	p.send("#login", "username", "loud")
	p.shows("#login .wrong", "This account is suspended: “Too loud”")
	p.press("Appeal this decision")
	p.send("dialog", "text", "I will whisper")
	p.shows("#say", "Appeal sent to the moderators")
	p.checkNoErrors()
}

func choosingLanguage(t *testing.T, s *fixture) {
	p := open(s.browser, t, s.v.urls[0])
	p.visible("#language")
	p.run(`(n => { n.value = 'ar'; n.dispatchEvent(new Event('change', { bubbles: true })) })(document.querySelector('#language'))`)
	p.until(`document.documentElement.lang === 'ar' && document.dir === 'rtl'`)
	p.has("#language", "ar")
}
