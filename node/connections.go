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
	// idleEnough is how long a client must have been silent to lose its connection to another.
	idleEnough = 5 * time.Second
	// roomAgain is the pause before looking for room again.
	roomAgain = 50 * time.Millisecond
)

// sparingListener accepts no connection while there is no room for it. To make some it
// closes idle connections, and then has busy ones closed after their next reply. New clients wait
// meanwhile.
type sparingListener struct {
	net.Listener
	log     *slog.Logger
	room    func() bool  // see Deps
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
		_ = c.Close() // its goroutine notices, and has it forgotten
	}
}
