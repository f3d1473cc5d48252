package httpapi

import (
	"net"
	"net/http"
	"sync"
)

// serverBuffer is the size of net/http's buffer. It sends that much of a longer reply, and then
// the rest: two system calls, and two packets to wake the client.
const serverBuffer = 4096

// Joining returns a listener whose connections send a long reply of the API at once.
func Joining(l *net.TCPListener) net.Listener { return joiningListener{l} }

type joiningListener struct{ *net.TCPListener }

func (l joiningListener) Accept() (net.Conn, error) {
	c, err := l.AcceptTCP()
	if err != nil {
		return nil, err
	}
	return &joiningConn{TCPConn: c}, nil
}

// joiningConn is written to by one goroutine at a time, as a connection of HTTP/1 without TLS is.
type joiningConn struct {
	*net.TCPConn
	joins bool
	held  *[serverBuffer]byte
}

var heldBuffers = sync.Pool{New: func() any { return new([serverBuffer]byte) }}

func (c *joiningConn) Write(b []byte) (int, error) {
	switch {
	case c.held != nil:
		n, err := (&net.Buffers{c.held[:], b}).WriteTo(c.TCPConn)
		heldBuffers.Put(c.held)
		c.held = nil
		return max(0, int(n)-serverBuffer), err
	case c.joins && len(b) == serverBuffer:
		c.held = heldBuffers.Get().(*[serverBuffer]byte)
		return copy(c.held[:], b), nil
	}
	return c.TCPConn.Write(b)
}

// writeJoined writes to the reply of a request. It holds nothing back when it returns.
func writeJoined(w http.ResponseWriter, r *http.Request, b []byte) (int, error) {
	if len(b) <= 2*serverBuffer || r.ProtoMajor != 1 {
		return w.Write(b)
	}
	c, ok := r.Context().Value(connectionKey{}).(*joiningConn)
	if !ok {
		return w.Write(b)
	}
	c.joins = true
	n, err := w.Write(b)
	if c.joins = false; c.held != nil && err == nil {
		_, err = c.Write(nil)
	}
	return n, err
}
