package backupstore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"grapevine/store/archive"
)

// directory is an archive.Storage in a file system.
type directory string

// part separates the name of an unfinished file from its random suffix.
const part = ".part-"

// Prepare implements archive.Storage.
func (d directory) Prepare(_ context.Context, ours func(name string) bool) error {
	if err := os.MkdirAll(string(d), 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(string(d))
	for _, e := range entries {
		if name, _, ok := strings.Cut(e.Name(), part); ok && ours(name) {
			err = errors.Join(err, os.Remove(filepath.Join(string(d), e.Name())))
		}
	}
	return err
}

// Write implements archive.Storage.
func (d directory) Write(ctx context.Context, name string, write func(io.Writer) error) error {
	file, err := d.file(ctx, name)
	if err != nil {
		return err
	}
	if err := d.makeFolder(filepath.Dir(name)); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+part+"*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // no effect after the rename
	err = write(f)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), file); err != nil {
		return err
	}
	return syncEntries(filepath.Dir(file))
}

// file returns the path of a name, or an error if ctx has ended. Names can come from a backup, and
// must not lead out of the directory.
func (d directory) file(ctx context.Context, name string) (string, error) {
	if !filepath.IsLocal(name) {
		return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrInvalid}
	}
	return filepath.Join(string(d), name), ctx.Err()
}

// makeFolder durably creates a folder and those above it, but not the directory itself.
func (d directory) makeFolder(folder string) error {
	dir := filepath.Join(string(d), folder)
	if _, err := os.Stat(dir); err == nil || folder == "." {
		return nil
	}
	if err := d.makeFolder(filepath.Dir(folder)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncEntries(filepath.Dir(dir))
}

// syncEntries makes changes to a directory's entries durable.
func syncEntries(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Open implements archive.Storage.
func (d directory) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	file, err := d.file(ctx, name)
	if err != nil {
		return nil, err
	}
	return os.Open(file)
}

// List implements archive.Storage. A directory that does not exist yet counts as empty.
func (d directory) List(ctx context.Context, prefix string) ([]archive.FileInfo, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var files []archive.FileInfo
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasPrefix(e.Name(), prefix) && !strings.Contains(e.Name(), part) {
			err = errors.Join(err, d.visit(e.Name(), func(f archive.FileInfo) { files = append(files, f) }))
		}
	}
	return files, err
}

// visit calls found for a file, unless it has been removed since it was listed.
func (d directory) visit(name string, found func(archive.FileInfo)) error {
	info, err := os.Stat(filepath.Join(string(d), name))
	if err == nil {
		found(archive.FileInfo{Name: name, Size: info.Size(), Modified: info.ModTime()})
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// Walk implements archive.Storage.
func (d directory) Walk(ctx context.Context, folder string, found func(archive.FileInfo)) error {
	dir, err := d.file(ctx, folder)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if name := folder + "/" + e.Name(); e.IsDir() {
			err = d.Walk(ctx, name, found)
		} else {
			err = d.visit(name, found)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Remove implements archive.Storage. The removal is durable, so that a power failure cannot bring
// back a backup whose blocks were removed after it.
func (d directory) Remove(ctx context.Context, name string) error {
	file, err := d.file(ctx, name)
	if err != nil {
		return err
	}
	if err := os.Remove(file); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return syncEntries(filepath.Dir(file))
}

// CloseIdle implements archive.Storage.
func (directory) CloseIdle() {}
