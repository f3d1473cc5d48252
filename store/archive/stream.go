package archive

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// PartitionWriter writes the frames of one partition. A node uses it to stream a
// partition.
type PartitionWriter struct {
	w       io.Writer
	packer  *zstd.Encoder
	id      store.Partition
	index   uint32
	wrote   endRecord
	block   []byte // records not yet written
	scratch []byte
}

// NewPartitionWriter begins a partition. The writer buffers one block and writes one
// frame at a time.
func NewPartitionWriter(w io.Writer, p Partition) (*PartitionWriter, error) {
	packer, err := newEncoder()
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	pw := &PartitionWriter{w: w, packer: packer, id: p.ID}
	begin := beginRecord{First: p.First, Last: p.Last, Vector: p.Vector.Append(nil)}
	return pw, pw.record(kindBegin, begin)
}

// Add adds a row, which must exist.
func (w *PartitionWriter) Add(e store.Entry) error {
	size := len(w.block)
	w.block, w.scratch = appendRecord(w.block, e, w.scratch)
	w.wrote.Rows++
	if len(w.block)-size > maxBlock {
		return fmt.Errorf("%w: %v", ErrTooLarge, e.Key)
	}
	if len(w.block) > maxBlock { // the row goes into a block of its own
		next := append([]byte(nil), w.block[size:]...)
		w.block = w.block[:size]
		if err := w.flush(); err != nil {
			return err
		}
		w.block = append(w.block, next...)
	}
	if len(w.block) < blockSize {
		return nil
	}
	return w.flush()
}

// AddContent adds a block of file content.
func (w *PartitionWriter) AddContent(data []byte) error {
	w.wrote.Blocks++
	return w.frame(kindContent, data)
}

// SkipContent records that a block of file content is omitted because no node has it.
func (w *PartitionWriter) SkipContent() { w.wrote.Lacking++ }

// Close ends the partition. Readers refuse a partition that was not closed.
func (w *PartitionWriter) Close() error {
	if err := w.flush(); err != nil {
		return err
	}
	return w.record(kindEnd, w.wrote)
}

func (w *PartitionWriter) flush() error {
	if len(w.block) == 0 {
		return nil
	}
	body := w.packer.EncodeAll(w.block, nil)
	w.block = w.block[:0]
	return w.frame(kindRows, body)
}

func (w *PartitionWriter) record(k kind, record any) error {
	body, err := encode(record)
	if err != nil {
		return err
	}
	return w.frame(k, body)
}

func (w *PartitionWriter) frame(k kind, body []byte) error {
	b, err := appendFrame(nil, k, w.id, w.index, body)
	if err != nil {
		return err
	}
	w.index++
	if _, err := w.w.Write(b); err != nil {
		return fmt.Errorf("archive: writing: %w", err)
	}
	return nil
}

// Block is a verified block of either rows or file content.
type Block struct {
	Partition store.Partition
	Rows      int
	Frame     []byte // the encoded block, for Rows or Content
}

// partitionReader checks the sequence of frames of a partition.
type partitionReader struct {
	head    Partition
	index   uint32    // of the next frame
	read    endRecord // counts so far, or the totals at the end
	decoder *zstd.Decoder
	found   func(store.Key) // called for each row; may be nil
}

// begin reads the first frame of a partition.
func (p *partitionReader) begin(f frame) error {
	var begin beginRecord
	if f.kind != kindBegin || f.index != 0 {
		return damagedf("partition %d has no start frame", f.partition)
	}
	if err := decode(f.body, &begin); err != nil {
		return err
	}
	vector, rest, err := causal.ConsumeVector(begin.Vector)
	if err != nil || len(rest) > 0 || begin.First > begin.Last {
		return damagedf("the start of partition %d cannot be read", f.partition)
	}
	p.head = Partition{ID: f.partition, First: begin.First, Last: begin.Last, Vector: vector}
	p.index, p.read = 1, endRecord{}
	return nil
}

// follow checks a frame after the first. It returns the number of rows in the frame, and
// whether it ends the partition.
func (p *partitionReader) follow(f frame) (rows int, ended bool, err error) {
	if f.partition != p.head.ID || f.index != p.index {
		return 0, false, damagedf("frame %d of partition %d is out of order", f.index, f.partition)
	}
	p.index++
	switch f.kind {
	case kindRows:
		entries, err := unpack(p.decoder, f)
		if err != nil {
			return 0, false, err
		}
		for _, e := range entries {
			if e.Key.Slot < p.head.First || e.Key.Slot > p.head.Last {
				return 0, false, damagedf("partition %d holds a row of slot %d", f.partition, e.Key.Slot)
			}
			if p.found != nil {
				p.found(e.Key)
			}
		}
		p.read.Rows += int64(len(entries))
		return len(entries), false, nil
	case kindContent:
		p.read.Blocks++
		return 0, false, nil
	case kindEnd:
		var end endRecord
		if err := decode(f.body, &end); err != nil {
			return 0, false, err
		}
		if end.Rows != p.read.Rows || end.Blocks != p.read.Blocks {
			return 0, false, damagedf("partition %d has %d rows and %d blocks of files, and should have %d and %d", f.partition, p.read.Rows, p.read.Blocks, end.Rows, end.Blocks)
		}
		p.read = end
		return 0, true, nil
	default:
		return 0, false, damagedf("a frame of kind %d in partition %d", f.kind, f.partition)
	}
}

// unexpectedEnd turns io.EOF into ErrTruncated, where the input must not end.
func unexpectedEnd(err error) error {
	if errors.Is(err, io.EOF) {
		return damagedf("%w", ErrTruncated)
	}
	return err
}
