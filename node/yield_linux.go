package node

import "golang.org/x/sys/unix"

// yield lets threads that wait for this core run, of any process.
func yield() { _, _, _ = unix.Syscall(unix.SYS_SCHED_YIELD, 0, 0, 0) } // it cannot fail
