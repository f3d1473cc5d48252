package node

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
)

// DataFormat is the format number of data directories. It is increased by changes that an earlier
// build would misread, in the engine's keys or in the values. A directory without a number has
// format 1. Format 2 adds the engine's journals, and format 3 adds packed keys in the logs. Data
// written in earlier formats is read without conversion.
const DataFormat = 3

// formatFile is the name of the file that holds the format number.
const formatFile = "format"

// ErrLaterFormat is returned by New if a later build has written the data directory. The
// error says what to do.
var ErrLaterFormat = errors.New("node: the data directory was written by a newer version")

// claimFormat returns an error if the data directory has a later format. Otherwise it
// records this build's format. It must be called before anything in the directory is
// opened.
func claimFormat(dir string) error {
	path := filepath.Join(dir, formatFile)
	b, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return writeFormat(dir, path)
	case err != nil:
		return fmt.Errorf("data directory format: %w", err)
	}
	format, err := strconv.Atoi(string(bytes.TrimSpace(b)))
	switch {
	case err != nil || format < 1:
		return fmt.Errorf("data directory format: %s contains %.40q, which is not a number; restore it from a backup, or write %d into it if only this version has run here", path, b, DataFormat)
	case format > DataFormat:
		return fmt.Errorf("%w: %s has format %d, and this version reads formats up to %d; run the newer version again or, to use this one, start it with an "+
			"empty --data and --join to copy the data from the other nodes", ErrLaterFormat, dir, format, DataFormat)
	case format < DataFormat:
		return writeFormat(dir, path)
	}
	return nil
}

// writeFormat records this build's format.
func writeFormat(dir, path string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("data directory format: %w", err)
	}
	if err := replaceFile(path, fmt.Appendf(nil, "%d\n", DataFormat)); err != nil {
		return fmt.Errorf("data directory format: %w", err)
	}
	return nil
}

// replaceFile writes a file atomically: after a crash, it has the old content or the new.
func replaceFile(path string, content []byte) error {
	next, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	_, err = next.Write(content)
	err = errors.Join(err, next.Sync(), next.Close())
	if err == nil {
		err = os.Rename(next.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(next.Name()))
	}
	return nil
}
