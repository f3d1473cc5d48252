//go:build full

package accounts_test

import (
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/pquerna/otp/totp"

	"grapevine/testnet/browsertest"
)

func TestArriving(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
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

func passwordReset(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "forgets"), "/settings/account")
	p.Click("#email")
	p.Send("dialog", "email", "forgets@example.org", "password", "a long password")
	p.Shows("main", "sent to forgets@example.org")
	p.Click("#two-factor")
	p.Send("dialog", "password", "a long password")
	code, err := totp.GenerateCode(p.Read("#factor-key"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	p.Until(`document.querySelector('dialog img').naturalWidth > 0 && document.querySelectorAll('dialog').length === 1`)
	p.Send("dialog", "code", code)
	recovery := p.Read(`dialog[aria-label="Recovery codes"] pre`)[:19]
	p.Run(`navigator.clipboard.writeText = async (text) => { window.copied = text }`)
	p.Press("Copy")
	p.Until(`window.copied === document.querySelector('dialog pre').textContent`)

	admin := s.Page(s.Admin(t, "helps"), "/moderation/user/@forgets")
	admin.Press("Reset password")
	p = browsertest.Open(s.Browser, t, admin.Read("main .secret pre"))
	p.Send("#reset", "new_password", "another password")
	p.Send("#login", "username", "forgets", "password", "another password")
	p.Focused("#login [name=code]")
	p.Send("#login", "code", "000000")
	p.Shows("#login .field:has([aria-invalid]) .wrong", "This code is wrong")
	p.Send("#login", "code", recovery)
	p.Shows("#account", "@forgets")
	p.CheckNoErrors()
}

func refusals(t *testing.T, s *browsertest.Fixture) {
	s.Join(t, "taken")
	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[0])
	p.Fill("#signup-name", "taken")
	p.Fill("#signup-word", "a long password")
	p.Click("#signup [type=submit]")
	p.Shows("#signup .field:has([aria-invalid]) .wrong", "The username taken is taken. Choose another.")
	p.Fill("#login-name", "taken")
	p.Fill("#login-word", "short")
	p.Click("#login [type=submit]")
	p.Shows("#login .wrong", "The username or the password is wrong.")
	p.Until(`!document.body.textContent.includes('expected')`)
	p.CheckLayout("front-door")
	p.GoTo("/confirm#unheard-of")
	p.Has("#confirmation [name=code]", "unheard-of")
	p.Click("#confirmation [type=submit]")
	p.Shows("#confirmation .wrong", "This code is invalid, used or expired.")
}

// membersOnly has a cluster of its own, since it closes the community.
func membersOnly(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	mia := s.Admin(t, "mia")
	mia.Call("PATCH", "/v1/community", map[string]string{"name": "Tea Club", "description": "All about tea.", "contact_user": "@mia"})
	post := mia.Post("a secret blend")
	admin := s.Page(mia, "/moderation/joining")
	choose := func(name, value string) {
		admin.Visible("#rules")
		admin.Run(`(s => { s.value = '` + value + `'; s.dispatchEvent(new Event('input', { bubbles: true })) })(document.querySelector('#rules [name=` + name + `]'))`)
	}
	choose("sign_up", "invite")
	admin.Shows("#rules", "Anyone can still read")
	choose("members_only", "true")
	choose("sign_up", "open")
	admin.Shows("#rules", "Anyone can still sign up")
	admin.Send("#rules")
	admin.Shows("#say", "Changes saved")
	admin.Screenshot("members-only-settings", 1280, 900)
	admin.GoTo("/settings/profile")
	admin.Visible("#bio")
	admin.Do(chromedp.SetUploadFiles("#avatar-file", browsertest.MediaFiles(t, "media/pictures/testdata/turned6.jpg")))
	admin.Until(`document.querySelector('.sample.avatar img')?.naturalWidth === 32`)

	p := browsertest.Open(s.Browser, t, mia.URL+"/#/public")
	for _, path := range []string{"/search", "/user/" + mia.ID, "/post/" + post} {
		p.GoTo(path)
		p.Shows("main", "Only members can read this community")
	}
	p.Shows("main", "All about tea.")
	p.Visible("#signup")
	p.CheckAccessible("members-only")
	p.Screenshot("members-only-visitor", 1280, 900)
	p.Screenshot("members-only-phone", 390, 800)
	p.Until(`!document.querySelector('#nav [href="/public"], #nav [href="/search"]') && performance.getEntriesByType('resource').every(r => r.responseStatus < 400)`)
	p.Send("#login", "username", "mia", "password", "a long password")
	p.Shows(".post .text", "a secret blend")
	p.Until(`document.querySelector('.post .face img')?.naturalWidth === 32 && document.querySelector('#account img')?.naturalWidth === 32`)
	p.Screenshot("members-only-member", 1280, 900)
	p.CheckNoErrors()
}

