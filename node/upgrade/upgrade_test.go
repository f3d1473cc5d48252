package upgrade_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/testnet/simcluster"
)

const previous, current = schema.PreviousVersion, schema.Version

// build is how a node is started.
type build int

const (
	upgraded build = iota
	holding
	old // it supports only the previous version
)

type oldTransport struct{ p2p.Transport }

func (t oldTransport) Handle(protocol string, h p2p.Handler) {
	if strings.HasPrefix(protocol, "upgrade/") {
		h = func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
			return fmt.Appendf(nil, `{"version":%d,"target":%[1]d}`, previous), nil
		}
	}
	t.Transport.Handle(protocol, h)
}

type cluster struct {
	*simcluster.Cluster
	builds   [6]build
	saved    [6]atomic.Int64
	diskFull [6]atomic.Bool
}

// run starts five nodes of one build.
func run(t *testing.T, b build, test func(*cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{Cluster: simcluster.New(t, simcluster.Sharded, simcluster.LAN), builds: [6]build{b, b, b, b, b}}
		c.Defaults = func(i int, cfg *config.Config, deps *node.Deps) {
			c.saved[i].CompareAndSwap(0, previous)
			cfg.HoldUpgrade, deps.Version = c.builds[i] == holding, int(c.saved[i].Load())
			deps.SaveVersion = func(version int) error {
				if c.diskFull[i].Load() {
					return errors.New("the disk is full")
				}
				c.saved[i].Store(int64(version))
				return nil
			}
			if c.builds[i] == old {
				deps.Transport = oldTransport{deps.Transport}
			}
		}
		c.Run(func() { test(c) })
	})
}

// RoundTrip sends a request to the node that its host names.
func (c *cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	return c.Nodes[r.URL.Host[len("node-")]-'a'].RoundTrip(r)
}

func (c *cluster) restart(b build, nodes ...int) {
	for _, i := range nodes {
		if c.Nodes[i].Up {
			c.Crash(i)
		}
		c.builds[i] = b
		c.Start(i)
		c.Settle()
	}
}

func (c *cluster) status(i int) client.Upgrade {
	return *must(c.As("operator", i).Health(c.T.Context())).Upgrade
}

func (c *cluster) wantVersion(want int) {
	c.T.Helper()
	for i, n := range c.Nodes {
		if saved := int(c.saved[i].Load()); saved != want || n.Up && c.status(i).Version != want {
			c.T.Fatalf("node %d has saved version %d, and should have and use %d", i, saved, want)
		}
	}
}

