package archive

import (
	"context"
	"io"
	"time"
)

// Storage stores backups and their shared blocks by name. Slashes in a name separate folders. It
// may contain other files too, and is safe for concurrent use.
type Storage interface {
	Opener
	// Prepare makes the storage ready for writing. It creates a missing directory, and removes the
	// leftovers of unfinished Write calls for names outside folders for which ours returns true.
	Prepare(ctx context.Context, ours func(name string) bool) error
	// Write stores the file that write produces. The name appears only once the whole file is
	// durable, and never if write fails. The writer is a File if the storage has such files.
	Write(ctx context.Context, name string, write func(io.Writer) error) error
	// List returns all files outside folders whose names begin with a prefix, sorted, or an error.
	List(ctx context.Context, prefix string) ([]FileInfo, error)
	// Walk calls found for every file in a folder and its subfolders, in any order. That includes the
	// leftovers of unfinished Write calls, whose names have a suffix.
	Walk(ctx context.Context, folder string, found func(FileInfo)) error
	// Remove succeeds if the name does not exist. It returns fs.ErrPermission if it is refused.
	Remove(ctx context.Context, name string) error
	// CloseIdle closes unused connections. The storage stays usable.
	CloseIdle()
}

// FileInfo describes a file in a Storage.
type FileInfo struct {
	Name     string
	Size     int64
	Modified time.Time // by the storage's clock
}
