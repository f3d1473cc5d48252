package main

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/testenv"
)

// executable returns the path of the program. It is this test binary, which TestMain has put on the
// PATH under the name that makes it run main.
func executable(t *testing.T) string {
	t.Helper()
	testenv.StartsProcesses(t)
	return testenv.Must(exec.LookPath("grapevine"))
}

// started is a node that a test has started.
type started struct {
	config.Ready
	data string
	cmd  *exec.Cmd
}

// startNode starts a node on free ports, waits until it is ready, and stops it when the test ends.
func startNode(t *testing.T, program string, flags ...string) started {
	t.Helper()
	return startCommand(t, []string{program}, flags...)
}

// startCommand is startNode for a command that runs the program.
func startCommand(t *testing.T, command []string, flags ...string) started {
	t.Helper()
	n := started{data: filepath.Join(t.TempDir(), "data")}
	n.cmd = exec.Command(command[0], slices.Concat(command[1:], []string{"node", "--data", n.data,
		"--http", "127.0.0.1:0", "--p2p", "127.0.0.1:0", "--gossip", "127.0.0.1:0"}, flags)...)
	stdout, err := n.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := n.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = n.cmd.Process.Signal(os.Interrupt) // it may have exited already
		_ = n.cmd.Wait()
	})
	lines := bufio.NewScanner(stdout)
	if !lines.Scan() {
		t.Fatalf("the node said nothing: %v", lines.Err())
	}
	if err := json.Unmarshal(lines.Bytes(), &n.Ready); err != nil || n.HTTP == "" {
		t.Fatalf("the node said %s: %v", lines.Text(), err)
	}
	return n
}

func TestNodeExitsOnDiskFailureAndRecoversOnRestart(t *testing.T) {
	testenv.StartsProcesses(t)
	t.Parallel()
	program := executable(t)
	n := startNode(t, program, "--posts-per-minute", "0")
	next := filepath.Join(n.data, "store", "JOURNAL0") // the first is JOURNAL1
	if err := os.Mkdir(next, 0o700); err != nil {
		t.Fatal(err)
	}
	c := client.New("http://" + n.HTTP)
	me, err := c.SignUp(t.Context(), newcomer())
	if err != nil {
		t.Fatal(err)
	}
	c, last := c.With(client.WithToken(me.Session.Token)), ""
	for range 20_000 {
		post, err := c.Post(t.Context(), client.NewPost{Text: strings.Repeat("word ", 100)})
		if err != nil {
			break
		}
		last = post.ID
	}
	defer time.AfterFunc(waitTimeout, func() { _ = n.cmd.Process.Kill() }).Stop()
	if err := n.cmd.Wait(); n.cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("the node ended with %v, want status 1", err)
	}
	if err := os.Remove(next); err != nil {
		t.Fatal(err)
	}
	again := client.New("http://" + startNode(t, program, "--data", n.data).HTTP)
	if _, err := again.GetPost(t.Context(), last); err != nil {
		t.Errorf("the last acknowledged post: %v", err)
	}
}
