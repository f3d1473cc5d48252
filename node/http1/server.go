// Package http1 serves the plainest requests of HTTP/1.1 with less work than net/http, and
// leaves all others to it. Both call the same handler, and a connection goes back and forth between
// them. See DESIGN.md.
package http1

import (
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// Server is an http.Server with a shorter way for some requests.
type Server struct {
	full    *http.Server
	handler http.Handler
	takes   func(*http.Request) bool

	mu      sync.Mutex
	conns   map[*conn]struct{} // that net/http does not have
	ended   bool
	serving sync.WaitGroup
}

// New takes over a server that has not begun to serve. Its timeouts, which must be set, its hooks
// and its log apply to all requests.
//
// Takes reports whether the handler of a request can do without http.Flusher, http.Hijacker,
// io.ReaderFrom, trailers and 1xx, and uses neither headers nor body after it has returned.
func New(full *http.Server, takes func(*http.Request) bool) *Server {
	s := &Server{full: full, handler: full.Handler, takes: takes, conns: map[*conn]struct{}{}}
	inner := full.ConnContext
	full.Handler = http.HandlerFunc(s.takeBack)
	full.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		if c, ok := c.(*conn); ok {
			ctx = context.WithValue(ctx, connKey{}, c)
		}
		if inner != nil {
			ctx = inner(ctx, c)
		}
		return ctx
	}
	return s
}

type connKey struct{}

// Serve is that of http.Server. Connections other than those of plain TCP are left to net/http.
// BaseContext is given a listener with the address of l.
func (s *Server) Serve(l net.Listener) error {
	rest := &passage{Listener: l, base: context.Background(), passed: make(chan accepted), closed: make(chan struct{})}
	if s.full.BaseContext != nil {
		rest.base = s.full.BaseContext(l)
	}
	ended := make(chan error, 2)
	if !s.spawn(func() { ended <- s.full.Serve(rest) }) || !s.spawn(func() { ended <- s.accept(rest) }) {
		_ = l.Close()
		return http.ErrServerClosed
	}
	return <-ended
}

func (s *Server) spawn(fn func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.ended {
		s.serving.Go(fn)
	}
	return !s.ended
}

// accept returns when the listener has failed for good. Its connections go on, and so must the passage.
func (s *Server) accept(rest *passage) error {
	for {
		c, err := rest.Listener.Accept()
		var passing interface{ Temporary() bool }
		switch tcp, plain := c.(*net.TCPConn); {
		case err == nil && plain:
			s.adopt(s.newConn(tcp, rest), nil)
		case err == nil, errors.As(err, &passing) && passing.Temporary(): // net/http logs it, and pauses
			rest.pass(c, err)
		case rest.isClosed():
			return http.ErrServerClosed
		default:
			return err
		}
	}
}

// adopt serves a connection, beginning with a request that net/http has read, if there is one.
func (s *Server) adopt(c *conn, first *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		_ = c.Close()
		return
	}
	s.conns[c] = struct{}{}
	s.serving.Go(func() {
		unusual := c.serve(first)
		s.mu.Lock()
		delete(s.conns, c)
		s.mu.Unlock()
		if unusual {
			c.rest.pass(c, nil)
		} else {
			_ = c.Close()
			c.enter(http.StateClosed)
		}
	})
}

// leastStay is how many requests net/http serves of a connection that it is given, which pay for the move.
const leastStay = 8

// takeBack is the handler of net/http, which loses a connection again at a plain request without a
// body. Otherwise one picture would decide for all later requests of a proxy.
func (s *Server) takeBack(w http.ResponseWriter, r *http.Request) {
	c, ours := r.Context().Value(connKey{}).(*conn)
	if ours {
		c.stayed++
	}
	if !ours || c.stayed <= leastStay || r.Body != http.NoBody || c.rest.isClosed() || !isPlain(r) || !s.takes(r) {
		s.handler.ServeHTTP(w, r)
		return
	}
	_, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		_ = c.Close() // it cannot be read any more
		return
	}
	ahead, _ := buffered.Peek(buffered.Reader.Buffered())
	c.in, c.at, c.stayed = slices.Replace(c.in, 0, c.at, ahead...), 0, 0
	s.adopt(c, r)
}

// Shutdown is that of http.Server.
func (s *Server) Shutdown(ctx context.Context) error {
	s.each((*conn).finish)
	if err := s.full.Shutdown(ctx); err != nil {
		return err
	}
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for s.each((*conn).finish) > 0 {
		select {
		case <-poll.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	err := s.Close()
	s.serving.Wait()
	return err
}

// Close is that of http.Server. Like that, it does not wait for handlers, whose contexts end.
func (s *Server) Close() error {
	s.mu.Lock()
	s.ended = true
	s.mu.Unlock()
	s.each(func(c *conn) { _ = c.Close() })
	return s.full.Close()
}

func (s *Server) each(do func(*conn)) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for c := range s.conns {
		do(c)
	}
	return len(s.conns)
}

// passage is the listener from which net/http takes its connections.
type passage struct {
	net.Listener
	base   context.Context
	passed chan accepted
	closed chan struct{}
}

type accepted struct {
	conn net.Conn
	err  error
}

func (p *passage) pass(c net.Conn, err error) {
	select {
	case p.passed <- accepted{c, err}:
	case <-p.closed:
		if err == nil {
			_ = c.Close()
		}
	}
}

// Accept implements net.Listener.
func (p *passage) Accept() (net.Conn, error) {
	select {
	case a := <-p.passed:
		return a.conn, a.err
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. net/http calls it once.
func (p *passage) Close() error {
	close(p.closed)
	if err := p.Listener.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

func (p *passage) isClosed() bool {
	select {
	case <-p.closed:
		return true
	default:
		return false
	}
}
