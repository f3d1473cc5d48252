package ops_test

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
	"grapevine/testnet/simcluster"
)

func TestOneNodeBacksUpTheClusterEachTime(t *testing.T) {
	t.Parallel()
	v := simcluster.NewBackupDir(t)
	theirs := filepath.Join(v.Dir, "grapevine-monday.gvb.txt")
	if err := os.WriteFile(theirs, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	simcluster.SimulateBackedUp(t, 4, simcluster.LAN, v.Of, func(s *simcluster.Simulation) {
		s.SignUp(0, "ada")
		time.Sleep(time.Minute)
		v.Expect("at once", "node-a")
		time.Sleep(simcluster.BackupEvery)
		v.Expect("after an interval", "node-a", "node-a")
		time.Sleep(3 * simcluster.BackupEvery)
		v.Expect("after five", "node-a", "node-a", "node-a")
		if _, err := os.Stat(theirs); err != nil {
			t.Error("a file of somebody else is gone: ", err)
		}
	})
}

func TestFutureDatedBackupsDoNotOutlastLaterOnes(t *testing.T) {
	t.Parallel()
	v := simcluster.NewBackupDir(t)
	simcluster.SimulateBackedUp(t, 1, simcluster.LAN, v.Of, func(_ *simcluster.Simulation) {
		time.Sleep(time.Minute)
		made, err := filepath.Glob(filepath.Join(v.Dir, "grapevine-*.gvb"))
		if err != nil || len(made) != 1 {
			t.Fatalf("backups %v, %v", made, err)
		}
		parts := strings.SplitN(filepath.Base(made[0]), "-", 4)
		for day := range 3 {
			parts[2] = fmt.Sprintf("2100010%dT000000Z", day+1)
			if err := os.Link(made[0], filepath.Join(v.Dir, strings.Join(parts, "-"))); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(3 * simcluster.BackupEvery)
		v.Expect("after three more", "node-a", "node-a", "node-a")
		if ahead, _ := filepath.Glob(filepath.Join(v.Dir, "*-2100*")); len(ahead) > 0 {
			t.Errorf("later ones were removed instead of %v", ahead)
		}
	})
}

func TestAnotherNodeBacksUpWhileTheFirstIsDown(t *testing.T) {
	t.Parallel()
	v := simcluster.NewBackupDir(t)
	simcluster.SimulateBackedUp(t, 3, simcluster.LAN, v.Of, func(s *simcluster.Simulation) {
		time.Sleep(time.Minute)
		s.Crash(0)
		time.Sleep(simcluster.BackupEvery)
		v.Expect("without the first", "node-a", "node-b")
		s.Start(0)
		s.Converge()
		time.Sleep(simcluster.BackupEvery)
		v.Expect("with it again", "node-a", "node-b", "node-a")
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
	v := simcluster.NewBackupDir(t)
	simcluster.SimulateBackedUp(t, 3, simcluster.LAN, func(node int) archive.Storage { return slowStorage{v.Of(node)} }, func(s *simcluster.Simulation) {
		time.Sleep(time.Minute)
		s.Net.Partition([]p2p.NodeID{s.Nodes[0].Name}, []p2p.NodeID{s.Nodes[1].Name, s.Nodes[2].Name})
		time.Sleep(simcluster.BackupEvery)
		v.Expect("while split", "node-a", "node-a", "node-b")
		s.Net.Heal()
		s.Converge()
		time.Sleep(simcluster.BackupEvery)
		v.Expect("healed", "node-a", "node-b", "node-a")
	})
}

func TestEachNodeMayHaveADirectoryOfItsOwn(t *testing.T) {
	t.Parallel()
	own := []simcluster.BackupDir{simcluster.NewBackupDir(t), simcluster.NewBackupDir(t), simcluster.NewBackupDir(t)}
	simcluster.SimulateBackedUp(t, 3, simcluster.LAN, func(i int) archive.Storage { return own[i].Of(i) }, func(s *simcluster.Simulation) {
		time.Sleep(simcluster.BackupEvery + time.Minute)
		own[0].Expect("the first", "node-a", "node-a")
		own[1].Expect("the second")
		s.Crash(0)
		time.Sleep(simcluster.BackupEvery)
		own[1].Expect("the second without the first", "node-b")
		own[2].Expect("the third")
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
	v := simcluster.NewBackupDir(t)
	var broken atomic.Bool
	broken.Store(true)
	simcluster.SimulateBackedUp(t, 3, simcluster.LAN, func(i int) archive.Storage {
		if i == 0 {
			return failingStorage{v.Of(i), &broken}
		}
		return v.Of(i)
	}, func(s *simcluster.Simulation) {
		time.Sleep(3 * time.Minute)
		v.Expect("soon", "node-b")
		if found := complaints(s); len(found) > 0 {
			t.Errorf("there is a backup, and status says %q", found)
		}
	})
}

// complaints returns the nodes that report backup problems.
func complaints(s *simcluster.Simulation) (by []string) {
	s.T.Helper()
	for i, n := range s.Nodes {
		if !n.Up {
			continue
		}
		var h client.Health
		s.Expect(200, i, simcluster.TheMonitor(), "GET", "/v1/cluster/health", nil, &h)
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
	v := simcluster.NewBackupDir(t)
	var broken atomic.Bool
	simcluster.SimulateBackedUp(t, 3, simcluster.LAN, func(i int) archive.Storage { return failingStorage{v.Of(i), &broken} }, func(s *simcluster.Simulation) {
		time.Sleep(time.Minute)
		v.Expect("at first", "node-a")
		broken.Store(true)
		time.Sleep(simcluster.BackupEvery + simcluster.BackupEvery/2)
		isOther := func(complaint string) bool { return !strings.HasSuffix(complaint, "the backup target keeps failing") }
		if found := complaints(s); len(found) == 0 || slices.ContainsFunc(found, isOther) {
			t.Errorf("after one and a half intervals, status says %q", found)
		}
		time.Sleep(simcluster.BackupEvery)
		found := complaints(s)
		if len(found) == 0 || !strings.Contains(found[0], "the last backup of the cluster is from 2000-01-01 00:00") {
			t.Errorf("after two and a half intervals, status says %q", found)
		}
		broken.Store(false)
		time.Sleep(simcluster.BackupEvery)
		if found := complaints(s); len(found) > 0 || len(v.Backups()) < 2 {
			t.Errorf("with space again, there are backups by %q, and status says %q", v.Backups(), found)
		}
	})
}
