package node_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/testnet/realnode"
)

// given returns the configuration of a node that was given a secret.
func given(t *testing.T, dir, gossip string, join ...string) config.Config {
	t.Helper()
	cfg := config.Default(dir)
	cfg.SecretFile, cfg.Gossip, cfg.Join = filepath.Join(t.TempDir(), "secret"), gossip, join
	// Each test has its own secret, or its nodes could join another test's cluster through a reused port.
	test, _, _ := strings.Cut(t.Name(), "/")
	if err := os.WriteFile(cfg.SecretFile, fmt.Appendf(nil, "%x", sha256.Sum256([]byte(test))), 0o600); err != nil {
		t.Fatal(err)
	}
	return cfg
}

// within waits until check returns no error.
func within(t *testing.T, what string, check func() error) {
	t.Helper()
	var err error
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if err = check(); err == nil {
			return
		}
	}
	t.Fatalf("never came about: %s: %v", what, err)
}

func TestNodeThatLeftDoesNotRejoinAutomatically(t *testing.T) {
	t.Parallel()
	first := realnode.Start(t, given(t, t.TempDir(), "127.0.0.1:0"))
	cfg := given(t, t.TempDir(), "127.0.0.1:0", first.Gossip)
	served := make(chan config.Ready, 1)
	cfg.OnReady = func(r config.Ready) { served <- r }
	m, err := node.New(t.Context(), cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- m.Run(t.Context()) }()
	secret, err := cfg.LoadSecret()
	if err != nil {
		t.Fatal(err)
	}
	c := client.New("http://"+(<-served).HTTP, client.WithToken(secret.OperatorToken()))
	defer c.Close()
	within(t, "it leaves", func() error {
		_, err := c.Leave(t.Context())
		return err
	})
	if err := <-ended; err != nil || !m.Left() {
		t.Fatalf("left: %v, %v", m.Left(), err)
	}
	if _, err := node.New(t.Context(), cfg, slog.New(slog.DiscardHandler)); !errors.Is(err, node.ErrLeft) || !strings.Contains(err.Error(), cfg.Data) {
		t.Errorf("started again: %v", err)
	}
}
