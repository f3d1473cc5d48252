package libp2pnet

import (
	"bytes"
	"crypto/rand"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/sec"
	libp2ptls "github.com/libp2p/go-libp2p/p2p/security/tls"
)

type countedWrites struct {
	net.Conn
	writes atomic.Int32
}

func (c *countedWrites) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

func newTLS(t *testing.T) (crypto.PrivKey, sec.SecureTransport) {
	t.Helper()
	key, _, err := crypto.GenerateEd25519Key(nil)
	if err != nil {
		t.Fatal(err)
	}
	tls, err := libp2ptls.New(libp2ptls.ID, key, nil)
	if err != nil {
		t.Fatal(err)
	}
	return key, tls
}

func TestAllRecordsOfAWriteAreSentAtOnce(t *testing.T) {
	near, far := net.Pipe()
	defer near.Close()
	defer far.Close()
	_, client := newTLS(t)
	_, server := newTLS(t)
	accepted := make(chan sec.SecureConn, 1)
	go func() {
		c, _ := server.SecureInbound(within(t), far, "")
		accepted <- c
	}()
	socket := &countedWrites{Conn: near}
	sender, err := joinRecords(client).SecureOutbound(within(t), socket, "")
	receiver := <-accepted
	if err != nil || receiver == nil {
		t.Fatal(err)
	}
	// The first write is not counted: TLS starts with small records.
	for i, size := range []int{256 << 10, 1, maxRecord, maxRecord + 1, 2 * maxRecord, 64 << 10} {
		sent, received := make([]byte, size), make([]byte, size)
		rand.Read(sent)
		socket.writes.Store(0)
		written := make(chan int)
		go func() {
			n, _ := sender.Write(sent)
			written <- n
		}()
		_, err := io.ReadFull(receiver, received)
		if n := <-written; err != nil || n != size || !bytes.Equal(sent, received) || i > 0 && socket.writes.Load() != 1 {
			t.Errorf("%d of %d bytes in %d writes: %v", n, size, socket.writes.Load(), err)
		}
	}
}
