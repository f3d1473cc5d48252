//go:build full

package console_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"grapevine/testnet/browsertest"
)

func TestStayingLoggedIn(t *testing.T) {
	t.Parallel()
	browsertest.RunCases(t, browsertest.Cases{
		"accounts keep their drafts, defaults and timelines apart, and are renewed": accountsStayApart,
		"logging out keeps drafts, and ends the session once it can":                logsOutOffline,
		"logging out says who stays logged in, and can end every session":           logsOutOfAll,
		"logging out of all holds offline, with a second tab":                       logsOutOfAllInTwoTabs,
		"the accounts that have stayed can be logged out from the login page":       logsOutTheRest,
	}, browsertest.WithWorker)
}

func addAccount(p *browsertest.Tab, a *browsertest.Account) {
	p.InAccountMenu("[data-act=add-account]")
	p.Visible("main .switch")
	logInAs(p, a)
}

func switchTo(p *browsertest.Tab, name string) {
	p.InAccountMenu(".switch")
	p.Shows("#account > .person", name)
}

func accountsStayApart(t *testing.T, s *browsertest.Fixture) {
	home, work := s.Join(t, "athome"), s.Join(t, "atwork")
	home.Call("PATCH", "/v1/users/me/posting-defaults", map[string]string{"visibility": "followers"})
	work.Post("office news")
	p, x := s.Behind(home, "/home")
	p.Fill("#post-text", "a private thought")
	addAccount(p, work)
	p.Shows(".post", "office news")
	p.Has("#post-text", "")
	p.Fill("#post-text", "a memo")

	// Both sessions are about to expire.
	x.Inject(func(w http.ResponseWriter, r *http.Request, node http.Handler) {
		if r.URL.Path != "/v1/sessions/current" {
			node.ServeHTTP(w, r)
			return
		}
		reply := httptest.NewRecorder()
		r.Header.Del("Accept-Encoding")
		node.ServeHTTP(reply, r)
		fmt.Fprint(w, regexp.MustCompile(`"expires_at":"[^"]*`).ReplaceAllString(reply.Body.String(), `"expires_at":"`+time.Now().Add(time.Hour).Format(time.RFC3339)))
	})
	old := p.Evaluate(`localStorage.token`)
	p.Reload()
	p.Keeps(false, old, home.Token)

	x.Cut()
	switchTo(p, "@athome")
	p.Has("#post-text", "a private thought")
	p.Lacks("main", "office news")
	p.Click(".composer [type=submit]")
	p.Visible("#unsent")
	x.Mend()
	awaitEmptyOutbox(p)
	if sent := wantPosts(home, "a private thought")[0]; sent["visibility"] != "followers" {
		t.Errorf("it was sent as %v", sent)
	}
	p.LogOut()
	p.CheckAtBothWidths("continue-as")
	p.Click("main .switch")
	p.Has("#post-text", "a memo")
	p.Keeps(false, home.ID)
}

// awaitStatus waits until the server answers a token with a status.
func awaitStatus(p *browsertest.Tab, token string, status int) {
	p.T.Helper()
	p.Eventually(fmt.Sprintf(`const headers = { Authorization: 'Bearer %s' };
		return (await fetch('/v1/sessions/current', { headers })).status === %d`, token, status))
}

func logsOutOfAll(t *testing.T, s *browsertest.Fixture) {
	first, second := s.Join(t, "firstin"), s.Join(t, "secondin")
	p := s.Page(first, "/home")
	p.Fill("#post-text", "half a thought")
	addAccount(p, second)
	token := p.Evaluate(`localStorage.token`)
	p.InAccountMenu("[data-act=log-out]")
	p.Shows("#staying", "@firstin")
	p.CheckAtBothWidths("log-out-of-all")
	p.Click("dialog [name=all]")
	p.Click("dialog [type=submit]")
	p.Visible("#login")
	awaitStatus(p, first.Token, http.StatusUnauthorized)
	awaitStatus(p, token, http.StatusUnauthorized)
	p.Keeps(false, first.Token, token)
	p.Until(`!document.querySelector('.switch')`)
	logInAs(p, first)
	p.Has("#post-text", "half a thought")
}

func logsOutOfAllInTwoTabs(t *testing.T, s *browsertest.Fixture) {
	first, second := s.Join(t, "firsttab"), s.Join(t, "secondtab")
	p, x := s.Behind(first, "/home")
	addAccount(p, second)
	other := p.OpenSibling(p.Evaluate(`location.href`))
	other.Visible("#account .menu")
	// As without a network, its requests fail before it has heard of all that the first tab has stored.
	other.Run(`window.fetch = () => Promise.reject(new TypeError('offline'))`)
	p.InAccountMenu("[data-act=log-out]")
	p.Click("dialog [name=all]")
	x.Cut()
	p.Click("dialog [type=submit]")
	p.Shows("#say", "will be ended")
	other.Until(`!document.querySelector('#account .menu')`)
	x.Mend()
	awaitStatus(p, first.Token, http.StatusUnauthorized)
	p.Keeps(false, first.Token)
}

func logsOutTheRest(t *testing.T, s *browsertest.Fixture) {
	first, second := s.Join(t, "stayer"), s.Join(t, "goer")
	p, x := s.Behind(first, "/home")
	addAccount(p, second)
	p.LogOut()
	p.Shows("main", "can still open \u2066@stayer")
	awaitStatus(p, first.Token, http.StatusOK)
	p.Click("#leave-others")
	p.Visible("dialog [type=submit]")
	x.Cut()
	p.Click("dialog [type=submit]")
	p.Shows("#say", "will be ended")
	p.Until(`!document.querySelector('.switch')`)
	x.Mend()
	awaitStatus(p, first.Token, http.StatusUnauthorized)
	p.Keeps(false, first.Token, first.ID)
}

func logsOutOffline(t *testing.T, s *browsertest.Fixture) {
	a := s.Join(t, "leaver")
	p, x := s.Behind(a, "/home")
	p.AwaitWorker()
	x.Cut()
	queue(p, "waiting", 1)
	p.Fill("#post-text", "for later")
	for _, width := range []int64{360, 1280} {
		p.Do(chromedp.EmulateViewport(width, 700))
		p.Until(`['#say', '#lost', '#unsent'].map(s => document.querySelector(s).getBoundingClientRect()).every((r, i, all) => !i || all[i - 1].bottom <= r.top)`)
	}
	p.InAccountMenu("[data-act=log-out]")
	p.CheckAccessible("logging out")
	p.Click("dialog [type=submit]")
	p.Shows("#say", "will be ended")
	x.Mend()
	awaitStatus(p, a.Token, http.StatusUnauthorized)
	p.Keeps(false, a.Token)
	logInAs(p, a)
	p.Has("#post-text", "for later")
}
