//go:build !wasip1

package node

import (
	"errors"

	"golang.org/x/sys/unix"
)

// spareDescriptors is the number of file descriptors reserved for storage, peers and operators. At
// most an eighth of the limit is reserved.
const spareDescriptors = 1024

// descriptorsLeft reports whether the next file descriptor is below the reserved range. The system
// always allocates the lowest free one.
func descriptorsLeft() bool {
	next, err := unix.FcntlInt(uintptr(unix.Stderr), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return !errors.Is(err, unix.EMFILE)
	}
	defer unix.Close(next)
	var limit unix.Rlimit
	return unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil || uint64(next) < limit.Cur-min(spareDescriptors, limit.Cur/8)
}
