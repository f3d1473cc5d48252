package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"grapevine/testnet/testenv"
)

func TestSystemErrorGetsItsOwnAdvice(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"open 00001.mem: " + syscall.EMFILE.Error():    "ulimit -n",
		"open 00001.mem: " + syscall.ENFILE.Error():    "fs.file-max",
		"truncate 00001.mem: " + syscall.EFBIG.Error(): "ulimit -f",
		"open LOCK: " + syscall.EROFS.Error():          "read-only",
		"open secret: " + syscall.EACCES.Error():       "owner or mode",
		"write format: " + syscall.ENOSPC.Error():      "disk is full",
		"read 000001.sst: " + syscall.EIO.Error():      "keep the data directory",
		"listen :80: bind: " + syscall.EACCES.Error():  "cap_net_bind_service",
		"bind: " + syscall.EADDRINUSE.Error():          "another program",
		"the data directory is damaged":                "otherwise",
	} {
		if got := remedyFor(fmt.Errorf("starting: %s", text), "otherwise"); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q in it", text, got, want)
		}
	}
}

func TestARefusalToStartSaysWhatToDo(t *testing.T) {
	testenv.StartsProcesses(t)
	t.Parallel()
	program := executable(t)
	for _, c := range []struct{ prepare, flags, do string }{
		{"touch data", "", "move it away"},
		{"mkdir data && echo 99 > data/format", "", "run the newer version"},
		{"mkdir data && echo x > data/identity.pem", "", "restore the file"},
		{"true", "--join 127.0.0.1:1", "a joining node needs the cluster secret"},
		{"true", "--secret-file .", "give the setting a file"},
		{"true", "--advertise no..name", "make no..name resolve"}, // which is too malformed to be looked up
		{"true", "--p2p no..name:0", "make no..name resolve"},
		{"true", "--tls-cert missing --tls-key missing", "correct the setting"},
		{"touch empty", "--tls-cert empty --tls-key empty", "a PEM file"},
		{"true", "--smtp smtp://u@localhost --mail-from a@example.org --smtp-password-file missing", "correct the setting"},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		defer cancel()
		cmd := exec.CommandContext(ctx, "sh", "-c", c.prepare+` && exec "$0" node --data data --partition-bits 2 --http 127.0.0.1:0 --p2p 127.0.0.1:0 --gossip 127.0.0.1:0 `+c.flags, program)
		cmd.Dir = t.TempDir()
		out, _ := cmd.CombinedOutput()
		if _, do, _ := strings.Cut(string(out), "\nTo do: "); cmd.ProcessState.ExitCode() != exitFailed || !strings.Contains(do, c.do) {
			t.Errorf("after %q, with %q: %v, want advice with %q:\n%s", c.prepare, c.flags, cmd.ProcessState, c.do, out)
		}
	}
}
