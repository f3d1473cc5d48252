package backups_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/ops/backups"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/platform/servicetest"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// cluster has workers in virtual time, which begins at 2000-01-01 00:00. They share one directory,
// and take a backup every hour.
type cluster struct {
	*testing.T
	net   *simnet.Network
	dir   string
	ctx   context.Context
	runs  sync.WaitGroup
	files *files
}

func inCluster(t *testing.T, test func(*cluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		c := &cluster{T: t, net: simnet.New(simnet.Options{}), dir: t.TempDir(), ctx: ctx, files: &files{}}
		defer c.net.Close()
		defer c.runs.Wait()
		defer cancel()
		test(c)
	})
}

// start runs a worker that keeps two backups, after change has altered its configuration.
func (c *cluster) start(id p2p.NodeID, change func(*backups.Config)) *backups.Worker {
	d, err := backupstore.Open(archive.Location{Dir: c.dir})
	if err != nil {
		c.Fatal(err)
	}
	node := c.net.Join(id, p2p.Addrs{})
	cfg := backups.Config{
		Storage: d, Location: c.dir, Every: time.Hour, Keep: 2, Take: c.files.take, Block: c.files.block,
		Cluster: func() string { return "ours" }, Able: func() bool { return true },
		Transport: node.Transport(), Members: node.Members(), Now: time.Now,
		Log: slog.New(slog.DiscardHandler), Metrics: prometheus.NewRegistry(),
	}
	if change != nil {
		change(&cfg)
	}
	w := backups.New(cfg)
	task := w.Task()
	task.Delay = time.Minute // until the nodes know each other
	stop := servicetest.Host{}.Run(c, task)
	c.runs.Go(func() {
		<-c.ctx.Done()
		stop()
	})
	return w
}

func (c *cluster) create(names ...string) {
	for _, name := range names {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(c.dir, name)), 0o700); err != nil {
			c.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(c.dir, name), nil, 0o600); err != nil {
			c.Fatal(err)
		}
	}
}

// after waits, and then checks which files exist outside folders.
func (c *cluster) after(wait time.Duration, want ...string) {
	c.Helper()
	time.Sleep(wait)
	entries, err := os.ReadDir(c.dir)
	var got []string
	for _, e := range entries {
		if !e.IsDir() {
			got = append(got, e.Name())
		}
	}
	if slices.Sort(want); err != nil || !slices.Equal(got, want) {
		c.Errorf("at %s there are %q, want %q; %v", time.Now().UTC().Format(time.TimeOnly), got, want, err)
	}
}

// at returns the name of the backup that a node takes at a time of the first day.
func at(hhmm, node string) string { return "grapevine-ours-20000101T" + hhmm + "00Z-" + node + ".gvb" }

func TestFirstAbleNodeBacksUpOncePerIntervalAndNewestAreKept(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.start("a", func(cfg *backups.Config) { cfg.Able = func() bool { return false } })
		c.start("b", nil)
		c.start("c", nil)
		c.after(30*time.Minute, at("0001", "b"))
		c.after(2*time.Hour, at("0101", "b"), at("0201", "b"))
	})
}

func TestARestartedNodeWaitsUntilTheNextBackupIsDue(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.start("b", nil)
		time.Sleep(10 * time.Minute)
		c.start("a", nil)
		c.after(50*time.Minute, at("0001", "b"))
		c.after(2*time.Minute, at("0001", "b"), at("0101", "a"))
	})
}

func TestOnlyOldBackupsOfThisClusterAndUnfinishedOnesOfThisNodeAreRemoved(t *testing.T) {
	inCluster(t, func(c *cluster) {
		const old = "grapevine-ours-19990101T000000Z-a.gvb"
		others := []string{
			"notes.txt", "grapevine-ours-by-hand.gvb", old + ".copy", strings.Replace(old, "ours", "theirs", 1),
			at("0000", "b") + ".part-1",
		}
		c.create(append(others, old, old+".part-1", "grapevine-ours-21000101T000000Z-b.gvb")...)
		c.start("a", func(cfg *backups.Config) { cfg.Keep = 1 })
		c.after(30*time.Minute, append(others, at("0001", "a"))...)
	})
}

// truncating is backup storage that loses the end of every file.
type truncating struct{ archive.Storage }

func (d truncating) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	f, err := d.Storage.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := io.ReadAll(f)
	return io.NopCloser(bytes.NewReader(b[:len(b)-1])), err
}

func TestDamagedBackupCountsAsFailedAndReplacesNone(t *testing.T) {
	inCluster(t, func(c *cluster) {
		const good = "grapevine-ours-19990101T000000Z-a.gvb"
		c.create(good)
		w := c.start("a", func(cfg *backups.Config) { cfg.Keep, cfg.Storage = 1, truncating{cfg.Storage} })
		c.after(30*time.Minute+time.Second, good)
		if problems := w.Problems(); len(problems) != 1 || !strings.Contains(problems[0].What, "no backup yet") {
			c.Errorf("reports %+v", problems)
		}
	})
}

func TestFailuresAreRetriedWithBackOffAndReportedUntilSuccess(t *testing.T) {
	inCluster(t, func(c *cluster) {
		var attempts atomic.Int32
		metrics := prometheus.NewRegistry()
		w := c.start("a", func(cfg *backups.Config) {
			cfg.Metrics = metrics
			cfg.Take = func(ctx context.Context, f archive.File, s *archive.Sharer) (archive.Summary, error) {
				if attempts.Add(1) <= 4 { // at minutes 1, 2, 4 and 8
					return archive.Summary{}, errors.New("a partition has no owner")
				}
				return c.files.take(ctx, f, s)
			}
		})
		c.after(15 * time.Minute)
		if problems := w.Problems(); len(problems) != 1 || !strings.Contains(problems[0].What, "no backup yet") {
			c.Errorf("reports %+v", problems)
		}
		c.after(2*time.Minute, at("0016", "a"))
		if problems := w.Problems(); len(problems) > 0 {
			c.Errorf("after a backup it reports %+v", problems)
		}
		families, err := metrics.Gather()
		got := map[string]float64{}
		for _, f := range families {
			got[f.GetName()] = f.GetMetric()[0].GetCounter().GetValue() + f.GetMetric()[0].GetGauge().GetValue()
		}
		if err != nil || got["grapevine_backup_failures_total"] != 4 || got["grapevine_backup_size_bytes"] == 0 ||
			got["grapevine_backup_last_success_timestamp_seconds"] != float64(time.Now().Add(-time.Minute).Unix()) {
			c.Errorf("the metrics are %v, %v", got, err)
		}
	})
}

func TestAWorkerAnswersTheReleasedProtocolForItsOwnCluster(t *testing.T) {
	inCluster(t, func(c *cluster) {
		c.start("a", nil)
		other := c.net.Join("b", p2p.Addrs{}).Transport()
		time.Sleep(2 * time.Minute)
		for question, want := range map[string]string{
			`{"cluster":"ours"}`:   `{"takes":true,"busy":false}`,
			`{"cluster":"theirs"}`: `{"takes":false,"busy":false}`,
		} {
			if got, err := other.Call(c.ctx, "a", "node/backups", []byte(question)); string(got) != want {
				c.Errorf("to %s it answers %s, %v", question, got, err)
			}
		}
	})
}