func authorizing(t *testing.T, s *browsertest.Fixture) {
	member, other, outside := s.Join(t, "consents"), s.Join(t, "alterego"), &browsertest.Account{T: t, URL: s.Cluster.URLs[0]}
	back := s.Cluster.URLs[0] + "/v1/community"
	app := outside.Call("POST", "/api/v1/apps", map[string]string{"client_name": "Owl", "redirect_uris": back, "scopes": "read write"})
	p := s.Page(member, "/about")
	p.Shows("#account", "@consents")
	page := s.Cluster.URLs[0] + "/oauth/authorize?" + url.Values{"response_type": {"code"}, "client_id": {app["client_id"].(string)}, "redirect_uri": {back}, "scope": {"read write"}}.Encode()
	// authorized returns the account for which the app has just been sent a code.
	authorized := func() any {
		t.Helper()
		p.Until(`location.search.startsWith('?code=')`)
		query, err := chromedp.Run(p.Ctx, chromedp.Evaluate[string]("location.search"))
		if err != nil {
			t.Fatal(err)
		}
		token := outside.Call("POST", "/oauth/token", map[string]any{
			"grant_type": "authorization_code", "code": strings.TrimPrefix(query, "?code="), "client_id": app["client_id"], "client_secret": app["client_secret"], "redirect_uri": back,
		})["access_token"].(string)
		return (&browsertest.Account{T: t, URL: outside.URL, Token: token}).Call("GET", "/v1/users/me", nil)["username"]
	}
	logIn := func(a *browsertest.Account) {
		t.Helper()
		p.Visible("#password")
		p.Until(`!document.querySelector('#account')?.checkVisibility()`)
		p.TypeAt("#username", a.Name+kb.Tab+"a long password"+kb.Enter)
		if got := authorized(); got != a.Name {
			t.Errorf("the password of %s authorized %v", a.Name, got)
		}
	}

	p.Do(chromedp.Navigate(page))
	p.Shows("#account:not([hidden])", "Logged in as CONSENTS @consents")
	p.Until(`!document.querySelector('#password').checkVisibility() && !document.querySelector('#authorize').disabled && !document.cookie`)
	p.CheckAtBothWidths("consent")
	p.Click("#authorize")
	if got := authorized(); got != member.Name {
		t.Errorf("the login authorized %v", got)
	}

	p.Do(chromedp.Navigate(page))
	p.Click("[name=deny]")
	p.Until(`location.search.startsWith('?error=access_denied')`)

	p.Do(chromedp.Navigate(page))
	p.TypeAt("#other", kb.Enter)
	p.Visible("#username:focus")
	p.CheckAtBothWidths("consent-password")
	logIn(other)

	p.Do(chromedp.Navigate(page + "&force_login=true"))
	logIn(other)

	p.AllowScripts(false)
	p.Do(chromedp.Navigate(page))
	logIn(other)
	p.AllowScripts(true)

	p.Do(chromedp.Navigate(page))
	p.Visible("#account")
	member.Call("DELETE", "/v1/sessions/current", nil)
	p.Click("#authorize")
	p.Shows("[role=alert]", "You are no longer logged in")
	p.Do(chromedp.Navigate(page))
	logIn(member)
	p.CheckNoErrors()
}

// announcing has a cluster of its own, since announcements appear on everyone's home page.
func announcing(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	mia := s.Page(s.Admin(t, "mia"), "/moderation/announcements")
	mia.Send("#announce", "text", "Tea at <five>")
	mia.Shows(".item .pill", "Published")
	mia.Press("Edit")
	mia.Send("dialog", "text", "Tea at <six>")
	mia.Shows(".item .text", "Tea at <six>")

	ada := s.Page(s.Join(t, "ada"), "/home")
	ada.Shows(".announcement", "Tea at <six>")
	ada.Press("👍")
	ada.Shows(".announcement [aria-pressed=true]", "👍 1")
	ada.CheckAccessible("an announcement")
	ada.Press("Dismiss")
	ada.Until(`!document.querySelector('.announcement')`)
	ada.GoTo("/about")
	ada.Shows(".announcement", "Tea at <six>")
	ada.CheckLayout("about")
}

