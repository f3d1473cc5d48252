package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"grapevine/testnet/testenv"
)

// command is the built testnet command, with the node program that it runs.
type command struct {
	t       *testing.T
	self    string
	program string
	data    string
}

// programDir holds the programs that the tests share. TestMain removes it.
var programDir = filepath.Join(os.TempDir(), "testnet-test-"+rand.Text())

var buildOnce = sync.OnceValues(func() ([]byte, error) {
	// Go caches a result until a directory that the test has read changes, and cannot see what go build reads.
	err := filepath.WalkDir("..", func(_ string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.Name() == ".git" || entry.Name() == "node_modules") && entry.IsDir() {
			return fs.SkipDir
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return exec.Command("go", "build", "-ldflags=-s -w", "-o", programDir+"/", "grapevine/testnet", "grapevine/cmd/grapevine").CombinedOutput()
})

func build(t *testing.T) command {
	t.Helper()
	if out, err := buildOnce(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return command{t: t, self: filepath.Join(programDir, "testnet"), program: filepath.Join(programDir, "grapevine"), data: filepath.Join(t.TempDir(), "run")}
}

// env returns the environment, with a temporary directory that separates the test's
// testnet from the user's.
func (c command) env() []string { return append(os.Environ(), "TMPDIR="+filepath.Dir(c.data)) }

// lines collects output and signals on new when there is more.
type lines struct {
	mu  sync.Mutex
	buf bytes.Buffer
	new chan struct{}
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	select {
	case l.new <- struct{}{}:
	default:
	}
	return l.buf.Write(b)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

// up starts a testnet, waits until it is ready, and stops it when the test ends. It returns its output so far.
func (c command) up() string {
	c.t.Helper()
	out := &lines{new: make(chan struct{}, 1)}
	cmd := exec.Command(c.self, "-data", c.data, "-bin", c.program)
	cmd.Env = c.env()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	c.t.Cleanup(func() {
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
			c.t.Error(err)
		}
		if err := <-exited; err != nil {
			c.t.Errorf("testnet ended with %v:\n%s", err, out)
		}
	})
	deadline := time.After(time.Minute)
	for !strings.Contains(out.String(), "Press Ctrl-C to stop.") {
		select {
		case <-out.new:
		case err := <-exited:
			exited <- err
			c.t.Fatalf("testnet ended early: %v\n%s", err, out)
		case <-deadline:
			c.t.Fatalf("testnet did not come up:\n%s", out)
		}
	}
	return out.String()
}

// mustRun runs a verb, which must succeed, and returns its output.
func (c command) mustRun(args ...string) string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	begun := time.Now()
	cmd := exec.CommandContext(ctx, c.self, args...) // without -data: the verbs find the testnet anyway
	cmd.Env = c.env()
	b, err := cmd.CombinedOutput()
	c.t.Logf("testnet %s (%s)\n%s", strings.Join(args, " "), time.Since(begun).Round(time.Millisecond), b)
	if err != nil {
		c.t.Fatalf("testnet %s: %v", strings.Join(args, " "), err)
	}
	return string(b)
}

// dataFile writes a file to load.
func dataFile(t *testing.T, name, content string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}

// strangers are posts by users who follow nobody, so that each side of a network split
// can create the users and accept their posts.
const strangers = `{"id":"1","author":"ann","text":"Is anybody there?"}
{"id":"2","author":"ben","text":"Is anybody there?"}
{"id":"3","author":"cleo","text":"Is anybody there?"}
{"id":"4","author":"ann","text":"It has gone quiet."}
{"id":"5","author":"ben","text":"It has gone quiet."}
{"id":"6","author":"cleo","text":"It has gone quiet."}
`

func TestTheTestnetConvergesThroughACrashAndAPartition(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	c := build(t)
	if got := c.up(); !strings.Contains(got, "sample_admin with the password") || !strings.Contains(got, "Try this") {
		t.Errorf("the testnet lacks the admin's login or its suggestion:\n%s", got)
	}
	if got := c.mustRun("check"); !strings.Contains(got, "verdict: OK") {
		t.Fatal("the verdict is missing")
	}
	c.mustRun("kill", "2")
	c.mustRun("load", dataFile(t, "edges.txt", "1 2\n2 3\n3 1\n")) // written while node 2 is down
	c.mustRun("restart", "2")
	c.mustRun("check")
	c.mustRun("partition", "1,2|3,4")
	c.mustRun("load", dataFile(t, "posts.ndjson", strangers)) // written on both sides
	if got := c.mustRun("status"); !strings.Contains(got, "[3 4]") {
		t.Error("status does not show the cut")
	}
	c.mustRun("heal")
	c.mustRun("check")
}
