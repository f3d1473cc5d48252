package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// piece is a block of a file, and its offset in the file.
type piece struct {
	offset int64
	id     store.BlockID
}

// aheadRows is the maximum number of pieces that a Reader loads at once.
const aheadRows = 64

// Reader reads a file, using the context that it was opened with. It implements io.ReadSeekCloser,
// and is not safe for concurrent use.
type Reader struct {
	ctx        context.Context
	cancel     context.CancelFunc
	s          *Service
	file       File
	at         int64      // offset of the next byte
	pieces     []piece    // a window of the file's pieces, in order
	block      block      // the current block
	prefetched chan block // the next block; nil if it is not being fetched
}

// block is the content of a piece, or the error from reading it.
type block struct {
	piece
	data []byte
	err  error
}

// Open opens a file, or returns store.ErrNotFound.
func (s *Service) Open(ctx context.Context, id string) (*Reader, error) {
	ctx = withSession(ctx)
	f, err := s.stat(ctx, id)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	return &Reader{ctx: ctx, cancel: cancel, s: s, file: f}, nil
}

// Seek implements io.Seeker. It reads nothing.
func (r *Reader) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += r.at
	case io.SeekEnd:
		offset += r.file.Size
	}
	if offset < 0 {
		return r.at, errors.New("files: negative seek position")
	}
	r.at = offset
	return offset, nil
}

// Read implements io.Reader. It returns at most the rest of the current block.
func (r *Reader) Read(p []byte) (int, error) {
	if r.at >= r.file.Size {
		return 0, io.EOF
	}
	b, err := r.next(int64(len(p)))
	return copy(p, b), err
}

// Send writes the next n bytes to w, one block at a time, and prefetches the following block. If w
// is an io.ReaderFrom, it reads local blocks directly from their files on disk.
func (r *Reader) Send(w io.Writer, n int64) (sent int64, err error) {
	direct, _ := w.(io.ReaderFrom)
	for n = min(n, r.file.Size-r.at); sent < n; {
		if direct != nil && r.prefetched == nil {
			copied, err := r.copyTo(direct, n-sent)
			if sent += copied; copied > 0 || err != nil {
				if err != nil {
					return sent, err
				}
				continue
			}
		}
		b, err := r.next(n - sent)
		if err != nil {
			return sent, err
		}
		if sent+int64(len(b)) < n {
			r.prefetch()
		}
		written, err := w.Write(b)
		sent += int64(written)
		if err != nil {
			return sent, err
		}
	}
	return sent, nil
}

// Preload fetches the current block unless it is on this node's disk, for a caller that cannot report an error once
// it has begun to send.
func (r *Reader) Preload() error {
	if r.at >= r.file.Size {
		return nil
	}
	if f, _, _ := r.openBlock(); f != nil {
		return f.Close()
	}
	b, err := r.next(1)
	r.at -= int64(len(b))
	return err
}

// openBlock returns the current block's file on disk, or nil if there is none, and the offset of the next byte in it.
func (r *Reader) openBlock() (f *os.File, size, from int64) {
	blocks, ok := r.s.cfg.Blocks.(interface {
		Open(store.BlockID) (f *os.File, size int64)
	})
	if !ok {
		return nil, 0, 0
	}
	i, err := r.find()
	if err != nil {
		return nil, 0, 0 // next will report any error
	}
	f, size = blocks.Open(r.pieces[i].id)
	return f, size, r.at - r.pieces[i].offset
}

// copyTo lets w read up to n bytes of the current block directly from its file on disk. It returns
// 0 if there is no such file.
func (r *Reader) copyTo(w io.ReaderFrom, n int64) (int64, error) {
	f, size, from := r.openBlock()
	if f == nil {
		return 0, nil
	}
	defer f.Close()
	if _, err := f.Seek(from, io.SeekStart); err != nil || from >= size {
		return 0, nil
	}
	copied, err := w.ReadFrom(io.LimitReader(f, min(n, size-from)))
	r.at += copied
	return copied, err
}