// welcoming has a cluster of its own, so that it knows who is suggested.
func welcoming(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	known := s.Join(t, "wellknown")
	known.Post("something to read")
	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[0])
	p.Send("#signup", "username", "newcomer", "password", "a long password")
	p.Shows("h1", "Welcome to Grapevine")
	p.Fill("#bio", "Grows figs")
	p.Do(chromedp.SetUploadFiles("#avatar-file", browsertest.MediaFiles(t, "media/pictures/testdata/turned6.jpg")))
	p.Until(`document.querySelector('.sample.avatar img')?.naturalWidth === 32`)
	p.CheckLayout("welcome")
	p.Send("#introduction", "display_name", "New Comer")
	p.Shows("#account", "New Comer")

	p.Shows("[aria-current=step]", "People")
	p.Click(`main .suggestions [data-id="` + known.ID + `"] button.follow`)
	p.Shows("main .suggestions button.follow", "Unfollow")
	p.Click("#onward")
	p.Visible("#import")
	p.Click("#onward")
	p.Shows("h1", "Home")
	p.Refreshed(`document.querySelector('main').textContent.includes('something to read')`)
	if me := known.Call("GET", "/v1/users/@newcomer", nil); me["bio"] != "Grows figs" {
		t.Errorf("the profile is %v", me)
	}
	p.CheckNoErrors()
}

func welcomeAfterLink(t *testing.T, s *browsertest.Fixture) {
	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[0]+"/bookmarks")
	p.Send("#signup", "username", "linked", "password", "a long password")
	p.Click("#introduction a") // skips the step
	p.Shows("[aria-current=step]", "People")
	p.Click("#skip-welcome")
	p.Shows("h1", "Bookmarks")
	p.GoTo("/welcome?next=//example.org/")
	p.Until(`document.querySelector('#skip-welcome')?.href === location.origin + '/home'`)
}

func welcomeOffer(t *testing.T, s *browsertest.Fixture) {
	p := s.Page(s.Join(t, "latecomer"), "/home")
	p.Click("#welcome-offer a")
	p.Click("#skip-welcome")
	p.Shows("h1", "Home")
	p.Shows("main .empty", "Nothing here yet")
	p.Lacks("main", "Make yourself at home")

	settled := s.Join(t, "settled")
	p = s.Page(settled, "/home")
	p.Visible("#welcome-offer")
	settled.Call("PATCH", "/v1/users/me", map[string]string{"bio": "Here to stay"})
	p.Refreshed(`!document.querySelector('#welcome-offer')`)
}

// barredLogins has a cluster of its own, since it changes who can sign up.
func barredLogins(t *testing.T, s *browsertest.Fixture) {
	s = &browsertest.Fixture{Browser: s.Browser, Cluster: browsertest.NewCluster(t, 1)}
	mia, loud := s.Admin(t, "mia"), s.Join(t, "loud")
	mia.Call("POST", "/v1/moderation/actions", map[string]string{"action": "suspend", "user": loud.ID, "reason": "Too loud"})
	mia.Call("PATCH", "/v1/moderation/settings", map[string]string{"sign_up": "approval"})
	p := browsertest.Open(s.Browser, t, mia.URL)
	p.Send("#signup", "reason", "I live here", "username", "eve", "password", "a long password")
	p.Shows("main :focus", "You gave no email address")
	p.Send("#login", "username", "eve", "password", "a long password")
	p.Shows("#login .wrong", "waiting for a moderator’s approval")

	p.Send("#login", "username", "loud")
	p.Shows("#login .wrong", "This account is suspended: “Too loud”")
	p.Press("Appeal this decision")
	p.Send("dialog", "text", "I will whisper")
	p.Shows("#say", "Appeal sent to the moderators")
	p.CheckNoErrors()
}

func choosingLanguage(t *testing.T, s *browsertest.Fixture) {
	p := browsertest.Open(s.Browser, t, s.Cluster.URLs[0])
	p.Visible("#language")
	p.Run(`(n => { n.value = 'ar'; n.dispatchEvent(new Event('change', { bubbles: true })) })(document.querySelector('#language'))`)
	p.Until(`document.documentElement.lang === 'ar' && document.dir === 'rtl'`)
	p.Has("#language", "ar")
}
