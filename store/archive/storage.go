package archive

import (
	"context"
	"io"
)

// Storage stores backups by name. It may contain other files too.
type Storage interface {
	// Prepare makes the storage ready for writing. It creates a missing directory, and removes the
	// leftovers of unfinished Write calls for names for which ours returns true.
	Prepare(ctx context.Context, ours func(name string) bool) error
	// Write stores the file that write produces. The name appears only once the whole file is
	// durable, and never if anything fails.
	Write(ctx context.Context, name string, write func(File) error) error
	// Open opens a backup. It returns fs.ErrNotExist if the name does not exist.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns all names that begin with a prefix, sorted, or an error.
	List(ctx context.Context, prefix string) ([]string, error)
	Remove(ctx context.Context, name string) error
}
