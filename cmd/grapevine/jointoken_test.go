package main

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestARefusedJoinTokenSaysWhyAndLeavesNothingBehind(t *testing.T) {
	s := newManualHost(t)
	s.start("--data first")
	issue := func() string { return strings.Fields(s.output("grapevine join-token --data first 2> /dev/null"))[3] }
	refused := func(token, data, says string) {
		t.Helper()
		out, err := s.try("grapevine node --http 127.0.0.1:0 --p2p 127.0.0.1:0 --gossip 127.0.0.1:0 --join-token " + token + " --data " + data)
		if exit, _ := errors.AsType[*exec.ExitError](err); exit == nil || exit.ExitCode() != exitUsage || !strings.Contains(string(out), says) || !strings.Contains(string(out), "To do: ") {
			t.Errorf("want %q, got %v: %s", says, err, out)
		}
		s.run("! ls -A | grep 'new\\|^.grapevine'")
	}
	token := issue()
	refused(token[:len(token)-1], "new/data", "mistyped")

	// None of these spends it.
	other := s.start("--data other")
	_ = other.cmd.Process.Signal(os.Interrupt)
	_ = other.cmd.Wait()
	refused(token, "other", "data belongs to cluster")
	refused(token, "new/data --secret-file other/secret", "has another secret")
	s.run("! grapevine node --data first/secret/below --join-token " + token)

	s.start("--data second --join-token " + token)
	refused(token, "new/data", "already been used")
	s.start("--data edge --edge --join-token " + issue())

	token = issue()
	s.until("grapevine status --data first")
	s.run("grapevine secret rotate --data first")
	refused(token, "new/data", "has been rotated")
	s.start("--data third --join-token " + issue())
	s.run("cmp first/secret third/secret")
}
