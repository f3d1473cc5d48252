package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"grapevine/store"
)

// Opener opens files by name.
type Opener interface {
	// Open returns fs.ErrNotExist if the name does not exist. The reader returns io.EOF only at the
	// end of the file, and another error if the transfer fails.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
}

// Stored is a backup that is open for reading. It yields the archive, decrypted if necessary, and
// a Reader that is given a Stored also reads the backup's shared blocks.
type Stored struct {
	// SkipDamagedBlocks makes a Reader count the shared blocks that are missing or damaged as
	// lacking, instead of failing.
	SkipDamagedBlocks bool

	ctx        context.Context
	from       Opener
	name       string
	identities Identities

	file  io.Closer
	plain io.Reader
	begun bool // something was read from plain
}

// Open opens a backup, which can be read until ctx ends. If it is encrypted and no identity fits,
// Open returns ErrEncrypted or ErrIdentity.
func Open(ctx context.Context, from Opener, name string, identities Identities) (*Stored, error) {
	s := &Stored{ctx: ctx, from: from, name: name, identities: identities}
	if err := s.open(); err != nil {
		return nil, err
	}
	return s, nil
}

func (s *Stored) open() error {
	file, err := s.from.Open(s.ctx, s.name)
	if err != nil {
		return err
	}
	plain, err := s.identities.decrypt(file)
	if err != nil {
		_ = file.Close() // it was only read
		return err
	}
	s.file, s.plain, s.begun = file, plain, false
	return nil
}

// Read implements io.Reader.
func (s *Stored) Read(b []byte) (int, error) {
	s.begun = true
	return s.plain.Read(b)
}

// Seek implements io.Seeker, for the start only. It opens the file again.
func (s *Stored) Seek(offset int64, whence int) (int64, error) {
	if offset != 0 || whence != io.SeekStart {
		return 0, errors.New("archive: a backup can only be read from its start")
	}
	if !s.begun {
		return 0, nil
	}
	_ = s.file.Close() // it was only read
	return 0, s.open()
}

// Close implements io.Closer.
func (s *Stored) Close() error { return s.file.Close() }

// storedOf returns the source of the shared blocks of the archive in r, or nil. For a file it is the
// directory, so that users of the Go client can restore a scheduled backup.
func storedOf(r io.Reader) *Stored {
	if f, ok := r.(*os.File); ok {
		return &Stored{ctx: context.Background(), from: folder{os.DirFS(filepath.Dir(f.Name()))}}
	}
	s, _ := r.(*Stored)
	return s
}

type folder struct{ files fs.FS }

// Open implements Opener.
func (f folder) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return f.files.Open(name)
}

// block returns the content of a shared block.
func (s *Stored) block(cluster string, r Reference) ([]byte, error) {
	stored, err := ReadShared(s.ctx, s.from, cluster, r.Name)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(stored, []byte(ageMagic)) {
		var data []byte
		if data, err = s.identities.unseal(stored); err == nil && store.BlockIDOf(data) == r.ID {
			return data, nil
		}
	}
	switch {
	case store.BlockIDOf(stored) == r.ID: // it is not encrypted, or a user has uploaded an age file
		return stored, nil
	case errors.Is(err, ErrEncrypted), errors.Is(err, ErrIdentity):
		return nil, err
	}
	return nil, damagedf("%w: %s has other content", ErrBlock, r.Name.Path(cluster))
}

// maxShared is the maximum size of a shared block as it is stored.
const maxShared = 2 * maxBlock

// ReadShared returns a shared block as it is stored, after comparing it with the checksum in its
// name. That needs no identity. The error wraps ErrBlock if the block is missing or damaged.
func ReadShared(ctx context.Context, from Opener, cluster string, name SharedName) ([]byte, error) {
	f, err := from.Open(ctx, name.Path(cluster))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, damagedf("%w: %s is missing", ErrBlock, name.Path(cluster))
	}
	if err != nil {
		return nil, reading(err)
	}
	defer f.Close()
	stored, err := io.ReadAll(io.LimitReader(f, maxShared))
	if err != nil {
		return nil, reading(err)
	}
	if NewSharedName(name.Key(), name.Batch(), stored) != name {
		return nil, damagedf("%w: %s has the wrong checksum", ErrBlock, name.Path(cluster))
	}
	return stored, nil
}

// input keeps the failure of a source, such as a connection that is cut off, from being taken for
// the end of the file. Only io.EOF itself is the end.
type input struct {
	r      io.Reader
	failed error
}

// Read implements io.Reader.
func (in *input) Read(b []byte) (int, error) {
	if in.failed != nil {
		return 0, in.failed
	}
	n, err := in.r.Read(b)
	if err == nil || err == io.EOF {
		return n, err
	}
	in.failed = reading(err)
	return n, in.failed
}

// reading marks an error of a source.
func reading(err error) error {
	if errors.Is(err, ErrReading) || errors.Is(err, ErrDamaged) {
		return err
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // callers would take it for the end
		err = errors.New(err.Error())
	}
	return fmt.Errorf("%w: %w", ErrReading, err)
}
