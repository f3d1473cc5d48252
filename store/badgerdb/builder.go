package badgerdb

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"
	"os"
	"runtime"
	"slices"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/dgraph-io/ristretto/v2/z"
	flatbuffers "github.com/google/flatbuffers/go"
	"github.com/klauspost/compress/s2"
	"google.golang.org/protobuf/encoding/protowire"
)

// builder writes a table, block by block. Badger's own makes the same bytes, as a test checks, but
// holds all blocks in memory twice and then writes them through a memory map.
type builder struct {
	out     *bufio.Writer // keeps the first error
	opts    table.Options
	version uint64 // the newest

	block, packed []byte
	offsets       []uint32 // of the entries in block
	base          []byte   // its first key

	index         *flatbuffers.Builder
	blocks        []flatbuffers.UOffsetT // in index
	hashes        []uint32               // of all keys
	plain, stored uint32                 // bytes of all blocks
}

// Each value begins with flagBytes: Badger's flags, the user's, and the time of expiry. Of all these
// the engine sets only the flag of a deletion.
const flagBytes, deletion = 3, 1

// createTable writes a table durably, except for its name, and opens it. fill adds at least one entry.
func createTable(db *badger.DB, fill func(*builder)) (*table.Table, error) {
	name, opts := table.NewFilename(reserveFileID(levelsOf(db)), db.Opts().Dir), buildTableOptions(db)
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err = writeTable(f, opts, fill); err == nil {
		err = f.Sync()
	}
	var mapped *z.MmapFile
	if err == nil {
		mapped, err = z.OpenMmapFileUsing(f, 0, true)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), os.Remove(name))
	}
	return table.OpenTable(mapped, opts)
}

func writeTable(w io.Writer, opts table.Options, fill func(*builder)) error {
	b := &builder{out: bufio.NewWriterSize(w, 256<<10), opts: opts, index: flatbuffers.NewBuilder(256 << 10)}
	fill(b)
	return b.finish()
}

// fill adds the last operation on each key of a layer to a table, and wholeKey.
func (l layer) fill(b *builder) {
	b.hashes = slices.Grow(b.hashes, int(l.n)+1)
	key, version := []byte{dataPrefix}, y.KeyWithTs(nil, l.version)
	c := cursor{layer: l, step: 1}
	for c.seek(nil); c.valid(); c.next() {
		if c.at == 0 {
			runtime.KeepAlive(c.touch())
		}
		var flags [flagBytes]byte
		if c.now().deletes() {
			flags[0] = deletion
		}
		key = append(append(key[:1], l.key(c.now())...), version...)
		b.add(key, flags[:], l.value(c.now()))
	}
	b.add(append([]byte(wholeKey), version...), make([]byte, flagBytes), nil)
}

// add appends an entry: how much of its key is that of the block's first, and how much is not; the
// latter, which ends with the version; the flags; and the value.
func (b *builder) add(key, flags, value []byte) {
	const around = 29 // what Badger reckons for the rest of the entry, and the end of the block
	if len(b.offsets) > 0 && len(b.block)+len(key)+len(value)+4*len(b.offsets)+around > b.opts.BlockSize {
		b.endBlock()
	}
	shared := sharedBytes(b.base, key)
	if len(b.offsets) == 0 {
		b.base = append(b.base, key...)
	}
	b.version = max(b.version, y.ParseTs(key))
	b.hashes, b.offsets = append(b.hashes, y.Hash(y.ParseKey(key))), append(b.offsets, uint32(len(b.block)))
	block := binary.NativeEndian.AppendUint16(binary.NativeEndian.AppendUint16(b.block, uint16(shared)), uint16(len(key)-shared))
	b.block = append(append(append(block, key[shared:]...), flags...), value...)
}

func sharedBytes(a, b []byte) (n int) {
	for most := min(len(a), len(b)); n < most; n++ {
		if n+8 <= most {
			if differ := binary.LittleEndian.Uint64(a[n:]) ^ binary.LittleEndian.Uint64(b[n:]); differ != 0 {
				return n + bits.TrailingZeros64(differ)/8
			}
			n += 7
		} else if a[n] != b[n] {
			break
		}
	}
	return n
}

func (b *builder) endBlock() {
	b.block = binary.BigEndian.AppendUint32(append(b.block, y.U32SliceToBytes(b.offsets)...), uint32(len(b.offsets)))
	b.block = appendSum(b.block, b.block)
	b.packed = s2.EncodeSnappy(b.packed[:cap(b.packed)], b.block)
	_, _ = b.out.Write(b.packed)

	base := b.index.CreateByteVector(b.base)
	fb.BlockOffsetStart(b.index)
	fb.BlockOffsetAddKey(b.index, base)
	fb.BlockOffsetAddOffset(b.index, b.stored)
	fb.BlockOffsetAddLen(b.index, uint32(len(b.packed)))
	b.blocks = append(b.blocks, fb.BlockOffsetEnd(b.index))

	b.plain, b.stored = b.plain+uint32(len(b.block)), b.stored+uint32(len(b.packed))
	b.block, b.offsets, b.base = b.block[:0], b.offsets[:0], b.base[:0]
}

// appendSum appends the checksum of data, a pb.Checksum, and its length.
func appendSum(b, data []byte) []byte {
	at := len(b)
	if sum := y.CalculateChecksum(data, pb.Checksum_CRC32C); sum != 0 {
		b = protowire.AppendVarint(protowire.AppendTag(b, 2, protowire.VarintType), sum)
	}
	return binary.BigEndian.AppendUint32(b, uint32(len(b)-at))
}

func (b *builder) finish() error {
	b.endBlock()
	fb.TableIndexStartOffsetsVector(b.index, len(b.blocks))
	for _, block := range slices.Backward(b.blocks) {
		b.index.PrependUOffsetT(block)
	}
	blocks := b.index.EndVector(len(b.blocks))
	filter := b.index.CreateByteVector(y.NewFilter(b.hashes, y.BloomBitsPerKey(len(b.hashes), b.opts.BloomFalsePositive)))
	fb.TableIndexStart(b.index)
	fb.TableIndexAddOffsets(b.index, blocks)
	fb.TableIndexAddBloomFilter(b.index, filter)
	fb.TableIndexAddMaxVersion(b.index, b.version)
	fb.TableIndexAddUncompressedSize(b.index, b.plain)
	fb.TableIndexAddKeyCount(b.index, uint32(len(b.hashes)))
	fb.TableIndexAddOnDiskSize(b.index, b.stored)
	b.index.Finish(fb.TableIndexEnd(b.index))
	index := b.index.FinishedBytes()
	fb.GetRootAsTableIndex(index, 0).MutateOnDiskSize(b.stored + uint32(len(index)))
	_, _ = b.out.Write(index)
	_, _ = b.out.Write(appendSum(binary.BigEndian.AppendUint32(nil, uint32(len(index))), index))
	return b.out.Flush()
}
