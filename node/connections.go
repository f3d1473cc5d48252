package node

import (
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// minIdleTime is how long a connection must have been idle before it is closed to admit
	// another.
	minIdleTime = 5 * time.Second
	// acceptRetryDelay is the delay before checking again whether a connection can be accepted.
	acceptRetryDelay = 50 * time.Millisecond
)

// connectionLimit is the state that the limiting listeners of a server share.
type connectionLimit struct {
	log       *slog.Logger
	canAccept func() bool  // see Deps.CanAccept
	crowded   *atomic.Bool // replies should close their connections

	mu     sync.Mutex
	idle   map[net.Conn]time.Time // since when each connection has been idle
	warned time.Time
}

// limitingListener accepts no connections while file descriptors are scarce. To free some, it
// closes idle connections, and then has busy ones closed after their next reply. New clients wait
// in the meantime.
type limitingListener struct {
	net.Listener
	*connectionLimit
	closed atomic.Bool
}

// track is the server's ConnState callback.
func (l *connectionLimit) track(c net.Conn, state http.ConnState) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if state == http.StateIdle {
		l.idle[c] = time.Now()
	} else {
		delete(l.idle, c)
	}
}

// Accept implements net.Listener.
func (l *limitingListener) Accept() (net.Conn, error) {
	for l.canAccept != nil && !l.closed.Load() && !l.canAccept() {
		l.warn()
		if l.closeIdle(); !l.canAccept() {
			l.crowded.Store(true)
			time.Sleep(acceptRetryDelay)
			l.crowded.Store(false)
		}
	}
	return l.Listener.Accept()
}

// Close implements net.Listener.
func (l *limitingListener) Close() error {
	l.closed.Store(true)
	return l.Listener.Close()
}

// warn logs the shortage, at most once a minute.
func (l *connectionLimit) warn() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.warned) > time.Minute {
		l.warned = time.Now()
		l.log.Warn("running out of file descriptors; closing connections", "do", "raise the open file limit (ulimit -Hn)")
	}
}

func (l *connectionLimit) closeIdle() {
	var silent []net.Conn
	l.mu.Lock()
	before := time.Now().Add(-minIdleTime)
	for c, since := range l.idle {
		if since.Before(before) {
			silent = append(silent, c)
		}
	}
	l.mu.Unlock()
	for _, c := range silent {
		_ = c.Close() // its goroutine notices, and track then removes it from idle
	}
}
