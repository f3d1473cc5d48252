package badgerdb

import (
	"crypto/rand"
	"errors"
	"io"
	"os"
)

// ballastBytes is enough to move a full buffer to a table, and to go on with essential writes.
const ballastBytes = bufferBytes + 2*margin

// ballast is the path of a file that only takes up space, or "". The watermark keeps the engine itself from filling
// the disk. Removing the ballast makes room when another program has filled it.
type ballast string

// create does nothing if the file is complete.
func (b ballast) create() error {
	if info, err := os.Stat(string(b)); b == "" || err == nil && info.Size() == ballastBytes {
		return nil
	}
	f, err := os.OpenFile(string(b), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if allocate(f, ballastBytes) != nil {
		_, err = io.CopyN(f, rand.Reader, ballastBytes) // a file system may compress zeros
	}
	return errors.Join(err, f.Close())
}

func (b ballast) remove() {
	_ = os.Remove(string(b)) // the caller measures the effect
}
