package node

import (
	"errors"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// spareDescriptors is how many file descriptors the API leaves to storage, peers and operators,
	// unless that is more than an eighth of all.
	spareDescriptors = 1024
	// idleEnough is how long a client must have been silent to lose its connection to another.
	idleEnough = 5 * time.Second
	// roomAgain is the pause before looking for room again.
	roomAgain = 50 * time.Millisecond
)

// sparingListener accepts no connection that would take one of the spare descriptors. To make room it
// closes idle connections, and then has busy ones closed after their next reply. New clients wait
// meanwhile.
type sparingListener struct {
	net.Listener
	log     *slog.Logger
	crowded *atomic.Bool // replies should close their connections
	closed  atomic.Bool
	warned  time.Time

	mu   sync.Mutex
	idle map[net.Conn]time.Time // since when
}

// track is the ConnState of the server.
func (l *sparingListener) track(c net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if state == http.StateIdle {
		l.idle[c] = time.Now()
	} else {
		delete(l.idle, c)
	}
}

// Accept implements net.Listener.
func (l *sparingListener) Accept() (net.Conn, error) {
	for !l.closed.Load() && !descriptorsLeft() {
		if time.Since(l.warned) > time.Minute {
			l.warned = time.Now()
			l.log.Warn("few file descriptors are left: connections are closed to make room", "do", "raise the limit of open files (ulimit -Hn)")
		}
		if l.closeIdle(); !descriptorsLeft() {
			l.crowded.Store(true)
			time.Sleep(roomAgain)
			l.crowded.Store(false)
		}
	}
	return l.Listener.Accept()
}

// Close implements net.Listener.
func (l *sparingListener) Close() error {
	l.closed.Store(true)
	return l.Listener.Close()
}

func (l *sparingListener) closeIdle() {
	var silent []net.Conn
	l.mu.Lock()
	before := time.Now().Add(-idleEnough)
	for c, since := range l.idle {
		if since.Before(before) {
			silent = append(silent, c)
		}
	}
	l.mu.Unlock()
	for _, c := range silent {
		_ = c.Close() // its goroutine notices, and has it forgotten
	}
}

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
