package badgerdb

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestATornManifestIsRepairedUnlessRowsWouldBeLost(t *testing.T) {
	t.Parallel()
	db := opened(t, t.TempDir())
	manifest := func(dir string) string { return filepath.Join(dir, "MANIFEST") }
	puts(t, db, "a")
	before, err := os.ReadFile(manifest(db.dir))
	must(t, err)
	rotateSlowly(t, db)()
	after, err := os.ReadFile(manifest(db.dir))
	must(t, err)
	record := after[len(before):]
	for name, tail := range map[string][]byte{
		"zeros":                  make([]byte, 4093),
		"half a header":          record[:5],
		"a header and zeros":     slices.Concat(record[:8], make([]byte, len(record)-8)),
		"zeros and a body":       slices.Concat(make([]byte, 8), record[8:]),
		"half a body":            record[:len(record)-2],
		"the start of a big one": slices.Concat([]byte{0, 0, 2, 0}, record[4:]),
		"noise":                  bytes.Repeat([]byte{0xa5}, 30),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := copyOf(t, db.dir)
			must(t, os.WriteFile(manifest(dir), slices.Concat(before, tail), 0o600))

			// Without the journal, the torn record must have been durable.
			journal := filepath.Join(dir, journalName(1))
			must(t, os.Rename(journal, journal+".away"))
			_, err := Open(t.Context(), Config{Dir: dir, MinFreeBytes: 1})
			if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "MANIFEST") || len(tableFiles(t, dir)) != 1 {
				t.Errorf("without the journal: %v, and %d tables are left", err, len(tableFiles(t, dir)))
			}
			must(t, os.Rename(journal+".away", journal))

			repaired := opened(t, dir)
			puts(t, repaired, "b")
			must(t, repaired.Close())
			if got := keysOf(t, opened(t, dir)); got != "ab" {
				t.Errorf("has %q", got)
			}
		})
	}
}
