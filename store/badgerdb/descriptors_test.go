package badgerdb

import (
	"log/slog"
	"strings"
	"syscall"
	"testing"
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
