package libp2pnet

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
)

// The certificate is made today, and shown in a bubble, whose clock is in the year 2000.
func TestPeersConnectWhateverTheirClocksSayAndVerifyEachOther(t *testing.T) {
	var ends [2]tlsTransport
	for i := range ends {
		key, _, err := crypto.GenerateEd25519Key(nil)
		if err == nil {
			ends[i], err = newTLSTransport(key)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	client, server := ends[0], ends[1]
	for _, expected := range ends {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			out, in := net.Pipe()
			go func() { _, _ = server.SecureInbound(ctx, in, "") }()
			conn, err := client.SecureOutbound(ctx, out, expected.self)
			if (err == nil) != (expected == server) || err == nil && (conn.RemotePeer() != server.self || !conn.ConnState().UsedEarlyMuxerNegotiation) {
				t.Errorf("expecting %s of %s: %v", expected.self, server.self, err)
			}
		})
	}
}