// next returns the next bytes of a block, at most n. They are valid until the next call.
func (r *Reader) next(n int64) ([]byte, error) {
	if n <= 0 {
		return nil, nil
	}
	if r.at < r.block.offset || r.at >= r.block.offset+int64(len(r.block.data)) {
		err := r.load()
		if errors.Is(err, store.ErrNotFound) { // the newest pieces may not be here yet
			r.ctx, r.pieces = consistency.Majority(r.ctx), nil
			err = r.load()
		}
		if err != nil {
			return nil, fmt.Errorf("read file %s at %d: %w", r.file.ID, r.at, err)
		}
	}
	b := r.block.data[r.at-r.block.offset:]
	b = b[:min(int64(len(b)), n)]
	r.at += int64(len(b))
	return b, nil
}

// Close implements io.Closer.
func (r *Reader) Close() error {
	r.cancel()
	r.recycle(r.awaitPrefetch())
	r.recycle(r.block)
	r.pieces, r.block = nil, block{}
	return nil
}

// recycle returns a block's buffer to the block store, if the store reuses buffers.
func (r *Reader) recycle(b block) {
	if blocks, ok := r.s.cfg.Blocks.(interface{ Recycle([]byte) }); ok && b.data != nil {
		blocks.Recycle(b.data)
	}
}

// load fetches the block that contains the next byte.
func (r *Reader) load() error {
	i, err := r.find()
	if err != nil {
		return err
	}
	next, got := r.pieces[i], r.awaitPrefetch()
	if got.piece != next || got.data == nil {
		r.recycle(got)
		got = r.get(next)
	}
	if got.err != nil {
		return got.err
	}
	if r.at >= next.offset+int64(len(got.data)) {
		return fmt.Errorf("%w: the file was deleted during the read", store.ErrNotFound)
	}
	r.recycle(r.block)
	r.block = got
	return nil
}

func (r *Reader) get(p piece) block {
	data, err := r.s.cfg.Blocks.Get(r.ctx, p.id)
	return block{p, data, err}
}

// prefetch starts fetching the block after the current one, if its id is known.
func (r *Reader) prefetch() {
	i := slices.Index(r.pieces, r.block.piece) + 1
	if r.prefetched != nil || i == 0 || i == len(r.pieces) {
		return
	}
	prefetched, next := make(chan block, 1), r.pieces[i]
	r.prefetched = prefetched
	go func() { prefetched <- r.get(next) }()
}

// awaitPrefetch waits for the block being prefetched, if any, and returns it.
func (r *Reader) awaitPrefetch() (b block) {
	if r.prefetched != nil {
		b, r.prefetched = <-r.prefetched, nil
	}
	return b
}

// find returns the index in r.pieces of the piece that contains the next byte: the last one that
// starts at or before it.
func (r *Reader) find() (int, error) {
	for i, p := range r.pieces {
		if p.offset <= r.at && r.at < r.end(i) {
			return i, nil
		}
	}
	begin := r.at
	if begin > 0 {
		at, err := r.scan(schema.PieceAt(r.file.ID, r.at))
		if err != nil {
			return 0, err
		}
		begin = at[0].offset
	}
	var err error
	r.pieces, err = r.scan(schema.Pieces(r.file.ID, begin, aheadRows))
	return 0, err
}

// end returns where a piece ends, or where it begins if that is not known.
func (r *Reader) end(i int) int64 {
	switch {
	case i+1 < len(r.pieces):
		return r.pieces[i+1].offset
	case len(r.pieces) < aheadRows: // the last of the file
		return r.file.Size
	}
	return r.pieces[i].offset
}

// scan returns the pieces of a range, and store.ErrNotFound if there are none.
func (r *Reader) scan(rows store.Range) ([]piece, error) {
	entries, err := r.s.cfg.Rows.Scan(r.ctx, rows)
	if err != nil {
		return nil, err
	}
	if len(entries) == 0 {
		return nil, fmt.Errorf("%w: the file was deleted during the read", store.ErrNotFound)
	}
	pieces := make([]piece, len(entries))
	for i, e := range entries {
		_, offset, block, err := schema.SplitPiece(e.Key)
		if err != nil {
			return nil, err
		}
		id, err := store.ParseBlockID(block)
		if err != nil {
			return nil, err
		}
		pieces[i] = piece{offset, id}
	}
	return pieces, nil
}
