package archive

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/zeebo/xxh3"

	"grapevine/store"
)

// File is the destination of an archive, for example an *os.File.
type File interface {
	io.Writer
	io.Seeker
	Truncate(size int64) error
}

// Committer is a File that is notified when the data written so far is final and will not be
// truncated. It can then send that data on.
type Committer interface {
	File
	Commit() error
}

// Writer writes an archive.
type Writer struct {
	file    File
	out     *bufio.Writer
	size    int64
	written Summary
	digest  *xxh3.Hasher    // over the checksums of all frames
	sharer  *Sharer         // nil unless file content is stored outside the archive
	used    []store.BlockID // by the partition that is being added
}

// NewWriter begins an archive in an empty file.
func NewWriter(f File, h Header) (*Writer, error) { return NewSharingWriter(f, h, nil) }

// NewSharingWriter begins an archive whose file content s stores, so the streams given to Add should
// contain only rows. If s is nil, it is NewWriter.
func NewSharingWriter(f File, h Header, s *Sharer) (*Writer, error) {
	w := &Writer{sharer: s, file: f, out: bufio.NewWriterSize(f, blockSize), digest: xxh3.New()}
	h.Format, h.Taken = versionRows, h.Taken.UTC()
	if h.Files {
		h.Format = versionFiles
	}
	if s != nil {
		h.Format, h.Files = versionShared, true
	}
	w.written.Header = h
	if _, err := w.out.WriteString(Magic); err != nil {
		return nil, writing(err)
	}
	w.size = int64(len(Magic))
	if err := w.record(kindHeader, 0, h); err != nil {
		return nil, err
	}
	return w, w.commit()
}

// Add reads a partition from a node's stream, verifies it, and writes its frames
// unchanged. If it fails, nothing of the partition remains in the file. The stream must
// contain the partition want and no other.
func (w *Writer) Add(stream io.Reader, want store.Partition) (rows int64, err error) {
	size, digest := w.size, *w.digest
	read, err := w.copy(&frames{r: stream}, want)
	if err != nil {
		*w.digest = digest
		return 0, errors.Join(err, w.truncate(size))
	}
	w.written.add(read)
	if err := w.share(want); err != nil {
		return 0, err
	}
	return read.Rows, w.commit()
}

// commit flushes the buffer and marks the data written so far as final.
func (w *Writer) commit() error {
	err := w.out.Flush()
	if s, ok := w.file.(Committer); ok && err == nil {
		err = s.Commit()
	}
	if err != nil {
		return writing(err)
	}
	return nil
}

func (w *Writer) copy(in *frames, want store.Partition) (read endRecord, err error) {
	decoder, err := newDecoder()
	if err != nil {
		return read, err
	}
	defer decoder.Close()
	p := partitionReader{decoder: decoder}
	if w.sharer != nil {
		w.used = w.used[:0]
		p.found = func(row store.Key) {
			if id, ok := w.sharer.Uses(row); ok {
				w.used = append(w.used, id)
			}
		}
	}
	f, err := in.next()
	if err != nil {
		return read, unexpectedEnd(err)
	}
	if err := p.begin(f); err != nil {
		return read, err
	}
	if f.partition != want {
		return read, damagedf("the stream contains partition %d instead of %d", f.partition, want)
	}
	for ended := false; ; {
		if err := w.writeFrame(f); err != nil || ended {
			return p.read, err
		}
		if f, err = in.next(); err != nil {
			return read, unexpectedEnd(err)
		}
		if _, ended, err = p.follow(f); err != nil {
			return read, err
		}
	}
}

// truncate truncates the file to an earlier size.
func (w *Writer) truncate(size int64) error {
	w.out.Reset(w.file)
	if err := w.file.Truncate(size); err != nil {
		return writing(err)
	}
	w.size = size
	if _, err := w.file.Seek(size, io.SeekStart); err != nil {
		return writing(err)
	}
	return nil
}

// Close writes the trailer and returns a summary of the archive. It neither syncs nor
// closes the file.
func (w *Writer) Close() (Summary, error) {
	sum := w.digest.Sum128().Bytes()
	err := w.record(kindTrailer, 0, trailerRecord{Partitions: w.written.Partitions, Rows: w.written.Rows, Frames: sum[:]})
	if err == nil {
		err = w.commit()
	}
	if err != nil {
		return Summary{}, err
	}
	w.written.Bytes, w.written.Digest = w.size, fmt.Sprintf("%x", sum)
	return w.written, nil
}

func (w *Writer) record(k kind, p store.Partition, record any) error {
	body, err := encode(record)
	if err != nil {
		return err
	}
	b, err := appendFrame(nil, k, p, 0, body)
	if err != nil {
		return err
	}
	return w.writeFrame(frame{raw: b})
}

// writeFrame writes a frame unchanged.
func (w *Writer) writeFrame(f frame) error {
	if _, err := w.out.Write(f.raw); err != nil {
		return writing(err)
	}
	w.size += int64(len(f.raw))
	_, _ = w.digest.Write(f.checksum()) // a hash never fails
	return nil
}

func writing(err error) error { return fmt.Errorf("%w: %w", ErrWriting, err) }
