package badgerdb

import (
	"bytes"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"grapevine/store"
)

// Disks reject direct writes from unaligned memory, just as they reject blocks that are too small.
func TestJournalIsSyncedAndCompleteWithOrWithoutDirectIO(t *testing.T) {
	t.Parallel()
	for _, askew := range []int{0, 1} {
		dir, used := t.TempDir(), bytes.Repeat([]byte("of an earlier turn"), 1<<16)
		j, err := openJournal(dir, newBuffer(1, used[askew:][:1<<20]), 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = j.file.Close() })
		for i, size := range []int{1, journalBlock - 100, 100, 3 * journalBlock, journalStep, 1} {
			var b store.Batch
			b.Put([]byte(strconv.Itoa(i)), make([]byte, size))
			if _, err := j.write([]*store.Batch{&b}); err != nil {
				t.Fatal(err)
			}
			if layers, err := readJournals(dir, 0); err != nil || len(layers) != 1 || int(layers[0].n) != i+1 {
				t.Fatalf("askew by %d: write %d is not on disk, %v", askew, i, err)
			}
		}
		flags, err := unix.FcntlInt(j.file.Fd(), unix.F_GETFL, 0)
		if err != nil || flags&unix.O_DSYNC == 0 || j.direct != (flags&unix.O_DIRECT != 0) {
			t.Errorf("askew by %d: the flags are %#x, %v", askew, flags, err)
		}
		t.Logf("askew by %d: direct is %v", askew, j.direct)
	}
}
