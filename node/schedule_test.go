package node_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node/client"
	"grapevine/p2p"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// backupEvery is the interval between the backups of a simulated cluster, which keeps three.
const backupEvery = 10 * time.Minute

// backupDir is a directory for the backups of simulated nodes.
type backupDir struct {
	t   *testing.T
	dir string
}

func newBackupDir(t *testing.T) backupDir { return backupDir{t, t.TempDir()} }

// of returns the directory as a node's backup storage.
func (v backupDir) of(int) archive.Storage {
	d, err := backupstore.Open(archive.Location{Dir: v.dir})
	if err != nil {
		v.t.Fatal(err)
	}
	return d
}

// backups returns the nodes that took the backups in the directory, newest last. Each backup must
// be complete.
func (v backupDir) backups() (by []string) {
	v.t.Helper()
	files, err := filepath.Glob(filepath.Join(v.dir, "grapevine-*.gvb"))
	if err != nil {
		v.t.Fatal(err)
	}
	for _, file := range files { // sorted by name, and therefore by time
		f, err := os.Open(file)
		if err != nil {
			v.t.Fatal(err)
		}
		if s, err := archive.Verify(f); err != nil || !s.Whole() {
			v.t.Errorf("%s holds %+v: %v", file, s, err)
		}
		_ = f.Close() // it was only read
		parts := strings.SplitN(strings.TrimSuffix(filepath.Base(file), ".gvb"), "-", 4)
		by = append(by, parts[3])
	}
	return by
}

func (v backupDir) expect(when string, want ...string) {
	v.t.Helper()
	if got := v.backups(); !slices.Equal(got, want) {
		v.t.Errorf("%s: backups by %q, want %q", when, got, want)
	}
}

