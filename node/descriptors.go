//go:build !wasip1

package node

import (
	"errors"

	"golang.org/x/sys/unix"
)

// spareDescriptors is how many file descriptors the API leaves to storage, peers and operators,
// unless that is more than an eighth of all.
const spareDescriptors = 1024

// descriptorsLeft reports whether the next file descriptor is not a spare one. The system hands out
// the lowest that is free.
func descriptorsLeft() bool {
	next, err := unix.FcntlInt(uintptr(unix.Stderr), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return !errors.Is(err, unix.EMFILE)
	}
	defer unix.Close(next)
	var limit unix.Rlimit
	return unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil || uint64(next) < limit.Cur-min(spareDescriptors, limit.Cur/8)
}
