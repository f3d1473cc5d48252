package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"grapevine/node/ops/backups"
	"grapevine/store/archive"
	"grapevine/store/backupstore"
)

// stdioName is the file name that stands for standard input or output.
const stdioName = "-"

// storageOf returns the storage that holds a backup, and the backup's name in it.
func storageOf(file string) (archive.Storage, string, error) {
	at, err := archive.ParseLocation(file)
	if err != nil {
		return nil, "", usage{fmt.Errorf("%q %w", file, err)}
	}
	var name string
	if at.Bucket == "" {
		at.Dir, name = filepath.Dir(file), filepath.Base(file)
	} else {
		slash := strings.LastIndex(at.Prefix, "/")
		at.Prefix, name = at.Prefix[:max(0, slash)], at.Prefix[slash+1:]
	}
	if name == "" {
		return nil, "", usage{fmt.Errorf("%q has no file name; add one, such as s3://%s/monday.gvb", file, at.Bucket)}
	}
	kept, err := backupstore.Open(at)
	if err != nil {
		return nil, "", usage{err}
	}
	return kept, name, nil
}

// locationOf reverses storageOf.
func locationOf(storage, name string) string {
	if bucket, query, ok := strings.Cut(storage, "?"); ok && strings.Contains(bucket, "://") {
		return locationOf(bucket, name) + "?" + query
	}
	return strings.TrimSuffix(storage, "/") + "/" + name
}

// reportDamage tells the cluster that made a scheduled backup if err is damage in it.
func (c *console) reportDamage(file string, err error) {
	if kept, name, invalid := storageOf(file); invalid == nil && backups.ReportDamage(c.ctx, kept, name, err) {
		fmt.Fprintln(c.err, "The damage is now marked in the catalog. If the cluster is running, it replaces what it can, starting within a minute for its newest backup.")
	}
}

// withStorageAdvice adds advice to an error from backup storage.
func withStorageAdvice(err error) error {
	do := "choose a file in a writable directory, on a disk with free space"
	if !errors.As(err, new(*fs.PathError)) {
		do = "check the bucket name, the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY and, for providers other than Amazon, ?endpoint=URL"
	}
	return &hinted{err, do}
}

// openBackup opens the backup in a file, in a bucket or on standard input.
// Pass the result itself to archive.NewReader, which then also reads the shared blocks.
func openBackup(c *console, location string, identities archive.Identities) (_ *archive.Stored, err error) {
	var from archive.Opener = &standardInput{}
	name := location
	if location != stdioName {
		if from, name, err = storageOf(location); err != nil {
			return nil, err
		}
	}
	f, err := archive.Open(c.ctx, from, name, identities)
	switch {
	case err == nil:
		return f, nil
	case errors.As(err, new(*fs.PathError)):
		return nil, &hinted{err, "specify a file written by grapevine backup"}
	}
	if explained := withInvalidBackupAdvice(location, err); !errors.Is(err, explained) {
		return nil, explained
	}
	return nil, withStorageAdvice(err)
}

// errReadOnce means that standard input is needed a second time, and there is no copy of it.
var errReadOnce = errors.New("standard input must be read twice, and cannot be copied to a temporary file")

// standardInput is an archive.Opener that can be opened again, because it copies what it reads to a
// temporary file. Reading it once works without that file.
type standardInput struct {
	copied *os.File // exists until the program ends
	size   int64
	failed error // why the copy is incomplete
}

// Open implements archive.Opener.
func (in *standardInput) Open(_ context.Context, name string) (io.ReadCloser, error) {
	switch {
	case name != stdioName:
		return nil, archive.ErrShared
	case in.failed != nil:
		return nil, fmt.Errorf("%w: %w", errReadOnce, in.failed)
	case in.copied != nil:
		return io.NopCloser(io.MultiReader(io.NewSectionReader(in.copied, 0, in.size), in)), nil
	}
	if in.copied, in.failed = os.CreateTemp("", "grapevine-backup-*"); in.failed == nil {
		_ = os.Remove(in.copied.Name()) // the file stays usable
	}
	return io.NopCloser(in), nil
}

// Read implements io.Reader.
func (in *standardInput) Read(b []byte) (int, error) {
	n, err := os.Stdin.Read(b)
	if in.failed == nil {
		in.size += int64(n)
		if _, in.failed = in.copied.Write(b[:n]); in.failed != nil {
			_ = in.copied.Close() // frees its space
		}
	}
	return n, err
}
