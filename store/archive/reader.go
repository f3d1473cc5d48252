package archive

import (
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/zeebo/xxh3"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// Reader reads an archive from its beginning and verifies everything it reads.
type Reader struct {
	in      *frames
	decoder *zstd.Decoder
	part    partitionReader
	within  bool // inside a partition
	read    Summary
	seen    map[store.Partition]*causal.Vector
	digest  *xxh3.Hasher

	stored   *Stored // the source of shared blocks, or nil
	fetched  []Block // shared blocks that Next has yet to return
	onlyRows bool
}

// NewReader returns a Reader that has read the header of an archive. For an encrypted archive, r
// must be a *Stored. For one with shared blocks, it can also be an *os.File.
func NewReader(r io.Reader) (*Reader, error) {
	in := &input{r: r}
	var magic [len(Magic)]byte
	switch _, err := io.ReadFull(in, magic[:]); {
	case err != nil && in.failed != nil:
		return nil, in.failed
	case string(magic[:]) == ageMagic[:len(Magic)]:
		return nil, ErrEncrypted
	case string(magic[:]) != Magic:
		return nil, ErrNoArchive
	}
	decoder, err := newDecoder()
	if err != nil {
		return nil, err
	}
	a := &Reader{
		in: &frames{r: in, at: int64(len(magic))}, decoder: decoder,
		part: partitionReader{decoder: decoder}, seen: map[store.Partition]*causal.Vector{}, digest: xxh3.New(),
	}
	a.stored = storedOf(r)
	if err := a.header(); err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

func (a *Reader) header() error {
	f, err := a.next()
	if err != nil {
		return err
	}
	if f.kind != kindHeader {
		return damagedf("it does not begin with a header")
	}
	if err := decode(f.body, &a.read.Header); err != nil {
		return err
	}
	if f := a.read.Header.Format; f < versionRows || f > versionShared {
		return fmt.Errorf("%w: %d; this release reads %d to %d", ErrVersion, f, versionRows, versionShared)
	}
	if a.read.Header.PartitionBits > 16 {
		return damagedf("a ring of 2^%d partitions", a.read.Header.PartitionBits)
	}
	return nil
}

// Close releases the decoder. It does not close the underlying reader.
func (a *Reader) Close() { a.decoder.Close() }

// Header returns the archive's header.
func (a *Reader) Header() Header { return a.read.Header }

// Vector returns the writes that the rows of a partition reflect, or nil if the Reader has not met the partition.
func (a *Reader) Vector(p store.Partition) *causal.Vector { return a.seen[p] }

// SkipContent makes Next return only blocks of rows. Shared blocks are then not read at all.
func (a *Reader) SkipContent() { a.onlyRows = true }

// next reads a frame. The end of the input is an error.
func (a *Reader) next() (frame, error) {
	f, err := a.in.next()
	if err != nil {
		return frame{}, unexpectedEnd(err)
	}
	if f.kind != kindTrailer {
		_, _ = a.digest.Write(f.checksum()) // a hash never fails
	}
	return f, nil
}

// Next returns the next block. It returns io.EOF when the whole archive has been
// read and matches its trailer.
func (a *Reader) Next() (Block, error) {
	for len(a.fetched) == 0 {
		f, err := a.next()
		if err != nil {
			return Block{}, err
		}
		if !a.within {
			if err := a.between(f); err != nil {
				return Block{}, err
			}
			continue
		}
		rows, ended, err := a.part.follow(f)
		if err != nil {
			return Block{}, err
		}
		if ended {
			a.within = false
			a.read.add(a.part.read)
			continue
		}
		if f.kind == kindRows || !a.onlyRows {
			return Block{Partition: f.partition, Rows: rows, Frame: f.raw}, nil
		}
	}
	block := a.fetched[0]
	a.fetched = a.fetched[1:]
	return block, nil
}

// between handles a frame outside a partition.
func (a *Reader) between(f frame) error {
	switch f.kind {
	case kindTrailer:
		return a.end(f)
	case kindShared:
		return a.fetch(f)
	}
	return a.enter(f)
}

// add counts a partition that was read or written.
func (s *Summary) add(p endRecord) {
	s.Partitions++
	s.Rows += p.Rows
	s.Blocks += p.Blocks
	s.Lacking += p.Lacking
}

func (a *Reader) enter(f frame) error {
	if err := a.part.begin(f); err != nil {
		return err
	}
	if int(f.partition) >= a.read.Header.Partitions() || a.seen[f.partition] != nil {
		return damagedf("partition %d is duplicated or out of range", f.partition)
	}
	a.seen[f.partition], a.within = a.part.head.Vector, true
	return nil
}

// end checks the trailer against what was read. It returns io.EOF if they match.
func (a *Reader) end(f frame) error {
	var t trailerRecord
	if err := decode(f.body, &t); err != nil {
		return err
	}
	sum := a.digest.Sum128().Bytes()
	if t.Partitions != a.read.Partitions || t.Rows != a.read.Rows || string(t.Frames) != string(sum[:]) {
		return damagedf("it holds %d partitions and %d rows, and should hold %d and %d", a.read.Partitions, a.read.Rows, t.Partitions, t.Rows)
	}
	if _, err := a.in.next(); errors.Is(err, ErrReading) {
		return err
	} else if !errors.Is(err, io.EOF) {
		return damagedf("unexpected data after the end, at byte %d", a.in.at)
	}
	a.read.Bytes, a.read.Digest = a.in.at, fmt.Sprintf("%x", sum)
	return io.EOF
}

// Verify reads a whole archive and returns a summary of its content.
func Verify(r io.Reader) (Summary, error) {
	a, err := NewReader(r)
	if err != nil {
		return Summary{}, err
	}
	defer a.Close()
	return a.Finish()
}

// Finish reads the rest of the archive, and returns a summary of its content.
func (a *Reader) Finish() (Summary, error) {
	for {
		_, err := a.Next()
		if errors.Is(err, io.EOF) {
			return a.read, nil
		}
		if err != nil {
			return Summary{}, err
		}
	}
}
