package badgerdb

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"grapevine/store"
)

// The limit is that of the process, so this test runs alone.
func TestAShortageOfFileDescriptorsOnlyHoldsWritesUp(t *testing.T) {
	log := make(lines, 2)
	db, err := Open(t.Context(), Config{Dir: t.TempDir(), MinFreeBytes: 1, Log: slog.New(slog.NewTextHandler(log, nil))})
	must(t, err)
	defer func() { must(t, db.Close()) }()
	puts(t, db, "a")

	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	turned := make(chan error, 1)
	go func() { turned <- db.turn(bufferBytes) }()
	for range 2 { // the journal, and the table
		select {
		case line := <-log:
			if !strings.Contains(line, "too many open files") {
				t.Errorf("logged %s", line)
			}
		case err := <-turned:
			turned <- err
		}
	}
	must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit))
	must(t, <-turned)
	db.moving.Wait()
	if puts(t, db, "b"); keysOf(t, db) != "ab" {
		t.Errorf("has %q", keysOf(t, db))
	}
}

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

func TestADiskThatFillsUpDuringAMoveOnlyHoldsItUp(t *testing.T) {
	t.Parallel()
	for _, then := range []string{"there is space again", "the engine closes"} {
		t.Run(then, func(t *testing.T) {
			t.Parallel()
			disk, log := SmallDisk(t, "128m"), make(lines, 1)
			cfg := Config{Dir: filepath.Join(disk, "data"), MinFreeBytes: 1, Log: slog.New(slog.NewTextHandler(log, nil))}
			db, err := Open(t.Context(), cfg)
			must(t, err)
			defer func() { must(t, db.Close()) }()
			puts(t, db, "a")
			finish := turnSlowly(t, db)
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

			if then == "the engine closes" {
				must(t, db.Close())
			}
			must(t, os.Remove(ballast))
			if moved.Wait(); then == "the engine closes" {
				db, err = Open(t.Context(), cfg)
				must(t, err)
			}
			if puts(t, db, "c"); keysOf(t, db) != "abc" {
				t.Errorf("has %q", keysOf(t, db))
			}
		})
	}
}
