//go:build full

package browsertest

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"grapevine/node/config"
)

// Fixture is shared by the tests of the member views: one browser and one cluster.
type Fixture struct {
	Browser context.Context
	Cluster *Cluster
}

// Cases are tests by what they specify.
type Cases map[string]func(*testing.T, *Fixture)

// RunCases runs tests side by side, with one browser and one cluster. Prepare is as for NewCluster.
func RunCases(t *testing.T, all Cases, prepare ...func(*Cluster)) {
	t.Helper()
	s := &Fixture{Chromium(t), NewCluster(t, 2, prepare...)}
	for name, test := range all {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// Join signs up an account. The name must be unique to the test, because tests share the cluster.
func (s *Fixture) Join(t testing.TB, name string) *Account {
	t.Helper()
	a := &Account{T: t, URL: s.Cluster.URLs[0], Name: name}
	made := a.Call("POST", "/v1/users", map[string]any{"username": name, "display_name": strings.ToUpper(name), "password": "a long password"})
	a.ID, a.Token = made["id"].(string), made["session"].(map[string]any)["token"].(string)
	return a
}

// Page opens the view at a path for a, who is logged in.
func (s *Fixture) Page(a *Account, path string) *Tab {
	a.T.Helper()
	p := Open(s.Browser, a.T, a.URL+"/healthz")
	me, err := json.Marshal(map[string]string{"id": a.ID, "username": a.Name, "display_name": strings.ToUpper(a.Name)})
	if err != nil {
		a.T.Fatal(err)
	}
	p.Run(fmt.Sprintf("localStorage.setItem('token', %q); localStorage.setItem('me', %q)", a.Token, me))
	p.Do(chromedp.Navigate(a.URL + path))
	p.Shows("#account", "@"+a.Name)
	a.T.Cleanup(p.CheckNoErrors)
	return p
}

// HoldReply withholds the reply to the page's next POST until window.answer is called.
const HoldReply = `{ delete window.answer; const really = fetch; window.fetch = async (path, how) => {
	const reply = await really(path, how);
	if (how?.method === 'POST' && /v1.(posts|notifications)$/.test(path) && !window.answer) await new Promise((answer) => { window.answer = answer });
	return reply;
} }`

// Admin signs up an account, and has the operator make it an admin.
func (s *Fixture) Admin(t *testing.T, name string) *Account {
	a, operator := s.Join(t, name), &Account{T: t, URL: s.Cluster.URLs[0], Token: config.Secret{1}.OperatorToken()}
	operator.Call("PUT", "/v1/users/"+a.ID+"/role", map[string]string{"role": "admin"})
	return a
}
