package main

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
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
