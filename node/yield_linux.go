package node

import "golang.org/x/sys/unix"

// yield gives up the CPU to waiting threads of any process.
func yield() { _, _, _ = unix.Syscall(unix.SYS_SCHED_YIELD, 0, 0, 0) } // it cannot fail
