package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/testnet/internal/cluster"
	"grapevine/testnet/testenv"
)

// example is a copy of the app in docs/example, so that the test writes nothing into the repository.
type example struct {
	t   *testing.T
	dir string
}

func copyExample(t *testing.T) example {
	t.Helper()
	root := t.TempDir()
	for _, name := range []string{
		"docs/example/.npmrc", "docs/example/package.json", "docs/example/package-lock.json",
		"docs/example/tsconfig.json", "docs/example/grapevine.ts", "docs/example/main.ts", "node/httpapi/openapi.json",
	} {
		to, content := filepath.Join(root, name), must(os.ReadFile(filepath.Join("..", name)))(t)
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, content, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return example{t, filepath.Join(root, "docs", "example")}
}

// run runs a program, which must succeed, and returns its standard output.
func (e example) run(env []string, program string, args ...string) string {
	e.t.Helper()
	ctx, cancel := context.WithTimeout(e.t.Context(), 3*time.Minute)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env, cmd.Stderr, cmd.WaitDelay = e.dir, append(os.Environ(), env...), &stderr, time.Second
	out, err := cmd.Output()
	e.t.Logf("%s %s\n%s%s", filepath.Base(program), strings.Join(args, " "), out, &stderr)
	if err != nil {
		e.t.Fatal(err)
	}
	return string(out)
}

// killAtThirdPost returns the URL of a proxy for a node. It kills the node at the worst time: the third post is
// stored, and its response never arrives.
func killAtThirdPost(t *testing.T, nodes *cluster.Cluster, node cluster.Node) string {
	t.Helper()
	var posts atomic.Int32
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(node.URL()))(t))
	proxy.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.URL.Path != "/v1/posts" || r.StatusCode != http.StatusCreated || posts.Add(1) != 3 {
			return nil
		}
		if err := nodes.Kill(node); err != nil {
			t.Error(err)
		}
		return errors.New("the node is killed")
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return server.URL
}

func TestTheExampleAppShowsEachRunOnceAlthoughItsNodeIsKilled(t *testing.T) {
	npm, nodeJS := testenv.Program(t, "npm"), testenv.Program(t, "node")
	t.Parallel()
	app := copyExample(t)
	app.run(nil, npm, "ci", "--prefer-offline", "--no-audit", "--no-fund")
	app.run(nil, npm, "run", "check")

	c := build(t)
	c.up()
	nodes := must(cluster.Open(c.data))(t)
	all := must(nodes.State())(t).Nodes
	operator := must(nodes.Operator(all[1]))(t)
	defer operator.Close()
	wanted := client.NewApplicationKey{Application: "runners", Accounts: true}
	key := must(operator.CreateApplicationKey(t.Context(), wanted))(t).Key

	out := app.run([]string{"APPLICATION_KEY=" + key}, nodeJS, "main.ts",
		killAtThirdPost(t, nodes, all[0]), all[1].URL(), all[2].URL())
	if all[0].Process.Alive() {
		t.Error("the app's node was not killed")
	}
	want := []string{"10", "21.1", "3.5", "5.2", "8"}
	var shown, stored []string
	for line := range strings.Lines(out) {
		shown = append(shown, strings.TrimSuffix(strings.TrimPrefix(line, "kim sees a run of "), " km\n"))
	}
	if slices.Sort(shown); !slices.Equal(shown, want) {
		t.Errorf("the app shows runs of %q km, want %q", shown, want)
	}

	// The app ends with its last run, and so could miss a second copy.
	visitor := client.New(all[1].URL(), client.WithConsistency("quorum"))
	defer visitor.Close()
	for _, post := range must(visitor.UserPosts(t.Context(), "@zoe", client.PageRequest{}))(t).Items {
		var run struct{ KM json.Number }
		if err := json.Unmarshal([]byte(post.Data), &run); err != nil {
			t.Fatal(err)
		}
		stored = append(stored, run.KM.String())
	}
	if slices.Sort(stored); !slices.Equal(stored, want) {
		t.Errorf("the cluster has runs of %q km, want %q", stored, want)
	}
}
