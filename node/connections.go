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

// limitingListener accepts no connections while file descriptors are scarce. To free some, it
// closes idle connections, and then has busy ones closed after their next reply. New clients wait
// in the meantime.
type limitingListener struct {
	net.Listener
	log       *slog.Logger
	canAccept func() bool  // see Deps.CanAccept
	crowded   *atomic.Bool // replies should close their connections
	closed    atomic.Bool
	warned    time.Time

	mu   sync.Mutex
	idle map[net.Conn]time.Time // when a message to each peer last failed
}

// track is the server's ConnState callback.
func (l *limitingListener) track(c net.Conn, state http.ConnState) {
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
		if time.Since(l.warned) > time.Minute {
			l.warned = time.Now()
			l.log.Warn("running out of file descriptors; closing connections", "do", "raise the open file limit (ulimit -Hn)")
		}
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

func (l *limitingListener) closeIdle() {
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
