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
func (d directory) Write(_ context.Context, name string, write func(archive.File) error) error {
	f, err := os.CreateTemp(string(d), name+part+"*")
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
	if err := os.Rename(f.Name(), filepath.Join(string(d), name)); err != nil {
		return err
	}
	return d.sync()
}

// sync makes changes to the directory's entries durable.
func (d directory) sync() error {
	f, err := os.Open(string(d))
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// Open implements archive.Storage.
func (d directory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(filepath.Join(string(d), name))
}

// List implements archive.Storage. A directory that does not exist yet counts as empty.
func (d directory) List(ctx context.Context, prefix string) ([]string, error) {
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
	var names []string
	for _, e := range entries {
		if e.Type().IsRegular() && strings.HasPrefix(e.Name(), prefix) && !strings.Contains(e.Name(), part) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// Remove implements archive.Storage.
func (d directory) Remove(_ context.Context, name string) error {
	return os.Remove(filepath.Join(string(d), name))
}