func TestOneNodeBacksUpTheClusterEachTime(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	theirs := filepath.Join(v.dir, "grapevine-monday.gvb.txt")
	if err := os.WriteFile(theirs, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	simulateBackedUp(t, 4, lan, v.of, func(s *simulation) {
		s.SignUp(0, "ada")
		time.Sleep(time.Minute)
		v.expect("at once", "node-a")
		time.Sleep(backupEvery)
		v.expect("after an interval", "node-a", "node-a")
		time.Sleep(3 * backupEvery)
		v.expect("after five", "node-a", "node-a", "node-a")
		if _, err := os.Stat(theirs); err != nil {
			t.Error("a file of somebody else is gone: ", err)
		}
	})
}

func TestFutureDatedBackupsDoNotOutlastLaterOnes(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	simulateBackedUp(t, 1, lan, v.of, func(_ *simulation) {
		time.Sleep(time.Minute)
		made, err := filepath.Glob(filepath.Join(v.dir, "grapevine-*.gvb"))
		if err != nil || len(made) != 1 {
			t.Fatalf("backups %v, %v", made, err)
		}
		parts := strings.SplitN(filepath.Base(made[0]), "-", 4)
		for day := range 3 {
			parts[2] = fmt.Sprintf("2100010%dT000000Z", day+1)
			if err := os.Link(made[0], filepath.Join(v.dir, strings.Join(parts, "-"))); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(3 * backupEvery)
		v.expect("after three more", "node-a", "node-a", "node-a")
		if ahead, _ := filepath.Glob(filepath.Join(v.dir, "*-2100*")); len(ahead) > 0 {
			t.Errorf("later ones were removed instead of %v", ahead)
		}
	})
}

func TestAnotherNodeBacksUpWhileTheFirstIsDown(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	simulateBackedUp(t, 3, lan, v.of, func(s *simulation) {
		time.Sleep(time.Minute)
		s.Crash(0)
		time.Sleep(backupEvery)
		v.expect("without the first", "node-a", "node-b")
		s.Start(0)
		s.Converge()
		time.Sleep(backupEvery)
		v.expect("with it again", "node-a", "node-b", "node-a")
	})
}

// slowStorage takes time to write. Otherwise one node could finish a backup at the same instant at
// which another checks whether one is due.
type slowStorage struct{ archive.Storage }

func (d slowStorage) Write(ctx context.Context, name string, write func(io.Writer) error) error {
	time.Sleep(2 * time.Second)
	return d.Storage.Write(ctx, name, write)
}

func TestBothSidesOfASplitBackUpAndOneNodeAfterwards(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	simulateBackedUp(t, 3, lan, func(node int) archive.Storage { return slowStorage{v.of(node)} }, func(s *simulation) {
		time.Sleep(time.Minute)
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(backupEvery)
		v.expect("while split", "node-a", "node-a", "node-b")
		s.Net.Heal()
		s.Converge()
		time.Sleep(backupEvery)
		v.expect("healed", "node-a", "node-b", "node-a")
	})
}

func TestEachNodeMayHaveADirectoryOfItsOwn(t *testing.T) {
	t.Parallel()
	own := []backupDir{newBackupDir(t), newBackupDir(t), newBackupDir(t)}
	simulateBackedUp(t, 3, lan, func(i int) archive.Storage { return own[i].of(i) }, func(s *simulation) {
		time.Sleep(backupEvery + time.Minute)
		own[0].expect("the first", "node-a", "node-a")
		own[1].expect("the second")
		s.Crash(0)
		time.Sleep(backupEvery)
		own[1].expect("the second without the first", "node-b")
		own[2].expect("the third")
	})
}

// failingStorage is backup storage that rejects writes while it is broken.
type failingStorage struct {
	archive.Storage
	broken *atomic.Bool
}

func (d failingStorage) Write(ctx context.Context, name string, write func(io.Writer) error) error {
	if d.broken.Load() {
		return errors.New("no space left on device")
	}
	return d.Storage.Write(ctx, name, write)
}

func TestANodeThatCannotWriteLeavesTheBackupToAnother(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	var broken atomic.Bool
	broken.Store(true)
	simulateBackedUp(t, 3, lan, func(i int) archive.Storage {
		if i == 0 {
			return failingStorage{v.of(i), &broken}
		}
		return v.of(i)
	}, func(s *simulation) {
		time.Sleep(3 * time.Minute)
		v.expect("soon", "node-b")
		if found := s.complaints(); len(found) > 0 {
			t.Errorf("there is a backup, and status says %q", found)
		}
	})
}

// complaints returns the nodes that report backup problems.
func (s *simulation) complaints() (by []string) {
	s.T.Helper()
	for i, n := range s.Nodes {
		if !n.Up {
			continue
		}
		var h client.Health
		s.Expect(200, i, nil, "GET", "/v1/cluster/health", nil, &h)
		for _, p := range h.Problems {
			if strings.Contains(p.What, "backup") {
				by = append(by, fmt.Sprint(n.Name, ": ", p.What))
			}
		}
	}
	return by
}

func TestStatusReportsMissingBackup(t *testing.T) {
	t.Parallel()
	v := newBackupDir(t)
	var broken atomic.Bool
	simulateBackedUp(t, 3, lan, func(i int) archive.Storage { return failingStorage{v.of(i), &broken} }, func(s *simulation) {
		time.Sleep(time.Minute)
		v.expect("at first", "node-a")
		broken.Store(true)
		time.Sleep(backupEvery + backupEvery/2)
		if found := s.complaints(); len(found) > 0 {
			t.Errorf("after one and a half intervals, status says %q", found)
		}
		time.Sleep(backupEvery)
		found := s.complaints()
		if len(found) == 0 || !strings.Contains(found[0], "the last backup of the cluster is from 2000-01-01 00:00") {
			t.Errorf("after two and a half intervals, status says %q", found)
		}
		broken.Store(false)
		time.Sleep(backupEvery)
		if found := s.complaints(); len(found) > 0 || len(v.backups()) < 2 {
			t.Errorf("with space again, there are backups by %q, and status says %q", v.backups(), found)
		}
	})
}
