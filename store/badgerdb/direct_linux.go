package badgerdb

import (
	"os"

	"golang.org/x/sys/unix"
)

// setDirect sets whether writes to a file bypass the page cache, and reports whether that had an
// effect. Writes remain synchronous.
func setDirect(f *os.File, direct bool) bool {
	flags := 0
	if direct {
		flags = unix.O_DIRECT
	}
	_, err := unix.FcntlInt(f.Fd(), unix.F_SETFL, flags)
	return err == nil
}

// allocate reserves the space of a file without writing it.
func allocate(f *os.File, size int64) error { return unix.Fallocate(int(f.Fd()), 0, 0, size) }
