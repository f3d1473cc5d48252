package swim

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"golang.org/x/crypto/chacha20poly1305"

	"grapevine/p2p"
)

// All memberlist traffic is sealed (encrypted and authenticated) here, not by memberlist itself,
// with XChaCha20-Poly1305 under a key derived from the cluster secret. Messages from strangers
// therefore never reach memberlist; they are counted, and limited before they are read.
//
// A packet is one sealed message. A stream carries one message in each direction: a head, which is
// the sealed length, and the message, sealed with the head as associated data. The receiver
// therefore allocates memory only for peers that hold the secret. A reply is sealed with the head
// of its request as associated data, so an old reply cannot be replayed.
const (
	nonceSize = chacha20poly1305.NonceSizeX
	sealSize  = nonceSize + chacha20poly1305.Overhead
	headSize  = 4 + sealSize
	// maxStreamMessage is the maximum size of a state exchange. It is enough for several thousand
	// members.
	maxStreamMessage = 4 << 20
)

var (
	errSealBroken = errors.New("swim: not encrypted with the cluster secret")
	errOneMessage = errors.New("swim: a stream carries one message each way")
)

// sealer encrypts and authenticates messages between members. It seals with its first key, and opens with any.
type sealer []cipher.AEAD

func newSealer(secrets ...[32]byte) sealer {
	s := make(sealer, len(secrets))
	for i, secret := range secrets {
		s[i], _ = chacha20poly1305.NewX(derive(secret, "encryption", chacha20poly1305.KeySize)) // the size is right
	}
	return s
}

// seal returns the nonce and the ciphertext. open must be given the same associated data.
func (s sealer) seal(plain, associated []byte) []byte {
	sealed := make([]byte, nonceSize, len(plain)+sealSize)
	rand.Read(sealed) // never fails
	return s[0].Seal(sealed, sealed, plain, associated)
}

func (s sealer) open(sealed, associated []byte) ([]byte, error) {
	if len(sealed) < sealSize {
		return nil, errSealBroken
	}
	for _, key := range s {
		if plain, err := key.Open(nil, sealed[:nonceSize], sealed[nonceSize:], associated); err == nil {
			return plain, nil
		}
	}
	return nil, errSealBroken
}

// sealStream returns the encoding of a message on a stream, and its head.
func (s sealer) sealStream(message, associated []byte) (whole, head []byte) {
	head = s.seal(binary.BigEndian.AppendUint32(nil, uint32(len(message))), associated)
	return append(bytes.Clone(head), s.seal(message, head)...), head
}

// openStream reads a message from a stream, and returns it with its head. It also returns a head that does not open.
func (s sealer) openStream(r io.Reader, associated []byte) (message, head []byte, err error) {
	head = make([]byte, headSize)
	if _, err := io.ReadFull(r, head); err != nil {
		return nil, nil, err
	}
	length, err := s.open(head, associated)
	if err != nil || len(length) != 4 {
		return nil, head, errSealBroken
	}
	size := binary.BigEndian.Uint32(length)
	if size == 0 || size > maxStreamMessage {
		return nil, nil, fmt.Errorf("%w: of %d bytes", errBadMessage, size)
	}
	body := make([]byte, int(size)+sealSize)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, nil, err
	}
	message, err = s.open(body, head)
	return message, head, err
}

// Associated data (AD) of packets and of the heads of streams.
func requestAD() []byte          { return []byte("request") }
func replyAD(head []byte) []byte { return append([]byte("reply"), head...) }
func packetAD() []byte           { return []byte("packet") }

// sealedConn is a stream on which memberlist sends one message and receives one.
type sealedConn struct {
	net.Conn
	transport *transport
	dialled   bool
	request   []byte        // the head of the request, once sent or received
	received  *bytes.Reader // the received message, once it has arrived
	sent      time.Time     // when sending began; zero before

	// Only for dialled streams:
	peer      p2p.NodeID // "" if only its address is known
	allowance time.Duration
	release   func() bool // cancels closeAtStop
}

// SetDeadline implements net.Conn.
func (c *sealedConn) SetDeadline(at time.Time) error {
	if !at.IsZero() {
		at = at.Add(c.allowance)
	}
	return c.Conn.SetDeadline(at)
}

// Close implements net.Conn.
func (c *sealedConn) Close() error {
	if c.dialled {
		c.release()
	}
	return c.Conn.Close()
}

// Read implements net.Conn.
func (c *sealedConn) Read(p []byte) (int, error) {
	if c.received == nil {
		message, _, err := c.transport.receive(c.Conn, replyAD(c.request))
		if err != nil {
			return 0, err
		}
		if err := checkStream(message); err != nil {
			c.transport.metrics.refused.WithLabelValues(refusedMalformed).Inc()
			return 0, err
		}
		c.transport.recordRoundTrip(c.peer, time.Since(c.sent))
		c.received = bytes.NewReader(message)
	}
	return c.received.Read(p)
}

// Write implements net.Conn. Each call must pass a whole message.
func (c *sealedConn) Write(message []byte) (int, error) {
	if !c.sent.IsZero() {
		return 0, errOneMessage
	}
	c.sent = time.Now()
	associated := requestAD()
	if !c.dialled {
		associated = replyAD(c.request)
	}
	head, err := c.transport.send(c.Conn, message, associated)
	if err != nil {
		return 0, err
	}
	if c.dialled {
		c.request = head
	}
	return len(message), nil
}

// send seals a message and writes it to a stream.
func (t *transport) send(w io.Writer, message, associated []byte) (head []byte, err error) {
	whole, head := t.sealer().sealStream(message, associated)
	n, err := w.Write(whole)
	t.metrics.sent.WithLabelValues(overStreams).Add(float64(n))
	return head, err
}

// receive reads a message from a stream and decrypts it.
func (t *transport) receive(r io.Reader, associated []byte) (message, head []byte, err error) {
	message, head, err = t.sealer().openStream(r, associated)
	if err == nil {
		t.metrics.received.WithLabelValues(overStreams).Add(float64(headSize + len(message) + sealSize))
	}
	return message, head, err
}
