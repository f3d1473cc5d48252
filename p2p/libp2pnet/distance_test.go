package libp2pnet

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
)

// delayProxy forwards one TCP connection to an address with the given round trip, and returns its own address.
func delayProxy(t *testing.T, to string, roundTrip time.Duration) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	t.Cleanup(all.Wait)
	context.AfterFunc(t.Context(), func() { _ = l.Close() })
	all.Go(func() {
		in, err := l.Accept()
		if err != nil {
			return
		}
		context.AfterFunc(t.Context(), func() { _ = in.Close() })
		time.Sleep(roundTrip) // TCP's handshake
		out, err := net.Dial("tcp", to)
		if err != nil {
			return
		}
		context.AfterFunc(t.Context(), func() { _ = out.Close() })
		all.Go(func() { copyLate(in, out, roundTrip/2) })
		copyLate(out, in, roundTrip/2)
	})
	return l.Addr().String()
}

// copyLate copies until from fails, and delays every byte.
func copyLate(to io.Writer, from io.Reader, delay time.Duration) {
	type chunk struct {
		due  time.Time
		data []byte
	}
	chunks := make(chan chunk, 256)
	var writer sync.WaitGroup
	defer writer.Wait()
	defer close(chunks)
	writer.Go(func() {
		for c := range chunks {
			time.Sleep(time.Until(c.due))
			_, _ = to.Write(c.data)
		}
	})
	for {
		b := make([]byte, 4096)
		n, err := from.Read(b)
		if err != nil {
			return
		}
		chunks <- chunk{time.Now().Add(delay), b[:n]}
	}
}

func TestTheFirstCallToAFarPeerSucceeds(t *testing.T) {
	t.Parallel()
	c := newCluster()
	near, far := c.host(t, nil), c.host(t, nil)
	far.Handle("ping", func(context.Context, p2p.NodeID, []byte) ([]byte, error) { return nil, nil })
	proxy := delayProxy(t, far.Addr(), 400*time.Millisecond)
	c.mu.Lock()
	c.addrs[far.Self()] = proxy
	c.mu.Unlock()
	if _, err := near.Call(t.Context(), far.Self(), "ping", nil); err != nil {
		t.Fatal(err)
	}
}
