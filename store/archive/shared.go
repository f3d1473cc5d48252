package archive

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"path"
	"slices"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"

	"grapevine/store"
)

// Transfers is the number of shared blocks that are read or written at a time.
const Transfers = 16

// SharedKey is the same for all copies of a block that are encrypted to the same recipients.
type SharedKey [16]byte

// Batch identifies the backup that stored a shared block.
type Batch [8]byte

// SharedName names a block that is stored outside the backups that use it. It consists of a key, a
// batch and a checksum of the stored bytes. Because of the batch, a name that has been removed
// never comes back.
type SharedName [32]byte

// NewSharedName returns the name for a block, given as Recipients.Seal returns it.
func NewSharedName(key SharedKey, batch Batch, stored []byte) SharedName {
	return SharedName(binary.BigEndian.AppendUint64(slices.Concat(key[:], batch[:]), xxh3.Hash(stored)))
}

// ParseSharedName parses the last element of a path that Path returns. It ignores a suffix, such as
// that of an unfinished file.
func ParseSharedName(file string) (n SharedName, ok bool) {
	text := path.Base(file)
	if len(text) < hex.EncodedLen(len(n)) {
		return n, false
	}
	_, err := hex.Decode(n[:], []byte(text[:hex.EncodedLen(len(n))]))
	return n, err == nil
}

// Key returns the first part of the name.
func (n SharedName) Key() SharedKey { return SharedKey(n[:16]) }

// Batch returns the second part of the name.
func (n SharedName) Batch() Batch { return Batch(n[16:24]) }

// Path returns the name in the Storage.
func (n SharedName) Path(cluster string) string {
	text := hex.EncodeToString(n[:])
	return SharedFolder(cluster) + "/" + text[:2] + "/" + text
}

// SharedFolder returns the folder with the shared blocks of a cluster. It is next to the backups.
func SharedFolder(cluster string) string { return "blocks-" + cluster }

// Reference stands for a block of file content in an archive.
type Reference struct {
	ID   store.BlockID `cbor:"1,keyasint"`
	Name SharedName    `cbor:"2,keyasint"`
}

// Sharer stores file content outside an archive.
type Sharer struct {
	// Uses returns the block that a row refers to, if any.
	Uses func(store.Key) (store.BlockID, bool)
	// Share stores the blocks that are not stored yet. It returns a reference for each, except for
	// those that no node has.
	Share func([]store.BlockID) ([]Reference, error)
}

// share stores the blocks that the partition just written uses, and writes the references.
func (w *Writer) share(p store.Partition) error {
	slices.SortFunc(w.used, func(a, b store.BlockID) int { return slices.Compare(a[:], b[:]) })
	ids := slices.Compact(w.used)
	if len(ids) == 0 {
		return nil
	}
	references, err := w.sharer.Share(ids)
	if err != nil {
		return writing(err)
	}
	lacking := int64(len(ids) - len(references))
	w.written.Blocks += int64(len(references))
	w.written.Lacking += lacking
	for len(references) > 0 || lacking > 0 {
		n := min(Transfers, len(references))
		if err := w.record(kindShared, p, sharedRecord{Blocks: references[:n], Lacking: lacking}); err != nil {
			return err
		}
		references, lacking = references[n:], 0
	}
	return nil
}

// fetch reads the blocks that a frame refers to, and queues them as if they were in the archive.
func (a *Reader) fetch(f frame) error {
	var record sharedRecord
	if err := decode(f.body, &record); err != nil {
		return err
	}
	if !a.read.Header.Shared() || len(record.Blocks) > Transfers {
		return damagedf("unexpected references to blocks in partition %d", f.partition)
	}
	a.read.Lacking += record.Lacking
	if a.onlyRows || len(record.Blocks) == 0 {
		a.read.Blocks += int64(len(record.Blocks))
		return nil
	}
	if a.stored == nil {
		return ErrShared
	}
	frames := make([][]byte, len(record.Blocks))
	var group errgroup.Group
	for i, r := range record.Blocks {
		group.Go(func() error {
			data, err := a.stored.block(a.read.Header.Cluster, r)
			if err == nil {
				frames[i], err = appendFrame(nil, kindContent, f.partition, 0, data)
			}
			if errors.Is(err, ErrBlock) && a.stored.SkipDamagedBlocks {
				return nil
			}
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, encoded := range frames {
		if encoded == nil {
			a.read.Lacking++
			continue
		}
		a.read.Blocks++
		a.fetched = append(a.fetched, Block{Partition: f.partition, Frame: encoded})
	}
	return nil
}
