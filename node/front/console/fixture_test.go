package console_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"grapevine/node/config"

	"github.com/chromedp/chromedp"
)

// fixture is shared by the tests of the member views: one browser and one cluster.
type fixture struct {
	browser context.Context
	v       *testCluster
}

// cases are tests by what they specify.
type cases map[string]func(*testing.T, *fixture)

// runCases runs tests side by side, with one browser and one cluster.
func runCases(t *testing.T, all cases) {
	t.Helper()
	s := &fixture{chromium(t), newTestCluster(t, 2)}
	for name, test := range all {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// account is a user who acts through the API.
type account struct {
	t               testing.TB
	url             string
	id, name, token string
}

// join signs up an account. The name must be unique to the test, because tests share the cluster.
func (s *fixture) join(t testing.TB, name string) *account {
	t.Helper()
	a := &account{t: t, url: s.v.urls[0], name: name}
	made := a.call("POST", "/v1/users", map[string]any{"username": name, "display_name": strings.ToUpper(name), "password": "a long password"})
	a.id, a.token = made["id"].(string), made["session"].(map[string]any)["token"].(string)
	return a
}

func (a *account) call(method, path string, body any) map[string]any {
	a.t.Helper()
	content, err := json.Marshal(body)
	if err != nil {
		a.t.Fatal(err)
	}
	return a.send(method, path, "application/json", content)
}

func (a *account) send(method, path, contentType string, content []byte) map[string]any {
	a.t.Helper()
	r, err := http.NewRequestWithContext(a.t.Context(), method, a.url+path, bytes.NewReader(content))
	if err != nil {
		a.t.Fatal(err)
	}
	r.Header.Set("Content-Type", contentType)
	if a.token != "" {
		r.Header.Set("Authorization", "Bearer "+a.token)
	}
	reply, err := http.DefaultClient.Do(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer reply.Body.Close()
	var out map[string]any
	if err := json.NewDecoder(reply.Body).Decode(&out); reply.StatusCode >= 300 || (err != nil && reply.StatusCode != http.StatusNoContent) {
		a.t.Fatalf("%s %s: %d %v %v", method, path, reply.StatusCode, out, err)
	}
	return out
}

// post publishes a post and returns its id. More holds further JSON members, as name, value pairs.
func (a *account) post(text string, more ...string) string {
	a.t.Helper()
	body := map[string]any{"text": text}
	for i := 0; i < len(more); i += 2 {
		body[more[i]] = more[i+1]
	}
	return a.call("POST", "/v1/posts", body)["id"].(string)
}

func (a *account) follow(other *account) {
	a.t.Helper()
	a.call("PUT", "/v1/users/"+a.id+"/following/"+other.id, nil)
}

// page opens the view at a path for a, who is logged in.
func (s *fixture) page(a *account, path string) *tab {
	a.t.Helper()
	p := open(s.browser, a.t, a.url+"/healthz")
	me, err := json.Marshal(map[string]string{"id": a.id, "username": a.name, "display_name": strings.ToUpper(a.name)})
	if err != nil {
		a.t.Fatal(err)
	}
	p.run(fmt.Sprintf("localStorage.setItem('token', %q); localStorage.setItem('me', %q)", a.token, me))
	p.do(chromedp.Navigate(a.url + path))
	p.shows("#account", "@"+a.name)
	a.t.Cleanup(p.checkNoErrors)
	return p
}

// holdReply withholds the reply to the page's next POST until window.answer is called.
const holdReply = `{ delete window.answer; const really = fetch; window.fetch = async (path, how) => {
	const reply = await really(path, how);
	if (how?.method === 'POST' && /v1.(posts|notifications)$/.test(path) && !window.answer) await new Promise((answer) => { window.answer = answer });
	return reply;
} }`

// fakeWeb stands in for the web in tests. It has one page.
type fakeWeb struct{}

func (fakeWeb) Get(_ context.Context, url string) (string, io.ReadCloser, error) {
	if url != "https://example.org/grapes" {
		return "", nil, errors.New("there is no such page")
	}
	return "text/html", io.NopCloser(strings.NewReader(`<title>All about &lt;b&gt;grapes</title><meta name=description content="When they are ripe">`)), nil
}

// admin signs up an account, and has the operator make it an admin.
func (s *fixture) admin(t *testing.T, name string) *account {
	a, operator := s.join(t, name), &account{t: t, url: s.v.urls[0], token: config.Secret{1}.OperatorToken()}
	operator.call("PUT", "/v1/users/"+a.id+"/role", map[string]string{"role": "admin"})
	return a
}
