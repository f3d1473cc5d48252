package archive

import (
	"context"
	"io"
)

// Depot keeps backups under their names. It may have other files too.
type Depot interface {
	// Prepare makes the depot ready for writing: it creates a missing directory, and
	// removes what unfinished calls of Write have left of names for which ours returns
	// true.
	Prepare(ctx context.Context, ours func(name string) bool) error
	// Write keeps what write puts into a file. The name appears when all of it is stored
	// durably, and not at all if anything fails.
	Write(ctx context.Context, name string, write func(File) error) error
	// Open returns fs.ErrNotExist if there is nothing of that name.
	Open(ctx context.Context, name string) (io.ReadCloser, error)
	// List returns all names that begin with a prefix, sorted, or an error.
	List(ctx context.Context, prefix string) ([]string, error)
	Remove(ctx context.Context, name string) error
}
