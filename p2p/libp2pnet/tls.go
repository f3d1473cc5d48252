package libp2pnet

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"net"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/core/sec"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

// tlsTransport is libp2p's TLS with a certificate that is valid at any time. The library's own transport dates
// it by the system clock, so a node whose clock is wrong could not connect to learn that. The library's
// Identity still verifies the peer.
type tlsTransport struct {
	self     peer.ID
	identity *libp2ptls.Identity
}

func newTLSTransport(key crypto.PrivKey) (t tlsTransport, err error) {
	if t.self, err = peer.IDFromPrivateKey(key); err != nil {
		return t, err
	}
	t.identity, err = libp2ptls.NewIdentity(key, libp2ptls.WithCertTemplate(&x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "grapevine"},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280, 4.1.2.5
	}))
	return t, err
}

// ID implements sec.SecureTransport.
func (tlsTransport) ID() protocol.ID { return libp2ptls.ID }

// SecureInbound implements sec.SecureTransport.
func (t tlsTransport) SecureInbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return t.secure(ctx, c, p, tls.Server)
}

// SecureOutbound implements sec.SecureTransport.
func (t tlsTransport) SecureOutbound(ctx context.Context, c net.Conn, p peer.ID) (sec.SecureConn, error) {
	return t.secure(ctx, c, p, tls.Client)
}

func (t tlsTransport) secure(ctx context.Context, c net.Conn, p peer.ID, side func(net.Conn, *tls.Config) *tls.Conn) (sec.SecureConn, error) {
	config, verified := t.identity.ConfigForPeer(p)
	config.NextProtos = append([]string{yamux.ID}, config.NextProtos...) // saves a round trip
	conn := &tlsConn{Conn: side(c, config), self: t.self}
	err := conn.HandshakeContext(ctx)
	if err == nil {
		err = conn.identify(verified)
	}
	if err != nil {
		_ = c.Close() // keep the first error
		return nil, err
	}
	return conn, nil
}

// tlsConn implements sec.SecureConn.
type tlsConn struct {
	*tls.Conn
	self, remote peer.ID
	key          crypto.PubKey
}

// identify takes the key that the handshake has verified.
func (c *tlsConn) identify(verified <-chan crypto.PubKey) (err error) {
	select {
	case c.key = <-verified:
	default:
	}
	if c.key == nil {
		return errors.New("the peer has shown no key")
	}
	c.remote, err = peer.IDFromPublicKey(c.key)
	return err
}

func (c *tlsConn) LocalPeer() peer.ID             { return c.self }
func (c *tlsConn) RemotePeer() peer.ID            { return c.remote }
func (c *tlsConn) RemotePublicKey() crypto.PubKey { return c.key }

func (c *tlsConn) ConnState() network.ConnectionState {
	if c.ConnectionState().NegotiatedProtocol != yamux.ID {
		return network.ConnectionState{}
	}
	return network.ConnectionState{StreamMultiplexer: yamux.ID, UsedEarlyMuxerNegotiation: true}
}
