package http1

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// maxRequest bounds the bytes of a plain request, with its body.
	maxRequest = 4 << 10
	// gatherTime is how long the rest of a request may take. Many clients send the body by itself.
	gatherTime = 50 * time.Millisecond
	// watchAfter is how long a handler runs before it can learn that its client has left.
	watchAfter = 100 * time.Millisecond
)

// conn is a connection. To net/http it first repeats what was read, and not served.
type conn struct {
	*net.TCPConn
	server *Server
	rest   *passage
	ctx    context.Context
	remote string
	stayed int // requests since it was passed to net/http

	in []byte // what was read
	at int    // where the next request begins in it

	waits, last      atomic.Bool // it has no request; it is to take no other
	reading, writing deadline

	request request
	reply   reply
	cancel  context.CancelFunc // of the request
	watcher *time.Timer
	watched chan struct{}
}

func (s *Server) newConn(tcp *net.TCPConn, rest *passage) *conn {
	c := &conn{
		TCPConn: tcp, server: s, rest: rest, remote: tcp.RemoteAddr().String(), in: make([]byte, 0, maxRequest),
		reading: deadline{set: tcp.SetReadDeadline}, writing: deadline{set: tcp.SetWriteDeadline}, watched: make(chan struct{}),
	}
	c.ctx = s.full.ConnContext(rest.base, c)
	c.request.header, c.reply.header, c.reply.conn = http.Header{}, http.Header{}, c
	return c
}

func (c *conn) unread() int { return len(c.in) - c.at }

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	if c.unread() == 0 {
		return c.TCPConn.Read(b)
	}
	n := copy(b, c.in[c.at:])
	c.at += n
	return n, nil
}

// WriteTo hides that of the socket, which would skip what Read repeats.
func (c *conn) WriteTo(w io.Writer) (int64, error) { return io.Copy(w, struct{ io.Reader }{c}) }

func (c *conn) enter(state http.ConnState) {
	if tell := c.server.full.ConnState; tell != nil {
		tell(c, state)
	}
}

// finish ends the connection, after its request if it has one.
func (c *conn) finish() {
	if c.last.Store(true); c.waits.CompareAndSwap(true, false) {
		_ = c.Close()
	}
}

// serve answers r, if it is not nil, and the requests that follow. It returns true before one that is not
// plain, and false if the connection is to be closed.
func (c *conn) serve(r *http.Request) (unusual bool) {
	for patience := c.server.full.ReadHeaderTimeout; ; patience, r = c.server.full.IdleTimeout, nil {
		if r == nil {
			if !c.await(patience) {
				return false
			}
			if r = c.next(); r == nil {
				c.reading.exactly(time.Time{})
				c.writing.exactly(time.Time{})
				return true
			}
		}
		if !c.answer(r) {
			return false
		}
		c.enter(http.StateIdle)
	}
}

// await reports whether a request begins in time.
func (c *conn) await(patience time.Duration) bool {
	for skipped := 0; ; skipped, c.at = skipped+1, c.at+1 {
		if c.unread() == 0 {
			c.reading.about(time.Now(), patience)
			if c.waits.Store(true); c.last.Load() || c.fill() != nil || !c.waits.CompareAndSwap(true, false) {
				return false
			}
		}
		// Like net/http, it skips the empty line that some clients send after a POST.
		if b := c.in[c.at]; b != '\r' && b != '\n' || c.request.Method != http.MethodPost || skipped == 4 {
			c.enter(http.StateActive)
			return true
		}
	}
}

// fill reads once. The body of the last request is invalid then.
func (c *conn) fill() error {
	c.in, c.at = c.in[:copy(c.in, c.in[c.at:])], 0
	return c.readMore()
}

func (c *conn) readMore() error {
	if len(c.in) == cap(c.in) {
		return io.ErrShortBuffer
	}
	n, err := c.TCPConn.Read(c.in[len(c.in):cap(c.in)])
	c.in = c.in[:len(c.in)+n]
	return err
}

// maxPieces bounds how often a request is parsed while it arrives.
const maxPieces = 4

// next returns the request that has begun, or nil if it is for net/http.
func (c *conn) next() *http.Request {
	for piece := 1; ; piece++ {
		size, plain := c.request.parse(c.in[c.at:])
		if plain && size > 0 && c.server.takes(&c.request.Request) {
			c.at, c.request.RemoteAddr = c.at+size, c.remote
			return &c.request.Request
		}
		if !plain || size > 0 || piece == maxPieces {
			return nil
		}
		if c.reading.exactly(time.Now().Add(gatherTime)); c.fill() != nil {
			return nil
		}
	}
}

// answer runs the handler, and reports whether the connection can go on.
func (c *conn) answer(r *http.Request) (more bool) {
	now := time.Now()
	c.reading.about(now, c.server.full.IdleTimeout) // for watch
	c.writing.about(now, c.server.full.WriteTimeout)
	ctx, cancel := context.WithCancel(c.ctx)
	if c.cancel = cancel; c.watcher == nil {
		c.watcher = time.AfterFunc(watchAfter, c.watch)
	} else {
		c.watcher.Reset(watchAfter)
	}
	defer func() {
		if cancel(); !c.watcher.Stop() {
			c.reading.exactly(time.Unix(1, 0))
			<-c.watched
		}
		if p, log := recover(), c.server.full.ErrorLog; p != nil && p != http.ErrAbortHandler && log != nil {
			log.Printf("panic serving %s: %v\n%s", c.remote, p, debug.Stack())
		}
	}()
	c.reply.begin()
	c.request.Request = *r.WithContext(ctx)
	c.server.handler.ServeHTTP(&c.reply, &c.request.Request)
	return c.reply.end()
}

// watch ends the context of a request if its client leaves. It returns when the next request begins.
func (c *conn) watch() {
	if err := c.readMore(); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, io.ErrShortBuffer) {
		c.cancel()
	}
	c.watched <- struct{}{}
}

// deadline is one of a socket. Setting it fails only if the next read or write does too.
type deadline struct {
	at  time.Time
	set func(time.Time) error
}

func (d *deadline) exactly(at time.Time) { d.at, _ = at, d.set(at) }

// about leaves a deadline as it is if it is late by a few percent, since a new one moves a timer.
func (d *deadline) about(now time.Time, in time.Duration) {
	if left := d.at.Sub(now); left < in || left > in+in/32 {
		d.exactly(now.Add(in + in/32))
	}
}
