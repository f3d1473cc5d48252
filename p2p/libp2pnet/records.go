package libp2pnet

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/sec"
)

// maxRecord is the maximum payload of a TLS record, in bytes.
const maxRecord = 16 << 10

// joinedRecords is a TLS transport that sends all records of a write with one system call.
// crypto/tls makes one for each record, and each may wake the peer.
type joinedRecords struct {
	sec.SecureTransport
	buffers *sync.Pool // of empty *bytes.Buffer; yamux writes at most 64 KiB at once
}

func joinRecords(tls sec.SecureTransport) joinedRecords {
	return joinedRecords{tls, &sync.Pool{New: func() any { return new(bytes.Buffer) }}}
}

// SecureInbound implements sec.SecureTransport.
func (t joinedRecords) SecureInbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	socket := &holdingConn{Conn: c, buffers: t.buffers}
	return socket.beneath(t.SecureTransport.SecureInbound(ctx, socket, p))
}

// SecureOutbound implements sec.SecureTransport.
func (t joinedRecords) SecureOutbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	socket := &holdingConn{Conn: c, buffers: t.buffers}
	return socket.beneath(t.SecureTransport.SecureOutbound(ctx, socket, p))
}

// joinedConn is a TLS connection over a holdingConn. It has one writer at a time.
type joinedConn struct {
	sec.SecureConn
	socket *holdingConn
}

// Write holds back all records but the last. The system call thus happens within a write of
// crypto/tls, whose Close can interrupt it.
func (c joinedConn) Write(b []byte) (held int, err error) {
	if len(b) > maxRecord {
		c.socket.hold.Store(true)
		held, err = c.SecureConn.Write(b[:(len(b)-1)/maxRecord*maxRecord])
		c.socket.hold.Store(false)
		if err != nil {
			return 0, err
		}
	}
	n, err := c.SecureConn.Write(b[held:])
	return held + n, err
}

// holdingConn is the connection beneath TLS, which serializes its writes.
type holdingConn struct {
	net.Conn
	buffers *sync.Pool
	hold    atomic.Bool   // writes are kept until one without it
	held    *bytes.Buffer // nil if there are none
}

func (c *holdingConn) beneath(secured sec.SecureConn, err error) (sec.SecureConn, error) {
	if err != nil {
		return nil, err
	}
	return joinedConn{secured, c}, nil
}

func (c *holdingConn) Write(b []byte) (int, error) {
	hold := c.hold.Load()
	if c.held == nil {
		if !hold {
			return c.Conn.Write(b)
		}
		c.held = c.buffers.Get().(*bytes.Buffer)
	}
	c.held.Write(b)
	if !hold {
		if _, err := c.held.WriteTo(c.Conn); err != nil {
			return 0, err
		}
		c.buffers.Put(c.held)
		c.held = nil
	}
	return len(b), nil
}
