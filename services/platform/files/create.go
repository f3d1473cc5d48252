package files

import (
	"context"
	"crypto/md5" // the ETag of S3, not a proof of anything
	"errors"
	"io"

	"golang.org/x/sync/errgroup"

	"grapevine/store"
)

// inFlight bounds the blocks of an upload that are in memory.
const inFlight = 4

// ErrTooSlow is returned for content that takes longer than LooseLife to arrive: until it is
// complete, nothing refers to it.
var ErrTooSlow = errors.New("files: the content took too long to arrive")

// Create reads r to its end and keeps the content as a file in the slot of owner, which is the
// id of anything. It fails with ErrTooLarge if there are more than limit bytes. Until the file
// is kept, it goes after a day; it fails with ErrTooSlow if r takes longer.
func (s *Service) Create(ctx context.Context, owner string, r io.Reader, limit int64) (File, error) {
	return s.create(ctx, owner, r, limit, (*draft).finish)
}

// CreateFor is Create for a file that something refers to at once. The file exists when the
// returned mutations have been written, together with the row that refers to it. They keep it.
func (s *Service) CreateFor(ctx context.Context, owner string, r io.Reader, limit int64) (f File, rest []store.Mutation, err error) {
	f, err = s.create(ctx, owner, r, limit, func(d *draft, _ context.Context, f File) error {
		rest = d.rest(f)
		return nil
	})
	return f, rest, err
}

func (s *Service) create(ctx context.Context, owner string, r io.Reader, limit int64, finish func(*draft, context.Context, File) error) (File, error) {
	ctx, cancel := context.WithTimeoutCause(remembering(ctx), LooseLife, ErrTooSlow)
	defer cancel()
	d, err := s.draft(owner)
	if err != nil {
		return File{}, err
	}
	f, err := s.fill(ctx, d, r, limit)
	if err == nil {
		err = finish(d, ctx, f)
	}
	if err != nil {
		d.abandon(ctx)
		return File{}, err
	}
	return f, nil
}

// fill puts the content into blocks, and what uses them into the draft.
func (s *Service) fill(ctx context.Context, d *draft, r io.Reader, limit int64) (File, error) {
	f := File{ID: d.id}
	sum := md5.New()
	puts, putting := errgroup.WithContext(ctx)
	puts.SetLimit(inFlight)
	for end := false; !end; {
		buffer := s.buffers.Get().(*[store.MaxBlock]byte)
		n, err := readBlock(r, buffer[:])
		data, offset := buffer[:n], f.Size
		f.Size += int64(n)
		end = errors.Is(err, io.EOF)
		switch {
		case f.Size > limit:
			err = ErrTooLarge
		case end || err == nil:
			err = context.Cause(putting)
		}
		if err != nil {
			s.buffers.Put(buffer)
			_ = puts.Wait() // err says more, or the same
			return f, err
		}
		if n == 0 {
			s.buffers.Put(buffer)
			break
		}
		sum.Write(data)
		puts.Go(func() error {
			defer s.buffers.Put(buffer)
			id, err := s.cfg.Blocks.Put(putting, data)
			if err != nil {
				return err
			}
			return d.add(putting, offset, id.String())
		})
	}
	f.MD5 = sum.Sum(nil)
	return f, puts.Wait()
}

// readBlock fills b, or returns the error of r. With io.ReadFull, a short last block could not be
// told from the body of a request that broke off: both are io.ErrUnexpectedEOF.
func readBlock(r io.Reader, b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var more int
		more, err = r.Read(b[n:])
		n += more
	}
	return n, err
}
