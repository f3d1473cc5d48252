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

	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/dgraph-io/ristretto/v2/z"
	flatbuffers "github.com/google/flatbuffers/go"
	"github.com/klauspost/compress/s2"
	"google.golang.org/protobuf/encoding/protowire"
)

// builder writes a table of one version, block by block. Badger's own makes the same bytes, as a
// test checks, but holds all blocks in memory twice and then writes them through a memory map.
type builder struct {
	out     *bufio.Writer // keeps the first error
	opts    table.Options
	version uint64

	block, packed []byte
	offsets       []uint32 // of the entries in block
	base          []byte   // its first key

	index         *flatbuffers.Builder
	blocks        []flatbuffers.UOffsetT // in index
	hashes        []uint32               // of all keys
	plain, stored uint32                 // bytes of all blocks
}

// createTable writes a table durably, except for its name, and opens it.
func createTable(name string, opts table.Options, l layer) (*table.Table, error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err = writeTable(f, opts, l); err == nil {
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

// writeTable writes the last operation on each key of a layer, and wholeKey.
func writeTable(w io.Writer, opts table.Options, l layer) error {
	b := builder{
		out: bufio.NewWriterSize(w, 256<<10), opts: opts, version: l.version,
		index: flatbuffers.NewBuilder(4 * int(l.n)), hashes: make([]uint32, 0, l.n+1),
	}
	key, version := []byte{dataPrefix}, y.KeyWithTs(nil, l.version)
	c := cursor{layer: l, step: 1}
	for c.seek(nil); c.valid(); c.next() {
		if c.at == 0 {
			runtime.KeepAlive(c.touch())
		}
		key = append(append(key[:1], l.key(c.now())...), version...)
		b.add(key, l.value(c.now()), c.now().deletes)
	}
	b.add(append([]byte(wholeKey), version...), nil, false)
	return b.finish()
}

// add appends an entry: how much of its key is that of the block's first, and how much is not; the
// latter; Badger's flags, the user's, the time of expiry; and the value.
func (b *builder) add(key, value []byte, deletes bool) {
	const around = 29 // what Badger reckons for the rest of the entry, and the end of the block
	if len(b.offsets) > 0 && len(b.block)+len(key)+len(value)+4*len(b.offsets)+around > b.opts.BlockSize {
		b.endBlock()
	}
	shared := sharedBytes(b.base, key)
	if len(b.offsets) == 0 {
		b.base = append(b.base, key...)
	}
	var flags byte
	if deletes {
		flags = 1
	}
	b.hashes, b.offsets = append(b.hashes, y.Hash(y.ParseKey(key))), append(b.offsets, uint32(len(b.block)))
	block := binary.NativeEndian.AppendUint16(binary.NativeEndian.AppendUint16(b.block, uint16(shared)), uint16(len(key)-shared))
	b.block = append(append(append(block, key[shared:]...), flags, 0, 0), value...)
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
