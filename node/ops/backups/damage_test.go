package backups_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/apitypes"
	"grapevine/node/ops/backups"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
	"grapevine/testnet/testenv"
)

// states returns the states of the backups in the directory, and checks that exactly the verified ones can be restored.
func (c *cluster) states(keys archive.Identities) string {
	c.Helper()
	var states []string
	for _, b := range testenv.Must(backups.List(c.ctx, c.storage(), keys)) {
		if _, err := restore(c.dir, b.Name, keys); (err == nil) != (b.State == apitypes.BackupVerified) {
			c.Errorf("%s is listed as %s: %v", b.Name, b.State, err)
		}
		states = append(states, b.State)
	}
	return strings.Join(states, " ")
}

func (c *cluster) expectStates(keys archive.Identities, want string) {
	c.Helper()
	if got := c.states(keys); got != want {
		c.Errorf("the backups are %q, want %q", got, want)
	}
}

func (c *cluster) storage() archive.Storage {
	return testenv.Must(backupstore.Open(archive.Location{Dir: c.dir}))
}

// flip changes the last byte of a file, and moves its time.
func flip(file string, later time.Duration) error {
	content, modified := testenv.Must(os.ReadFile(file)), testenv.Must(os.Stat(file)).ModTime().Add(later)
	content[len(content)-1]++
	return errors.Join(os.WriteFile(file, content, 0o600), os.Chtimes(file, modified, modified))
}

func TestDamageIsReportedAndRepairedWithoutWaitingForTheNextBackup(t *testing.T) {
	t.Parallel()
	recipients, keys := keyPair(t)
	for how, damage := range map[string]func(c *cluster, file string) error{
		"emptied":     func(_ *cluster, file string) error { return os.Truncate(file, 0) },
		"overwritten": func(_ *cluster, file string) error { return flip(file, time.Hour) },
		"found by verify": func(c *cluster, file string) error {
			defer func() {
				_, err := restore(c.dir, at("0001", "a"), keys)
				backups.ReportDamage(c.ctx, c.storage(), at("0001", "a"), err)
			}()
			return flip(file, 0)
		},
	} {
		for pattern, want := range map[string]string{"blocks-ours/*/*": "verified verified", "*.gvb": "damaged verified"} {
			t.Run(how+" "+pattern, func(t *testing.T) {
				inCluster(t, func(c *cluster) {
					var fails atomic.Bool
					c.files.set("a", "b")
					w := c.start("a", func(cfg *backups.Config) {
						cfg.Recipients = recipients
						refusing(errors.New("no space"), func(op, _ string) bool { return op == "write" && fails.Load() })(cfg)
					})
					time.Sleep(90 * time.Second)
					fails.Store(true)
					if err := damage(c, glob(c.dir, pattern)[0]); err != nil {
						c.Fatal(err)
					}
					c.expectStates(keys, "damaged")
					if time.Sleep(time.Minute); !strings.Contains(fmt.Sprint(w.Problems()), "is damaged") {
						c.Errorf("the problems are %v", w.Problems())
					}
					fails.Store(false)
					if time.Sleep(5 * time.Minute); len(w.Problems()) > 0 {
						c.Errorf("the problems are %v", w.Problems())
					}
					c.expectStates(keys, want)
				})
			})
		}
	}
}

func TestTheNextBackupRepairsSilentDamageAndADamagedOneDisplacesNoWholeOne(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.files.set("a", "b")
		c.start("a", nil)
		time.Sleep(90 * time.Second)
		err := flip(c.blocks()[0], 0)
		time.Sleep(time.Hour)
		c.expectStates(noKey, "verified verified")
		if err := errors.Join(err, os.Truncate(glob(c.dir, "*.gvb")[1], 100)); err != nil {
			c.Fatal(err)
		}
		time.Sleep(time.Minute)
		c.expectStates(noKey, "verified damaged verified")
	})
}

func TestACopiedBackupKeepsItsBlocksForAsLongAsItsFileExists(t *testing.T) {
	t.Parallel()
	recipients, keys := keyPair(t)
	for name, later := range map[string]string{at("0001", "a"): "verified verified", "monday.gvb": "verified verified verified"} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(c *cluster) {
				encrypt := func(cfg *backups.Config) { cfg.Recipients = recipients }
				c.files.set("old")
				c.start("a", encrypt)
				time.Sleep(90 * time.Second)
				c.files.set("new")
				if err := errors.Join(os.RemoveAll(filepath.Join(c.dir, "catalog-ours")), os.Rename(glob(c.dir, "*.gvb")[0], filepath.Join(c.dir, name))); err != nil {
					c.Fatal(err)
				}
				time.Sleep(time.Minute)
				c.expectStates(keys, "verified verified")
				time.Sleep(3 * time.Hour)
				c.expectStates(keys, later)
				_ = os.Remove(filepath.Join(c.dir, name))
				if time.Sleep(time.Hour); len(c.blocks()) != 1 || len(glob(c.dir, "*/*.pinned")) > 0 {
					c.Errorf("there remain %q and %q", glob(c.dir, "*/*/*"), glob(c.dir, "*/*.pinned"))
				}
			})
		})
	}
}

func TestALockedClaimOfAFailedBackupDoesNotKeepOldBlocks(t *testing.T) {
	inCluster(t, func(c *cluster) {
		const locked = "catalog-ours/20000101T000000Z-a.started"
		c.create(locked)
		c.files.set("old")
		c.start("a", refusing(fs.ErrPermission, func(op, name string) bool { return op == "remove" && name == locked }))
		time.Sleep(90 * time.Second)
		c.files.set("new")
		time.Sleep(2 * time.Hour)
		c.expect(noKey, 1, "new", "new")
	})
}

func TestBackupsThatKeepVanishingAreReplacedLessAndLessOften(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.start("a", func(cfg *backups.Config) { cfg.Every = 24 * time.Hour })
		removed := 0
		time.Sleep(30 * time.Second)
		for range 240 {
			time.Sleep(time.Minute)
			if files := glob(c.dir, "*.gvb"); len(files) > 0 && os.Remove(files[0]) == nil {
				removed++
			}
		}
		if removed != 5 {
			c.Errorf("%d backups were made in four hours", removed)
		}
	})
}
