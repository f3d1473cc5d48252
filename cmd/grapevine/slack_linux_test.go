package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAllThreadsOfANodeHaveItsSlackAndItKeepsItsName(t *testing.T) {
	t.Parallel()
	own, _ := os.ReadFile("/proc/self/timerslack_ns")
	if _, err := os.ReadFile(fmt.Sprintf("/proc/%d/timerslack_ns", os.Getppid())); err != nil || string(own) != fmt.Sprintln(usualSlack) {
		t.Skip("needs the right to read the slack of other processes, and the usual one")
	}
	link := filepath.Join(t.TempDir(), "vine")
	if err := os.Symlink(build(t), link); err != nil {
		t.Fatal(err)
	}
	process := fmt.Sprint("/proc/", startNode(t, link).cmd.Process.Pid)
	threads, err := os.ReadDir(process + "/task")
	if name, _ := os.ReadFile(process + "/comm"); err != nil || string(name) != "vine\n" {
		t.Fatalf("the process is called %q, %v", name, err)
	}
	for _, thread := range threads {
		slack, err := os.ReadFile("/proc/" + thread.Name() + "/timerslack_ns")
		if !os.IsNotExist(err) && strings.TrimSpace(string(slack)) != fmt.Sprint(nodeSlack) {
			t.Errorf("thread %s has a slack of %q, %v", thread.Name(), slack, err)
		}
	}
}
