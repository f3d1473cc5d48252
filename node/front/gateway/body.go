package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// bufferBody reads the whole body, if the policy says so.
func (x *Exchange) bufferBody() error {
	r, limit := x.Request, x.policy.MaxBody
	if !x.unread || limit <= 0 {
		return nil
	}
	if !x.gateway.bodies.TryAcquire(1) {
		return tooBusy()
	}
	defer x.gateway.bodies.Release(1)
	if r.ContentLength > limit {
		return x.TooLarge(limit)
	}
	body, err := io.ReadAll(http.MaxBytesReader(x.w, r.Body, limit))
	if err != nil {
		return x.bodyError(err)
	}
	x.received()
	x.body, r.Body = body, io.NopCloser(bytes.NewReader(body))
	return nil
}

// Body returns the body that was read because of Policy.MaxBody. Request.Body has it too.
func (x *Exchange) Body() []byte { return x.body }

// Upload passes a body of up to limit bytes to read. Neither the body nor the reply has an overall
// deadline, but the client must not stall. If the body could not be received, Upload returns that
// error, whatever read returned.
func (x *Exchange) Upload(limit int64, read func(body io.Reader) error) error {
	if x.Request.ContentLength > limit {
		return x.TooLarge(limit)
	}
	x.Pace()
	body := &pacedReader{x: x, from: http.MaxBytesReader(x.w, x.Request.Body, limit)}
	err := read(body)
	if body.failed != nil {
		return x.bodyError(body.failed)
	}
	if err != nil && x.unread {
		x.closeAfterReply()
	}
	return err
}

// pacedReader reads a body with a deadline for each read, and records the error of a failed one.
type pacedReader struct {
	x      *Exchange
	from   io.Reader
	failed error
}

func (r *pacedReader) Read(b []byte) (int, error) {
	r.x.readBefore(time.Now().Add(StallTimeout))
	n, err := r.from.Read(b)
	if err == io.EOF {
		r.x.received()
		return n, err
	}
	r.x.readBefore(time.Time{})
	if err != nil {
		r.failed = err
	}
	return n, err
}

// closeAfterReply closes the connection after a body that was not read to its end, since the start
// of the next request could not be found.
func (x *Exchange) closeAfterReply() { x.Header().Set("Connection", "close") }

// TooLarge returns the error for a body of more than limit bytes, which is left unread.
func (x *Exchange) TooLarge(limit int64) error {
	x.closeAfterReply()
	return NewError(TooLarge, "", fmt.Sprintf("the request body must be at most %d bytes", limit))
}

// bodyError returns the error for a body that could not be read.
func (x *Exchange) bodyError(err error) error {
	if large, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return x.TooLarge(large.Limit)
	}
	x.closeAfterReply()
	if slow, ok := errors.AsType[net.Error](err); ok && slow.Timeout() {
		return NewError(BodyTimeout, "", "timed out reading the request body; send the request again")
	}
	return NewError(BadRequest, "", "the request body is truncated")
}
