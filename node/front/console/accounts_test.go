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
	})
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
	p.Eventually(fmt.Sprintf(`return (await fetch('/v1/sessions/current', { headers: { Authorization: 'Bearer %s' } })).status === 401`, a.Token))
	p.Keeps(false, a.Token)
	logInAs(p, a)
	p.Has("#post-text", "for later")
}
