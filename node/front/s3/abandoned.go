package s3

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sys/unix"

	"grapevine/store"
)

// A request can wait for any time, in a socket or a stopped process, while its client gives up and writes something
// else. So each write first checks that the client is still connected. The HTTP server does not notice that.

// writing returns the context of a request that writes. It has no timeout, since content may take long.
func (g *Gateway) writing(request context.Context) context.Context {
	c := request.(*fasthttp.RequestCtx).Conn().(*pacedConn)
	return store.WithLease(store.WithRequest(g.ctx, &store.Request{}), c.lease)
}

// beginWrite is begin for a request that writes.
func (g *Gateway) beginWrite(request context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeout(g.writing(request), requestTime)
}

// lease is the store.Lease of the connection's request.
func (c *pacedConn) lease(_ context.Context, d time.Duration) (time.Time, error) {
	until := time.Now().Add(d) // before the check, since the process may be stopped after it
	if hasHungUp(c.socket) {
		return time.Time{}, store.ErrAbandoned
	}
	return until, nil
}

// hasHungUp reports whether the peer has closed a connection, even if some of what it has sent is unread.
func hasHungUp(c net.Conn) bool {
	if encrypted, ok := c.(*tls.Conn); ok {
		c = encrypted.NetConn()
	}
	socket, ok := c.(syscall.Conn)
	if !ok {
		return false
	}
	var events int16
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { events = poll(fd) })
	}
	return err != nil || events&(hungUp|unix.POLLERR) != 0
}

// poll returns the state of a socket, without waiting.
func poll(fd uintptr) int16 {
	fds := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN | hungUp}}
	for {
		if _, err := unix.Poll(fds, 0); !errors.Is(err, unix.EINTR) {
			return fds[0].Revents
		}
	}
}
