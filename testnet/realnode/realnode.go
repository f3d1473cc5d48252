// Package realnode runs nodes inside a test's process, on real disks and the loopback address. They
// stop when the test ends. Prefer simcluster, which is faster, unless the test needs sockets or files.
package realnode

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/config"
)

// Cluster is a cluster of nodes that share a secret.
type Cluster struct {
	Secret string // a file
	Nodes  []config.Ready
}

// StartCluster starts n nodes with a ring of 2^bits partitions. If secret is empty, a new one is
// generated.
func StartCluster(tb testing.TB, n, bits int, secret string) Cluster {
	tb.Helper()
	c := Cluster{Secret: secret}
	for range n {
		cfg := config.Default(tb.TempDir())
		cfg.PartitionBits, cfg.SecretFile = bits, c.Secret
		if len(c.Nodes) > 0 {
			cfg.Join = []string{c.Nodes[0].Gossip}
		}
		c.Nodes = append(c.Nodes, Start(tb, cfg))
		if c.Secret == "" {
			c.Secret = filepath.Join(cfg.Data, "secret")
		}
	}
	return c
}

// StartMany starts a cluster of n nodes with the default settings.
func StartMany(tb testing.TB, n int) []config.Ready {
	tb.Helper()
	return StartCluster(tb, n, config.Default("").PartitionBits, "").Nodes
}

// Start starts one node and waits until it serves.
func Start(tb testing.TB, cfg config.Config, options ...node.Option) config.Ready {
	tb.Helper()
	ready, _ := start(tb, cfg, slog.New(slog.DiscardHandler), options...)
	return ready
}

// StartWithLog is like Start, for a test that reads the node's log.
func StartWithLog(tb testing.TB, cfg config.Config, log *slog.Logger) config.Ready {
	tb.Helper()
	ready, _ := start(tb, cfg, log)
	return ready
}

// StartStoppable is like Start, for a node that may be stopped before the test ends.
func StartStoppable(tb testing.TB, cfg config.Config) (ready config.Ready, stop func()) {
	tb.Helper()
	return start(tb, cfg, slog.New(slog.DiscardHandler))
}

func start(tb testing.TB, cfg config.Config, log *slog.Logger, more ...node.Option) (ready config.Ready, stop func()) {
	tb.Helper()
	served := make(chan config.Ready, 1)
	cfg.OnReady = func(r config.Ready) { served <- r }
	m, err := node.New(tb.Context(), cfg, log, more...)
	if err != nil {
		tb.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			tb.Errorf("node: %v", err)
		}
	})
	tb.Cleanup(stop)
	select {
	case ready = <-served:
	case err := <-ended:
		ended <- err
		tb.Fatalf("the node ended: %v", err)
	case <-time.After(30 * time.Second):
		tb.Fatal("the node does not serve")
	}
	return ready, stop
}
