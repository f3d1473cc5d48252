package badgerdb

import (
	"errors"
	"log/slog"
	"strings"
	"syscall"
	"testing"
)

// The limit applies to the whole process, so this test runs alone.
func TestFileDescriptorShortageOnlyDelaysWrites(t *testing.T) {
	log := make(lines, 2)
	db, err := Open(t.Context(), Config{Dir: t.TempDir(), MinFreeBytes: 1, Log: slog.New(slog.NewTextHandler(log, nil))})
	must(t, err)
	defer func() { must(t, db.Close()) }()
	puts(t, db, "a")

	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit))
	must(t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Max: limit.Max}))
	turned := make(chan error, 1)
	go func() { turned <- db.rotate(0) }()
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

// limited runs fn with a resource of the process limited to n.
func limited(t *testing.T, resource int, n uint64, fn func()) {
	t.Helper()
	var was syscall.Rlimit
	must(t, syscall.Getrlimit(resource, &was))
	must(t, syscall.Setrlimit(resource, &syscall.Rlimit{Cur: n, Max: was.Max}))
	defer func() { must(t, syscall.Setrlimit(resource, &was)) }()
	fn()
}

// refusedFor checks that opening dir fails with an error that names the cause and does not mention
// damage.
func refusedFor(t *testing.T, dir string, cause syscall.Errno) {
	t.Helper()
	_, err := Open(t.Context(), Config{Dir: dir, MinFreeBytes: 1})
	if err == nil || errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), cause.Error()) {
		t.Errorf("got %v, want %q and no damage", err, cause)
	}
}

// The limits apply to the whole process, so this test runs alone.
func TestResourceLimitIsNotReportedAsDamage(t *testing.T) {
	db := opened(t, t.TempDir())
	puts(t, db, "a")
	rotateSlowly(t, db)()
	puts(t, db, "b")
	dir := copyOf(t, db.dir)
	limited(t, syscall.RLIMIT_FSIZE, 1<<20, func() { refusedFor(t, dir, syscall.EFBIG) })
	limited(t, syscall.RLIMIT_NOFILE, 0, func() {
		refusedFor(t, dir, syscall.EMFILE)
		if db.scrub(nil); db.Err() != nil {
			t.Errorf("after a scrub without descriptors: %v", db.Err())
		}
	})
	if got := keysOf(t, opened(t, dir)); got != "ab" {
		t.Errorf("without the limits it has %q", got)
	}
}

func TestFailedReadOfIntactFilesIsNotReportedAsDamage(t *testing.T) {
	t.Parallel()
	db := opened(t, t.TempDir())
	puts(t, db, "a")
	rotateSlowly(t, db)()
	if err := db.damage(syscall.EIO); errors.Is(err, ErrDamaged) || !errors.Is(err, syscall.EIO) || db.Err() == nil {
		t.Errorf("got %v", err)
	}
}
