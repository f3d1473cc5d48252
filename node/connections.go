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
	idleEnough = 5 * time.Second
	// acceptRetryDelay is the delay before checking again whether a connection can be accepted.
	roomAgain = 50 * time.Millisecond
)

// limitingListener accepts no connections while file descriptors are scarce. To free some, it
// closes idle connections, and then has busy ones closed after their next reply. New clients wait
// in the meantime.
type sparingListener struct {
	net.Listener
	log     *slog.Logger
	room    func() bool  // see Deps.CanAccept
	crowded *atomic.Bool // replies should close their connections
	closed  atomic.Bool
	warned  time.Time

	mu   sync.Mutex
	idle map[net.Conn]time.Time // when each became idle
}

// track is the server's ConnState callback.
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
	for l.room != nil && !l.closed.Load() && !l.room() {
		if time.Since(l.warned) > time.Minute {
			l.warned = time.Now()
			l.log.Warn("running out of file descriptors; closing connections", "do", "raise the open file limit (ulimit -Hn)")
		}
		if l.closeIdle(); !l.room() {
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
		_ = c.Close() // its goroutine notices, and track then removes it from idle
	}
}
