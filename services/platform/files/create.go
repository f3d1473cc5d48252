package files

import (
	"context"
	"crypto/md5" // for S3's ETag, not for security
	"errors"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// inFlight is the maximum number of an upload's blocks in memory.
const inFlight = 4

// ErrTooSlow is returned if the content takes longer than UnreferencedTTL to arrive, since nothing
// refers to a file until it is complete.
var ErrTooSlow = errors.New("files: the content took too long to arrive")

// Create reads r to its end and stores the content as a file in the slot of owner, which can be any
// id. It fails with ErrTooLarge if there are more than limit bytes. The file is deleted after a day
// unless it is kept with Keep; Create fails with ErrTooSlow if reading r takes longer than that.
// The write that completes the file also sets the given fields of its row.
func (s *Service) Create(ctx context.Context, owner string, r io.Reader, limit int64, fields ...store.FieldValue) (File, error) {
	return s.CreateWith(ctx, owner, r, limit, func(string) []store.Mutation { return nil }, fields...)
}

// CreateWith is like Create. The write that completes the file also has the rows that under returns for its id.
func (s *Service) CreateWith(
	ctx context.Context, owner string, r io.Reader, limit int64,
	under func(id string) []store.Mutation, fields ...store.FieldValue,
) (File, error) {
	d, err := s.draft(owner)
	if err != nil {
		return File{}, err
	}
	fields = append(slices.Clip(fields), schema.Text(schema.FieldOwner, owner))
	return s.create(ctx, d, r, limit, func(ctx context.Context, f File) error {
		d.pieces = append(d.pieces, under(f.ID)...) // nothing else uses the draft any more
		return d.finish(ctx, f, fields...)
	})
}

// CreateAs is like Create, for a file whose id is given. Its fields may depend on its size.
func (s *Service) CreateAs(ctx context.Context, id string, r io.Reader, limit int64, fields func(File) []store.FieldValue) (File, error) {
	d := &draft{s: s, id: id}
	return s.create(ctx, d, r, limit, func(ctx context.Context, f File) error { return d.finish(ctx, f, fields(f)...) })
}

// CreateFor is like Create, for a file that is referenced immediately. The caller writes the
// returned mutations together with the row that refers to the file. They complete the file and mark
// it as kept.
func (s *Service) CreateFor(ctx context.Context, owner string, r io.Reader, limit int64) (f File, rest []store.Mutation, err error) {
	d, err := s.draft(owner)
	if err != nil {
		return File{}, nil, err
	}
	f, err = s.create(ctx, d, r, limit, func(_ context.Context, f File) error {
		rest = d.finalMutations(f)
		return nil
	})
	return f, rest, err
}

// CheckWritable returns store.ErrAlone if the node knows that it cannot store a file on enough disks. Create checks
// that before it reads. Call it first if you take the content before Create does.
func (s *Service) CheckWritable(ctx context.Context) error {
	if s.cfg.CheckWritable == nil {
		return nil
	}
	return s.cfg.CheckWritable(ctx)
}

func (s *Service) create(ctx context.Context, d *draft, r io.Reader, limit int64, finish func(context.Context, File) error) (File, error) {
	if err := s.CheckWritable(ctx); err != nil {
		return File{}, err
	}
	ctx, cancel := context.WithTimeoutCause(withSession(ctx), UnreferencedTTL, ErrTooSlow)
	defer cancel()
	f, err := s.fill(ctx, d, r, limit)
	if err == nil {
		err = finish(ctx, f)
	}
	if err != nil {
		d.abandon(ctx)
		return File{}, err
	}
	return f, nil
}

// fill stores the content in blocks, and adds their pieces to the draft.
func (s *Service) fill(ctx context.Context, d *draft, r io.Reader, limit int64) (File, error) {
	f := File{ID: d.id}
	sum := md5.New()
	isPurged := func(...string) bool { return false }
	if s.cfg.Purged != nil {
		isPurged = s.cfg.Purged(ctx)
	}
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
			_ = puts.Wait() // err is at least as informative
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
			} else if isPurged(id.String()) {
				return store.ErrPurged
			}
			return d.add(putting, offset, id.String())
		})
	}
	f.MD5 = sum.Sum(nil)
	return f, puts.Wait()
}

// readBlock fills b, or returns r's error. With io.ReadFull, a short last block would be
// indistinguishable from a truncated request body: both return io.ErrUnexpectedEOF.
func readBlock(r io.Reader, b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var more int
		more, err = r.Read(b[n:])
		n += more
	}
	return n, err
}
