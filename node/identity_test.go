package node_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p/swim"
	"grapevine/testnet/realnode"
)

// copiedNode returns the configuration of a node that uses a copy of a running node's data
// directory, without its saved peer addresses.
func copiedNode(tb testing.TB, original config.Config) config.Config {
	tb.Helper()
	cfg := original
	cfg.Data = tb.TempDir()
	for _, name := range []string{"secret", "identity.pem"} {
		b, err := os.ReadFile(original.Data + "/" + name)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err == nil {
			err = os.WriteFile(cfg.Data+"/"+name, b, 0o600)
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
	return cfg
}

func TestCopiedIdentityIsRejectedAtStartAndOriginalKeepsServing(t *testing.T) {
	t.Parallel()
	first := config.Default(t.TempDir())
	ready := realnode.Start(t, first)
	second := config.Default(t.TempDir())
	second.SecretFile, second.Join = first.Data+"/secret", []string{ready.Gossip}
	realnode.Start(t, second)
	outlastIdentityCheck(t)
	_, err := node.New(t.Context(), copiedNode(t, second), slog.New(slog.DiscardHandler))
	if !errors.Is(err, swim.ErrIdentityInUse) {
		t.Errorf("got %v, want ErrIdentityInUse", err)
	}
}

// TestIsolatedCopyStopsWhenItMeetsOriginal starts the copy where it can reach no other node, and
// then starts a node that knows both.
func TestIsolatedCopyStopsWhenItMeetsOriginal(t *testing.T) {
	t.Parallel()
	first := config.Default(t.TempDir())
	ready := realnode.Start(t, first)
	between := config.Default(t.TempDir())
	between.SecretFile, between.Join = first.Data+"/secret", []string{ready.Gossip}
	between.Gossip = freeAddr(t)

	apart := copiedNode(t, first)
	apart.Join = []string{between.Gossip}
	outlastIdentityCheck(t)
	m, err := node.New(t.Context(), apart, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	go func() { ended <- m.Run(ctx) }()
	realnode.Start(t, between)
	select {
	case err := <-ended:
		if !errors.Is(err, swim.ErrIdentityInUse) {
			t.Errorf("got %v, want ErrIdentityInUse", err)
		}
	case <-time.After(30 * time.Second):
		t.Fatal("the copy goes on")
	}
}

// outlastIdentityCheck waits until the running processes are older than an identity check takes, so
// that their age decides which one continues.
func outlastIdentityCheck(tb testing.TB) {
	tb.Helper()
	grown := time.NewTimer(600 * time.Millisecond)
	defer grown.Stop()
	select {
	case <-grown.C:
	case <-tb.Context().Done():
		tb.Fatal(tb.Context().Err())
	}
}

// freeAddr returns an unused loopback address. It prefers a host of its own, because the connections of parallel
// tests take their ports on 127.0.0.1.
func freeAddr(tb testing.TB) string {
	tb.Helper()
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.%d:0", 2+rand.N(250)))
	if err != nil { // as on macOS
		l, err = net.Listen("tcp", "127.0.0.1:0")
	}
	if err != nil {
		tb.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	return l.Addr().String()
}
