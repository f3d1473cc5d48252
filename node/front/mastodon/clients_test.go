package mastodon_test

import (
	"bytes"
	"errors"
	"image"
	"image/png"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"grapevine/testnet/testenv"
)

// balancedCluster is a cluster behind a round-robin proxy, which checks every reply against the
// schema.
type balancedCluster struct {
	*cluster
	address string
	picture string // the path of a PNG
	killed  atomic.Bool
}

// victim is the node that is killed.
const victim = 2

func startBalanced(t *testing.T) *balancedCluster {
	t.Helper()
	testenv.RequireFull(t)
	b := &balancedCluster{cluster: startCluster(t, 5, nil), picture: filepath.Join(t.TempDir(), "grey.png")}
	t.Cleanup(b.close)
	mux := http.NewServeMux()
	mux.HandleFunc("POST /kill", func(http.ResponseWriter, *http.Request) { b.kill() })
	mux.Handle("/", &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(b.next())
			r.Out.Host = r.In.Host
			r.Out.Header.Del("Accept-Encoding")
		},
		Transport: b.servers[0].Client().Transport,
		ModifyResponse: func(r *http.Response) error {
			if !strings.HasPrefix(r.Header.Get("Content-Type"), "application/json") {
				return nil
			}
			body, err := io.ReadAll(r.Body)
			checkSchema(t, r.Request, reply{t, r.Request.Method + " " + r.Request.URL.Path, r.StatusCode, r.Header, body})
			err, r.Body = errors.Join(err, r.Body.Close()), io.NopCloser(bytes.NewReader(body))
			return err
		},
	})
	proxy := httptest.NewServer(mux)
	t.Cleanup(func() { proxy.CloseClientConnections(); proxy.Close() })
	b.address = proxy.URL

	var file bytes.Buffer
	if err := errors.Join(png.Encode(&file, image.NewGray(image.Rect(0, 0, 64, 48))), os.WriteFile(b.picture, file.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	return b
}

// next returns the next node that accepts connections.
func (b *balancedCluster) next() *url.URL {
	to := b.url()
	for b.killed.Load() && to == b.servers[victim].URL {
		to = b.url()
	}
	return must(url.Parse(to))
}

// kill stops a node without notifying the others.
func (b *balancedCluster) kill() {
	b.killed.Store(true)
	b.net.Crash(b.nodes[victim].ID())
}

// tootUser runs toot for one account.
type tootUser struct {
	t    *testing.T
	name string
	home string
}

// run returns the output of a command, which must succeed.
func (u tootUser) run(args ...string) string {
	u.t.Helper()
	cmd := exec.CommandContext(u.t.Context(), "toot", append(args, "--no-color")...)
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+u.home, "no_proxy=*", "PYTHONUTF8=1")
	if args[0] == "login_cli" {
		cmd.Stdin = strings.NewReader(password)
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		u.t.Fatalf("toot %v: %v\n%s", args, err, out)
	}
	return string(out)
}

// shows runs a command once, and checks that its output contains a text.
func (u tootUser) shows(want string, args ...string) {
	u.t.Helper()
	if out := u.run(args...); !strings.Contains(out, want) {
		u.t.Errorf("toot %v does not show %q:\n%s", args, want, out)
	}
}

// awaits is like shows, but waits for the effect of another account's action.
func (u tootUser) awaits(want string, args ...string) {
	u.t.Helper()
	eventually(u.t, "toot "+args[0]+" shows "+want, func() bool { return strings.Contains(u.run(args...), want) })
}

func (u tootUser) post(args ...string) (id string) {
	u.t.Helper()
	return path.Base(strings.TrimSpace(u.run(append([]string{"post"}, args...)...))) // it ends with the URL
}

func TestTootWorksWhileANodeDies(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "toot")
	b := startBalanced(t)
	logIn := func(name string) tootUser {
		u := tootUser{t, b.signUp(t, name).name, t.TempDir()}
		u.run("login_cli", "--instance", strings.TrimPrefix(b.address, "http://"), "--disable-https", "--email", u.name)
		return u
	}
	ada, bob := logIn("ada"), logIn("bob")
	first := ada.post("one &lt; #grapes", "--language", "en")
	ada.shows("one &lt; #grapes", "timeline", "--once")
	ada.shows("@"+ada.name, "whoami")
	ada.shows("Grapevine", "instance", "--disable-https")
	bob.awaits("@"+ada.name, "search", ada.name)
	bob.shows("now following", "follow", ada.name)
	bob.shows("@"+ada.name, "following", bob.name)
	bob.post("two @"+ada.name, "--reply-to", first, "--visibility", "unlisted", "--spoiler-text", "a warning")

	b.kill()

	picture := ada.post("three", "--media", b.picture, "--description", "grey", "--sensitive")
	bob.awaits("three", "timeline", "--once")
	ada.awaits("two", "thread", first)
	for _, verb := range []string{"favourite", "reblog", "bookmark"} {
		bob.run(verb, picture)
	}
	bob.shows("three", "bookmarks", "--once")
	ada.awaits(bob.name, "reblogged_by", picture)
	ada.awaits("favourited", "notifications")
	ada.run("notifications", "--clear")
	ada.shows("No notification", "notifications")
	ada.shows("@"+bob.name, "followers", ada.name)
	ada.shows("three", "timeline", "--once", "--public")
	ada.shows("#grapes", "timeline", "--once", "--tag", "grapes")
	bob.run("tags_follow", "grapes")
	bob.shows("grapes", "tags_followed")
	ada.shows("scheduled", "post", "four", "--scheduled-in", "1h")
	ada.run("pin", first)
	bob.run("mute", ada.name)
	bob.run("block", ada.name)
	ada.run("delete", picture)
	if out := ada.run("timeline", "--once"); strings.Contains(out, "three") {
		t.Errorf("a deleted post is in the timeline:\n%s", out)
	}
}

func TestMastodonPyWorksWhileANodeDies(t *testing.T) {
	t.Parallel()
	testenv.RequireFull(t)
	const python = "/usr/bin/python3" // the one that has Debian's libraries
	if exec.CommandContext(t.Context(), python, "-c", "import mastodon").Run() != nil {
		t.Skip("there is no python3-mastodon")
	}
	b := startBalanced(t)
	cmd := exec.CommandContext(t.Context(), python, "-B", "testdata/client.py", b.address, b.picture)
	cmd.Env = append(os.Environ(), "no_proxy=*")
	if out, err := cmd.CombinedOutput(); err != nil || !b.killed.Load() {
		t.Errorf("%v\n%s", err, out)
	}
}
