package s3

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/gofiber/fiber/v3"
	"github.com/versity/versitygw/s3err"
	"golang.org/x/net/netutil"
)

// stallTime is how long a client may go without sending or reading while the server waits for it.
const stallTime = time.Minute

// paced closes connections whose clients stall. The HTTP server has timeouts only for whole
// requests, which may be gigabytes long.
type paced struct {
	net.Listener
	sockets *lastAccepted
}

// pace returns a paced listener with a maximum number of open connections. Only one goroutine may accept them.
func pace(l net.Listener, maxConnections int) net.Listener {
	sockets := &lastAccepted{Listener: l}
	return paced{netutil.LimitListener(sockets, maxConnections), sockets}
}

// Accept implements net.Listener.
func (l paced) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &pacedConn{Conn: c, socket: l.sockets.conn}, nil
}

// lastAccepted keeps the latest connection, which netutil.LimitListener hides.
type lastAccepted struct {
	net.Listener
	conn net.Conn
}

// Accept implements net.Listener.
func (l *lastAccepted) Accept() (_ net.Conn, err error) {
	l.conn, err = l.Listener.Accept()
	return l.conn, err
}

type pacedConn struct {
	net.Conn
	socket net.Conn     // as it was accepted
	until  atomic.Int64 // the earlier read deadline that the server has set, in nanoseconds; 0 for none
	busy   atomic.Bool  // a request body is being read
}

// rejectTruncatedBodies makes it an error if a connection ends within a body. The HTTP server would
// treat that as the end of the body, and half an upload would become an object.
func rejectTruncatedBodies(ctx fiber.Ctx) error {
	c := ctx.RequestCtx().Conn().(*pacedConn)
	c.busy.Store(true)
	defer c.busy.Store(false)
	return ctx.Next()
}

// SetReadDeadline implements net.Conn.
func (c *pacedConn) SetReadDeadline(t time.Time) error {
	if t.IsZero() {
		c.until.Store(0)
	} else {
		c.until.Store(t.UnixNano())
	}
	return c.Conn.SetReadDeadline(t)
}

// Read implements net.Conn.
func (c *pacedConn) Read(b []byte) (int, error) {
	if c.until.Load() == 0 {
		if err := c.Conn.SetReadDeadline(time.Now().Add(stallTime)); err != nil {
			return 0, err
		}
	}
	n, err := c.Conn.Read(b)
	if err != nil && c.busy.Load() {
		err = s3err.GetAPIError(s3err.ErrIncompleteBody)
	}
	return n, err
}

// Write implements net.Conn.
func (c *pacedConn) Write(b []byte) (int, error) {
	if err := c.Conn.SetWriteDeadline(time.Now().Add(stallTime)); err != nil {
		return 0, err
	}
	return c.Conn.Write(b)
}
