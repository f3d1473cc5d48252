package backups_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/ops/backups"
	"grapevine/store/archive"
)

func (c *cluster) blocks() []string { return glob(c.dir, "blocks-ours/*/*") }

// expect checks the number of blocks, and the files in each backup that counts.
func (c *cluster) expect(identities archive.Identities, blocks int, want ...string) {
	c.Helper()
	var got []string
	for _, name := range counting(c.dir, "ours") {
		contents, err := restore(c.dir, name, identities)
		if err != nil {
			c.Errorf("%s: %v", name, err)
		}
		got = append(got, strings.Join(contents, " "))
	}
	if !slices.Equal(got, want) || len(c.blocks()) != blocks {
		c.Errorf("the backups hold %q in %d blocks, want %q in %d", got, len(c.blocks()), want, blocks)
	}
}

var noKey archive.Identities

// refusing makes a worker's storage fail with err for the operations that refuse selects.
func refusing(err error, refuse func(op, name string) bool) func(*backups.Config) {
	return func(cfg *backups.Config) {
		cfg.Storage = intercepted{cfg.Storage, func(_ context.Context, op, name string, do func() error) error {
			if refuse(op, name) {
				return err
			}
			return do()
		}}
	}
}

func TestEachBlockIsStoredOnceAndRemovedWithItsLastBackup(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a", "b", "a")
		c.start("a", nil)
		time.Sleep(30 * time.Minute)
		c.files.set("b", "c")
		time.Sleep(time.Hour)
		c.expect(noKey, 3, "a b", "b c")
		time.Sleep(time.Hour)
		c.expect(noKey, 2, "b c", "b c")
		if c.files.read != 3 {
			c.Errorf("%d blocks were read from the cluster", c.files.read)
		}
	})
}

func TestALostBlockDoesNotPreventABackup(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a")
		clear(c.files.blocks)
		c.start("a", nil)
		time.Sleep(30 * time.Minute)
		f, err := os.Open(c.dir + "/" + counting(c.dir, "ours")[0])
		if err != nil {
			c.Fatal(err)
		}
		defer f.Close()
		if s, err := archive.Verify(f); err != nil || s.Lacking != 1 {
			c.Errorf("got %+v, %v", s, err)
		}
	})
}

func TestEncryptedBackupsAreVerifiedAndPrunedWithPublicKeysAlone(t *testing.T) {
	inCluster(t, func(c *cluster) {
		recipients, key := keyPair(c.T)
		c.files.set("private-1", "private-2")
		c.start("a", func(cfg *backups.Config) { cfg.Recipients = recipients })
		time.Sleep(30 * time.Minute)
		c.files.set("private-2")
		time.Sleep(2 * time.Hour)
		c.expect(key, 1, "private-2", "private-2")
		for _, file := range append(c.blocks(), glob(c.dir, "*.gvb")...) {
			if b, err := os.ReadFile(file); err != nil || !bytes.HasPrefix(b, []byte("age-encryption.org/")) {
				c.Errorf("%s is not encrypted: %v", file, err)
			}
		}
	})
}

func TestNewRecipientsNeedNoBlockOfEarlierOnes(t *testing.T) {
	inCluster(t, func(c *cluster) {
		recipients, key := keyPair(c.T)
		var changed atomic.Bool
		c.files.set("a")
		c.start("a", func(cfg *backups.Config) { cfg.Able = func() bool { return !changed.Load() } })
		c.start("b", func(cfg *backups.Config) { cfg.Recipients = recipients })
		time.Sleep(30 * time.Minute)
		plain := c.blocks()
		changed.Store(true)
		time.Sleep(time.Hour)
		c.expect(key, 2, "a", "a")
		time.Sleep(time.Hour)
		c.expect(key, 1, "a", "a")
		if slices.Equal(c.blocks(), plain) {
			c.Error("the unencrypted block is still used")
		}
	})
}

func TestABackupThatCannotBeReadBackIsKeptButDoesNotCount(t *testing.T) {
	inCluster(t, func(c *cluster) {
		var denied atomic.Bool
		denied.Store(true)
		unreadable := refusing(io.ErrUnexpectedEOF, func(op, _ string) bool { return op == "open" && denied.Load() })
		c.files.set("a")
		first := c.start("a", unreadable)
		c.after(10*time.Minute, at("0001", "a"))
		later := c.start("b", unreadable) // like a restarted node, it knows only the storage
		c.after(10*time.Minute, at("0001", "a"), at("0011", "b"))
		for _, w := range []*backups.Worker{first, later} {
			if problems := w.Problems(); len(problems) != 1 || !strings.Contains(problems[0].What, "no backup yet") {
				c.Errorf("reports %+v", problems)
			}
		}
		denied.Store(false)
		c.after(30*time.Minute, at("0011", "b")) // it is read at last, and replaces the older one
		c.expect(noKey, 1, "a")
		if problems := append(first.Problems(), later.Problems()...); len(problems) > 0 {
			c.Errorf("after it was read, they report %+v", problems)
		}
	})
}

