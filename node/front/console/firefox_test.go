//go:build full

package console_test

import (
	"bufio"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"grapevine/testnet/browsertest"
	"grapevine/testnet/testenv"
)

// preferences keep Firefox from contacting anything but the loopback address.
const preferences = `user_pref("network.proxy.type", 1);
user_pref("network.proxy.http", "127.0.0.1");
user_pref("network.proxy.http_port", 9);
user_pref("network.proxy.ssl", "127.0.0.1");
user_pref("network.proxy.ssl_port", 9);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("browser.aboutwelcome.enabled", false);
`

// visit signs up, posts, and opens every view. It returns the problems that it finds.
const visit = `(async () => {
  const until = async (test) => {
    for (let i = 0; i < 1200; i++) {
      if (test()) return '';
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    return test + ' never came about at ' + location.pathname + '; ';
  };
  const find = (selector) => document.querySelector(selector);
  let wrong = await until(() => find('#signup'));
  const fill = (selector, value) => Object.assign(find(selector), { value }).dispatchEvent(new Event('input', { bubbles: true }));
  fill('#signup-name', 'fox');
  fill('#signup-word', 'a long password');
  find('#signup [type=submit]').click();
  wrong += await until(() => location.pathname === '/welcome');
  wrong += await until(() => find('#skip-welcome'));
  find('#skip-welcome').click();
  wrong += await until(() => find('#post-text') && find('#live').textContent === 'live');
  fill('#post-text', 'seen in #firefox');
  wrong += await until(() => find('.composer .main:enabled'));
  find('.composer .main').click();
  wrong += await until(() => find('.post .text')?.textContent === 'seen in #firefox');
  for (const [hash, title] of Object.entries({ public: 'Public', 'tag/firefox': '#firefox', me: 'fox', notifications: 'Notifications', messages: 'Messages', 'search?q=seen': 'Search', 'channel/lobby': 'lobby',
    lists: 'Lists', 'settings/privacy': 'Privacy', menu: 'Menu', muted: 'Muted accounts', blocked: 'Blocked accounts', filters: 'Filters', scheduled: 'Scheduled posts', about: 'Grapevine', cluster: 'Cluster' })) {
    location.hash = '#/' + hash;
    wrong += await until(() => find('main h1')?.textContent.includes(title) && !find('main .loading'));
  }
  return wrong;
})()`

// firefoxConn is a WebDriver BiDi connection to Firefox.
type firefoxConn struct {
	t          *testing.T
	ctx        context.Context
	conn       *websocket.Conn
	last       int
	pageErrors []string // errors that pages logged
}

type reply struct {
	ID     int             `json:"id"`
	Type   string          `json:"type"`
	Error  string          `json:"message"`
	Result json.RawMessage `json:"result"`
	Params struct {
		Level string `json:"level"`
		Text  string `json:"text"`
	} `json:"params"`
}

func firefox(t *testing.T) *firefoxConn {
	t.Helper()
	path := testenv.Program(t, "firefox-esr")
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "user.js"), []byte(preferences), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	command := exec.CommandContext(ctx, path, "--headless", "--no-remote", "--profile", dir, "--remote-debugging-port", "0")
	command.Env = append(os.Environ(), "HOME="+dir)
	stderr, err := command.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		_ = command.Wait() // it was killed
	})
	lines := bufio.NewScanner(stderr)
	for lines.Scan() {
		if address := regexp.MustCompile(`ws://[0-9.]+:\d+`).FindString(lines.Text()); address != "" {
			conn, _, err := websocket.Dial(ctx, address+"/session", nil)
			if err != nil {
				t.Fatal(err)
			}
			conn.SetReadLimit(1 << 20)
			return &firefoxConn{t: t, ctx: ctx, conn: conn}
		}
	}
	t.Fatalf("firefox did not start: %v", lines.Err())
	return nil
}

// do sends a command and returns its result.
func (f *firefoxConn) do(method string, params map[string]any) json.RawMessage {
	f.t.Helper()
	f.last++
	if err := wsjson.Write(f.ctx, f.conn, map[string]any{"id": f.last, "method": method, "params": params}); err != nil {
		f.t.Fatal(err)
	}
	for {
		var r reply
		if err := wsjson.Read(f.ctx, f.conn, &r); err != nil {
			f.t.Fatalf("%s: %v", method, err)
		}
		switch {
		case r.Type == "event" && r.Params.Level == "error":
			f.pageErrors = append(f.pageErrors, r.Params.Text)
		case r.ID == f.last && r.Error != "":
			f.t.Fatalf("%s: %s", method, r.Error)
		case r.ID == f.last:
			return r.Result
		}
	}
}

func TestThePageWorksInFirefox(t *testing.T) {
	t.Parallel()
	v, f := browsertest.NewCluster(t, 1, browsertest.WithWorker), firefox(t)
	f.do("session.new", map[string]any{"capabilities": map[string]any{}})
	f.do("session.subscribe", map[string]any{"events": []string{"log.entryAdded"}})
	var tree struct{ Contexts []struct{ Context string } }
	if err := json.Unmarshal(f.do("browsingContext.getTree", map[string]any{}), &tree); err != nil || len(tree.Contexts) == 0 {
		t.Fatalf("%v: no tab", err)
	}
	tab := tree.Contexts[0].Context
	f.do("browsingContext.navigate", map[string]any{"context": tab, "url": v.URLs[0], "wait": "complete"})
	var seen struct{ Result struct{ Type, Value string } }
	if err := json.Unmarshal(f.do("script.evaluate", map[string]any{"expression": visit, "awaitPromise": true, "target": map[string]any{"context": tab}}), &seen); err != nil {
		t.Fatal(err)
	}
	if seen.Result.Type != "string" || seen.Result.Value != "" || len(f.pageErrors) > 0 {
		t.Errorf("%+v; the browser complains: %s", seen.Result, strings.Join(f.pageErrors, "; "))
	}
}