func (c *cluster) wantRefusal(at int, naming string) {
	c.T.Helper()
	if _, err := c.As("operator", at).FinalizeUpgrade(c.T.Context()); client.StatusOf(err) != http.StatusConflict || !strings.Contains(err.Error(), naming) {
		c.T.Errorf("got %v, want a conflict that names %s", err, naming)
	}
	c.wantVersion(previous)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestAnUpgradeIsFinalizedWhenAllNodesAreUpgradedAndRunning(t *testing.T) {
	t.Parallel()
	run(t, old, func(c *cluster) {
		c.restart(upgraded, 0, 1, 2, 3)
		if s := c.status(0); !slices.Equal(s.WaitingFor, []string{"node-e"}) {
			t.Errorf("the status is %+v", s)
		}
		c.wantRefusal(0, "node-e")
		c.Crash(1) // it may be going back
		c.restart(upgraded, 4)
		c.wantRefusal(4, "node-b")
		c.restart(upgraded, 1)
		c.wantVersion(current)
	})
}

func TestOneNodeHoldsTheUpgradeThroughJoinsAndSplits(t *testing.T) {
	t.Parallel()
	run(t, holding, func(c *cluster) {
		c.restart(upgraded, 0, 1, 2, 3)
		c.Add()
		c.Converge()
		c.Net.Partition([]p2p.NodeID{"node-a", "node-b", "node-c", "node-d", "node-f"}, []p2p.NodeID{"node-e"})
		c.Settle()
		c.wantRefusal(5, "node-e")
		c.wantRefusal(4, "node-f")
		c.Net.Heal()
		c.Settle()
		c.wantVersion(previous)
		must(c.Operator().FinalizeUpgrade(c.T.Context()))
		c.wantVersion(current)
	})
}

func TestANodeUsesAVersionOnlyOnceItIsSavedAndLearnsOneThatItMissed(t *testing.T) {
	t.Parallel()
	run(t, holding, func(c *cluster) {
		c.diskFull[2].Store(true)
		if s := must(c.Operator().FinalizeUpgrade(c.T.Context())); !s.Finalized || !slices.Equal(s.WaitingFor, []string{"node-c"}) || c.status(2).Finalized {
			t.Errorf("got %+v, and the node with the full disk says %+v", s, c.status(2))
		}
		c.Crash(0)
		c.diskFull[2].Store(false)
		c.Settle()
		c.wantVersion(current)
	})
}

// makeBookmarksNew declares a feature, since a build need not have any. A test that calls it must not be parallel.
func makeBookmarksNew(t *testing.T) {
	kind := schema.KindOf(schema.FamilyBookmarked)
	kind.Feature = schema.Feature{Version: current}
	t.Cleanup(func() { kind.Feature = schema.Feature{} })
}

func TestNewFeaturesWaitUntilTheUpgradeIsFinalized(t *testing.T) {
	makeBookmarksNew(t)
	run(t, holding, func(c *cluster) {
		ctx := c.T.Context()
		c.Join("ann")
		post := c.PostText("ann", 0, "hello")
		c.Refused(http.StatusServiceUnavailable, "finalized")(c.As("ann", 0).Bookmark(ctx, post))
		must(c.Operator().FinalizeUpgrade(ctx))
		c.Succeeds(c.As("ann", 0).Bookmark(ctx, post))
	})
}

func TestABackupThatUsesNewFeaturesIsRestoredOnlyAfterFinalizing(t *testing.T) {
	makeBookmarksNew(t)
	file := must(os.Create(filepath.Join(t.TempDir(), "backup")))
	defer file.Close()
	run(t, upgraded, func(c *cluster) {
		c.Join("ann")
		c.Succeeds(c.As("ann", 0).Bookmark(c.T.Context(), c.PostText("ann", 0, "hello")))
		operator := c.Operator().With(client.WithHTTPClient(&http.Client{Transport: c})).At("http://node-a:7400")
		must(operator.BackUp(c.T.Context(), file, client.BackupOptions{}, nil))
	})
	run(t, holding, func(c *cluster) {
		for _, want := range []int{http.StatusConflict, 0} {
			must(file.Seek(0, 0))
			if _, err := c.Operator().RestoreAll(c.T.Context(), file, true, nil); client.StatusOf(err) != want || want == 0 && err != nil {
				t.Errorf("got %v, want status %d", err, want)
			}
			must(c.Operator().FinalizeUpgrade(c.T.Context()))
		}
	})
}

func TestScheduledBackupsAreEncryptedWhileAnUpgradeIsHeld(t *testing.T) {
	run(t, holding, func(c *cluster) {
		ctx := c.T.Context()
		target := client.ClusterSettingsPatch{Values: map[string]string{"backup-to": c.T.TempDir()}}
		must(c.Operator().ChangeClusterSettings(ctx, target))
		time.Sleep(3 * time.Minute)
		made := must(c.Operator().Backups(ctx)).Items
		c.Equal("1 true", len(made), made[0].Encrypted)
	})
}

// startWithoutIndexes starts a node that must build its indexes, and cannot until its disk has room again.
func (c *cluster) startWithoutIndexes(i int) {
	c.Configure = func(*config.Config, *node.Deps) {
		var b store.Batch
		b.Delete([]byte("mderived"))
		c.Succeeds(c.Nodes[i].DB.Commit(c.T.Context(), &b))
		c.Nodes[i].DB.Fill(true)
	}
	c.Start(i)
	c.Configure = nil
}

func TestAnUpgradeWaitsForTheIndexesOfEveryNode(t *testing.T) {
	t.Parallel()
	run(t, holding, func(c *cluster) {
		c.SignUpOwnedBy(2, "ada")
		c.Converge()
		c.Crash(2)
		c.startWithoutIndexes(2)
		c.Settle()
		c.wantRefusal(1, "building indexes: node-c")
		c.Equal("[node-c]", c.status(1).Indexing)
		c.Nodes[2].DB.Fill(false)
		c.Eventually("the upgrade is finalized", func() error { return simcluster.ErrorOf(c.Operator().FinalizeUpgrade(c.T.Context())) })
	})
}

// Node 0 owns nothing, so it has its indexes long before the nodes that it reads from.
func TestStoredIndexesAreReadOnceTheOwnersHaveBuiltThem(t *testing.T) {
	t.Parallel()
	run(t, holding, func(c *cluster) {
		owners := []int{1, 2, 3, 4}
		wantStored := func(when string, want bool) {
			c.Settle()
			if got := c.Nodes[0].Store().UsesIndexes(); got != want {
				c.T.Errorf("%s, stored indexes are read: %t", when, got)
			}
		}
		c.Join("ann")
		post := c.PostText("ann", 0, "hello")
		c.Succeeds(c.As("ann", 0).Like(c.T.Context(), post))
		c.Settle()
		for i := range c.Nodes {
			c.Crash(i)
		}
		c.Start(0)
		wantStored("before the owners have started", false)

		for _, i := range owners {
			c.startWithoutIndexes(i)
		}
		wantStored("while the owners build", false)
		c.Counts(0, nil, post, social.PostCounts{Likes: 1})

		for _, i := range owners {
			c.Nodes[i].DB.Fill(false)
		}
		isEnabled := schema.StoredIndexes.Version <= previous
		wantStored("after the builds", isEnabled)
		c.Counts(0, nil, post, social.PostCounts{Likes: 1})

		c.Crash(1)
		c.restart(holding, 0)
		wantStored("after a restart while an owner is down", isEnabled)
		c.wantVersion(previous)
	})
}
