package main

import (
	"os"
	"os/exec"
	"runtime"

	"golang.org/x/sys/unix"
)

// By how many nanoseconds Linux may delay a thread's timers: by default, and in a node.
const usualSlack, nodeSlack = 50_000, 3_000_000

// slackenTimers sets nodeSlack, unless the operator has set another. Go's scheduler sleeps for a few
// microseconds again and again, and on a node with few requests it is a quarter of all work to wake
// it on time. A thread can set only its own slack, and those that it starts inherit it. The
// scheduler's are already there, so the process begins its program again.
func slackenTimers() {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	slack := func() int {
		ns, _ := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0) // -1 if it fails
		return ns
	}
	if self, ok := calledAs(); ok && slack() == usualSlack && unix.Prctl(unix.PR_SET_TIMERSLACK, nodeSlack, 0, 0, 0) == nil && slack() == nodeSlack {
		_ = unix.Exec(self, os.Args, os.Environ()) // if it fails, the node only wakes more often
	}
}

// calledAs returns the path by which this program was started, from which the process has its name.
func calledAs() (path string, ok bool) {
	path, _ = exec.LookPath(os.Args[0]) // empty if it fails
	called, err := os.Stat(path)
	running, err2 := os.Stat("/proc/self/exe")
	return path, err == nil && err2 == nil && os.SameFile(called, running)
}
