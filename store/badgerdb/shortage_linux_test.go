package badgerdb

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"grapevine/store"
)

// SmallDisk mounts a file system of the given size, or skips the test where that is not
// allowed.
func SmallDisk(t *testing.T, size string) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skip("only root may mount a small disk: ", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, 0); err != nil {
			t.Error(err)
		}
	})
	return dir
}

func TestFullDiskOnlyDelaysMove(t *testing.T) {
	t.Parallel()
	for _, then := range []string{"there is space again", "the engine is closing"} {
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			disk, log := SmallDisk(t, "128m"), make(lines, 1)
			cfg := Config{Dir: filepath.Join(disk, "data"), MinFreeBytes: 1, Log: slog.New(slog.NewTextHandler(log, nil))}
			db, err := Open(t.Context(), cfg)
			must(t, err)
			defer func() { must(t, db.Close()) }()
			puts(t, db, "a")
			finish := rotateSlowly(t, db)
			puts(t, db, "b")
			ballast := filepath.Join(disk, "ballast")
			if err := os.WriteFile(ballast, make([]byte, 128<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
				t.Fatal(err)
			}
			var moved sync.WaitGroup
			defer moved.Wait()
			moved.Go(finish)
			select {
			case line := <-log:
				if !strings.Contains(line, "writes wait for space") {
					t.Errorf("logged %s", line)
				}
			case <-db.Failed():
				t.Fatal(db.Err())
			}
			if err := db.Commit(t.Context(), new(store.Batch)); !errors.Is(err, store.ErrNoSpace) || keysOf(t, db) != "ab" {
				t.Errorf("has %q, and a commit returns %v", keysOf(t, db), err)
			}

			if then == "the engine is closing" {
				must(t, db.Close())
			}
			must(t, os.Remove(ballast))
			if moved.Wait(); then == "the engine is closing" {
				db, err = Open(t.Context(), cfg)
				must(t, err)
			}
			if puts(t, db, "c"); keysOf(t, db) != "abc" {
				t.Errorf("has %q", keysOf(t, db))
			}
		})
	}
}

func TestReadOnlyDiskIsNotReportedAsDamage(t *testing.T) {
	t.Parallel()
	disk := SmallDisk(t, "128m")
	db := opened(t, disk)
	puts(t, db, "a")
	must(t, db.Close())
	must(t, unix.Mount("", disk, "", unix.MS_REMOUNT|unix.MS_RDONLY, ""))
	refusedFor(t, disk, unix.EROFS)
	must(t, unix.Mount("", disk, "", unix.MS_REMOUNT, ""))
	if got := keysOf(t, opened(t, disk)); got != "a" {
		t.Errorf("has %q", got)
	}
}

// A file's name goes before its space does, so one caller can find the ballast gone and the disk still full.
func TestAllWhoNeedRoomAtOnceGetThatOfTheBallast(t *testing.T) {
	t.Parallel()
	disk := SmallDisk(t, "42m")
	space := &watermark{measure: freeBytesIn(disk), ballast: ballast(filepath.Join(disk, "ballast"))}
	for range 10 {
		must(t, space.ballast.create())
		var callers sync.WaitGroup
		for range 4 {
			callers.Go(func() {
				if err := space.makeRoom(bufferBytes); err != nil {
					t.Error(err)
				}
			})
		}
		callers.Wait()
	}
}
