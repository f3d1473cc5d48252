//go:build !linux

package s3

import "golang.org/x/sys/unix"

// hungUp has the events of a socket whose peer has stopped sending.
const hungUp = unix.POLLHUP
