package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"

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
	folders    [256]struct {
		once  sync.Once
		names []SharedName
	}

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

// Decrypted returns a Stored for a file that is encrypted, and otherwise the file itself.
func Decrypted(ctx context.Context, file io.ReadSeeker, identities Identities) (io.ReadSeeker, error) {
	if _, isOpen := file.(*Stored); isOpen {
		return file, nil
	}
	from := rewinding{file: file}
	if f, ok := file.(*os.File); ok {
		from.folder = folderOf(f)
	}
	if _, err := Open(ctx, from, "", Identities{}); !errors.Is(err, ErrEncrypted) {
		return file, err
	}
	return Open(ctx, from, "", identities)
}

// rewinding opens one file again and again, under the empty name.
type rewinding struct {
	folder // has its shared blocks; zero if that is unknown
	file   io.ReadSeeker
}

// Open implements Opener.
func (r rewinding) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	switch {
	case name == "":
		_, err := r.file.Seek(0, io.SeekStart)
		return io.NopCloser(r.file), err
	case r.files == nil:
		return nil, ErrShared
	}
	return r.folder.Open(ctx, name)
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
	if err := s.ctx.Err(); err != nil {
		return 0, err
	}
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
		return &Stored{ctx: context.Background(), from: folderOf(f)}
	}
	s, _ := r.(*Stored)
	return s
}

type folder struct{ files fs.FS }

func folderOf(f *os.File) folder { return folder{os.DirFS(filepath.Dir(f.Name()))} }

// Open implements Opener.
func (f folder) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return f.files.Open(name)
}

// Walk is like Storage.Walk, with names only, and without subfolders.
func (f folder) Walk(_ context.Context, name string, found func(FileInfo)) error {
	entries, _ := fs.ReadDir(f.files, name) // it may not exist
	for _, e := range entries {
		found(FileInfo{Name: name + "/" + e.Name()})
	}
	return nil
}

// block returns the content of a shared block. If the copy that the backup names is bad, it uses one that a later backup has stored.
func (s *Stored) block(cluster string, r Reference) ([]byte, error) {
	data, bad := s.readCopy(cluster, r)
	if !errors.Is(bad, ErrBlock) {
		return data, bad
	}
	for _, name := range s.neighbours(cluster, r.Name) {
		if name.Key() != r.Name.Key() || name == r.Name {
			continue
		}
		if data, err := s.readCopy(cluster, Reference{r.ID, name}); !errors.Is(err, ErrBlock) {
			return data, err
		}
	}
	return nil, bad
}

// neighbours returns the blocks in the folder of one. Each folder is listed once.
func (s *Stored) neighbours(cluster string, of SharedName) []SharedName {
	listed := &s.folders[of[0]]
	listed.once.Do(func() {
		storage, ok := s.from.(interface {
			Walk(context.Context, string, func(FileInfo)) error
		})
		if !ok {
			return
		}
		_ = storage.Walk(s.ctx, path.Dir(of.Path(cluster)), func(f FileInfo) { // the caller reports the bad copy
			if name, ok := ParseSharedName(f.Name); ok {
				listed.names = append(listed.names, name)
			}
		})
	})
	return listed.names
}

func (s *Stored) readCopy(cluster string, r Reference) ([]byte, error) {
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
	return nil, badBlock(cluster, r.Name, "has other content")
}

// maxShared is the maximum size of a shared block as it is stored.
const maxShared = 2 * maxBlock

// ReadShared returns a shared block as it is stored, after comparing it with the checksum in its
// name. That needs no identity. The error wraps ErrBlock if the block is missing or damaged.
func ReadShared(ctx context.Context, from Opener, cluster string, name SharedName) ([]byte, error) {
	f, err := from.Open(ctx, name.Path(cluster))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, badBlock(cluster, name, "is missing")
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
		return nil, badBlock(cluster, name, "has the wrong checksum")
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