func TestAFailedBackupLeavesItsBlocksToTheNextAttempt(t *testing.T) {
	inCluster(t, func(c *cluster) {
		var attempts atomic.Int32
		c.files.set("a", "b")
		c.start("a", refusing(errors.New("no space"), func(op, name string) bool {
			return op == "write" && strings.HasSuffix(name, ".gvb") && attempts.Add(1) <= 3
		}))
		time.Sleep(30 * time.Minute)
		c.expect(noKey, 2, "a b")
		if left := glob(c.dir, "catalog-ours/*"); c.files.read != 2 || len(left) != 3 {
			c.Errorf("%d blocks were read from the cluster, and the catalog has %q", c.files.read, left)
		}
	})
}

func TestMissingAndDamagedBlocksAreStoredAgain(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a", "b")
		c.start("a", nil)
		time.Sleep(30 * time.Minute)
		stored := c.blocks()
		if err := errors.Join(os.Remove(stored[0]), os.WriteFile(stored[1], []byte("x"), 0o600)); err != nil {
			c.Fatal(err)
		}
		time.Sleep(34 * time.Hour)
		c.expect(noKey, 2, "a b", "a b")
	})
}

func TestALockedBackupKeepsItsBlocksAndFailsNoBackup(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a")
		w := c.start("a", refusing(fs.ErrPermission, func(op, name string) bool { return op == "remove" && name == at("0001", "a") }))
		time.Sleep(30 * time.Minute)
		for _, content := range []string{"b", "c", "d"} {
			c.files.set(content)
			time.Sleep(time.Hour)
		}
		c.expect(noKey, 3, "a", "c", "d")
		if problems := w.Problems(); len(problems) > 0 {
			c.Errorf("reports %+v", problems)
		}
	})
}

func TestNoBlockIsRemovedWhileAReceiptIsDamaged(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a")
		c.start("a", nil)
		time.Sleep(30 * time.Minute)
		synctest.Wait() // for the check that is due at the same instant
		c.create("catalog-ours/20000101T000100Z-a.verified")
		c.files.set("b")
		time.Sleep(time.Hour)
		c.expect(noKey, 2, "a", "b")
	})
}

func TestBackupsOfEarlierReleasesAreKeptUntilEnoughAreNewer(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.create("grapevine-ours-19990101T000000Z-b.gvb", at("0000", "b"))
		c.start("a", nil)
		c.after(30*time.Minute, at("0000", "b"), at("0001", "a"))
		c.after(time.Hour, at("0001", "a"), at("0101", "a"))
	})
}

// An operator, or an earlier release, removes only the file.
func TestTheBlocksOfABackupGoAfterItsFile(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a")
		c.start("a", nil)
		time.Sleep(30 * time.Minute)
		synctest.Wait() // the worker looks at this very moment
		os.Remove(c.dir + "/" + at("0001", "a"))
		c.files.set("b")
		time.Sleep(time.Hour)
		c.expect(noKey, 1, "b")
	})
}

func TestANodeThatAlwaysFailsHalfwayDoesNotKeepBlocksForEver(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("0")
		c.start("a", refusing(errors.New("no space"), func(op, name string) bool { return op == "write" && strings.HasSuffix(name, ".gvb") }))
		c.start("b", func(cfg *backups.Config) {
			cfg.Storage = intercepted{cfg.Storage, func(_ context.Context, _, _ string, do func() error) error {
				time.Sleep(time.Second) // so that the other node is first
				return do()
			}}
		})
		time.Sleep(30 * time.Minute)
		for _, content := range []string{"1", "2", "3"} {
			c.files.set(content)
			time.Sleep(time.Hour)
		}
		c.expect(noKey, 2, "2", "3")
	})
}

func TestAFileThatAUserEncryptedComesBackUnchanged(t *testing.T) {
	inCluster(t, func(c *cluster) {
		recipients, key := keyPair(c.T)
		upload, err := recipients.Seal([]byte("a diary"))
		if err != nil {
			c.Fatal(err)
		}
		c.files.set(string(upload))
		c.start("a", nil)
		time.Sleep(30 * time.Minute)
		c.expect(noKey, 1, string(upload))
		c.expect(key, 1, string(upload))
	})
}
