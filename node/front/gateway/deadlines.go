package gateway

import (
	"io"
	"net"
	"net/http"
	"time"
)

// No client can hold a connection open by stalling. A deadline is set only while the node waits for
// the client: over HTTP/2 it is a timer that would also end a request whose handler is working
// between two reads or writes.
const (
	// bodyTimeout is the timeout for receiving the body of an ordinary request.
	bodyTimeout = 5 * time.Second
	// StallTimeout is how long the client of an upload, a download or a stream may go without
	// sending or reading. While a backup waits, the engine has to retain the state that it reads.
	StallTimeout = 30 * time.Second
	// drainTimeout is the timeout for receiving the rest of an unread body. net/http waits for that
	// before it sends the reply or reads the next request.
	drainTimeout = time.Second
)

// readBefore and writeBefore set a deadline, or none for the zero time. They fail only for
// a ResponseWriter that is not net/http's, as in tests.

func (x *Exchange) readBefore(t time.Time) { _ = http.NewResponseController(x.w).SetReadDeadline(t) }

func (x *Exchange) writeBefore(t time.Time) { _ = http.NewResponseController(x.w).SetWriteDeadline(t) }

// awaitBody sets the deadline for the request's body, if it has one, no matter who reads it.
func (x *Exchange) awaitBody() {
	if x.unread = x.Request.Body != nil && x.Request.Body != http.NoBody; x.unread {
		x.readBefore(x.start.Add(bodyTimeout))
	}
}

// received clears the deadline of a body that was read to its end. Otherwise it would later cancel
// the request's context.
func (x *Exchange) received() {
	x.unread = false
	x.readBefore(time.Time{})
}

// setFinalDeadlines sets the deadlines for what is left to receive and to send after the handler
// has returned.
func (x *Exchange) setFinalDeadlines() {
	if x.unread {
		x.readBefore(time.Now().Add(drainTimeout))
	}
	if x.paced {
		x.writeBefore(time.Now().Add(StallTimeout))
	}
}

// Pace clears the reply's overall deadline, and returns a writer with a deadline for each write.
func (x *Exchange) Pace() io.Writer {
	x.paced = true
	x.writeBefore(time.Time{})
	return pacedWriter{x}
}

type pacedWriter struct{ x *Exchange }

func (w pacedWriter) Write(b []byte) (int, error) {
	w.x.writeBefore(time.Now().Add(StallTimeout))
	defer w.x.writeBefore(time.Time{})
	return w.x.Write(b)
}

// SendFile writes a part of an os.File to a paced reply whose header has been written. Without
// TLS, the kernel copies it to the connection.
func (x *Exchange) SendFile(part *io.LimitedReader) (int64, error) {
	connection, ok := x.w.(io.ReaderFrom)
	if !ok || x.Request.TLS != nil {
		return io.Copy(pacedWriter{x}, part)
	}
	x.writeBefore(time.Now().Add(StallTimeout))
	defer x.writeBefore(time.Time{})
	n, err := connection.ReadFrom(part)
	x.written += n
	return n, err
}

// StreamBuffer is about how many bytes of a stream the kernel buffers for a slow client. By
// default it buffers megabytes: thousands of events, which the client would read minutes
// late before it learned of the gap after them.
const StreamBuffer = 64 << 10

// LimitSendBuffer limits the send buffer of a stream's connection to StreamBuffer. It does not
// change HTTP/2 connections: other requests share them, and each has its own flow-control window.
func (x *Exchange) LimitSendBuffer() {
	c := x.client.Value(connectionKey{})
	if secured, ok := c.(interface{ NetConn() net.Conn }); ok {
		c = secured.NetConn()
	}
	if c, ok := c.(interface{ SetWriteBuffer(bytes int) error }); ok && x.Request.ProtoMajor == 1 {
		_ = c.SetWriteBuffer(StreamBuffer) // the stream works without the limit
	}
}
