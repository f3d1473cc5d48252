package blocks

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"grapevine/store"
)

func TestAReadErrorLeavesABlockInPlace(t *testing.T) {
	t.Parallel()
	data := []byte("hello")
	id := store.BlockIDOf(data)
	d, err := OpenDir(t.TempDir())
	if err == nil {
		err = d.Put(id, data, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	d.readFull = func(io.Reader, []byte) (int, error) { return 0, syscall.EIO }
	if _, err := d.Get(id); !errors.Is(err, syscall.EIO) || isDamaged(err) {
		t.Errorf("while reads fail: %v", err)
	}
	d.readFull = io.ReadFull
	if got, err := d.Get(id); string(got) != "hello" {
		t.Errorf("afterwards: %q, %v", got, err)
	}
}
