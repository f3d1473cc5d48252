package roster_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/ops/roster"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
)

func TestFormerMembersAreRememberedAfterEveryNodeWasRestartedAndReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		// run runs nodes for a while on a new network, and returns whom the last one remembers.
		run := func(ids ...p2p.NodeID) string {
			net := simnet.New(simnet.Options{MinDelay: time.Millisecond})
			defer net.Close()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var running sync.WaitGroup
			var last *roster.Roster
			for _, id := range ids {
				node := net.Join(id, p2p.Addrs{})
				r := roster.Open(roster.Config{
					Transport: node.Transport(), Members: node.Members(), File: filepath.Join(dir, string(id)), Log: slog.New(slog.DiscardHandler),
					Strangers: func() []p2p.Member { return []p2p.Member{{ID: "stranger"}} },
				})
				running.Go(func() { r.Run(ctx) })
				last = r
			}
			running.Wait()
			return fmt.Sprint(slices.Sorted(maps.Keys(last.Gather(t.Context()))))
		}
		run("a", "b", "c", "d", "edge", "stranger")
		run("a", "new")
		if got, want := run("new"), "[a b c d edge new]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
