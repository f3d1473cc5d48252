package node

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"grapevine/node/atomicfile"
)

// DataFormat is the format number of data directories. It is increased by changes that an earlier
// build would misread or ignore: in the engine's keys, in the values, or by a new kind of row, field or
// setting. A directory without a number has format 1. Format 2 adds the engine's journals, format 3
// packed keys in the logs, format 4 the keyring and encrypted second factors, and format 5 fields and a
// setting that restrict access. Data written in earlier formats is read without conversion.
const DataFormat = 5

// formatFile is the name of the file that holds the format number.
const formatFile = "format"

// ErrLaterFormat is returned by New if a later build has written the data directory. The
// error says what to do.
var ErrLaterFormat = errors.New("node: the data directory was written by a newer version")

// readFormat returns the format of a data directory, or an error if it is a later one. It must be
// called before anything in the directory is opened.
func readFormat(dir string) (int, error) {
	path := filepath.Join(dir, formatFile)
	b, err := os.ReadFile(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return 1, nil
	case err != nil:
		return 0, fmt.Errorf("data directory format: %w", err)
	}
	format, err := strconv.Atoi(string(bytes.TrimSpace(b)))
	switch {
	case err != nil || format < 1:
		return 0, fmt.Errorf("data directory format: %s contains %.40q, which is not a number; restore it from a backup, or write %d into it if only this version has run here", path, b, DataFormat)
	case format > DataFormat:
		return 0, fmt.Errorf("%w: %s has format %d, and this version reads formats up to %d; run the newer version again or, to use this one, start it with an "+
			"empty --data and --join to copy the data from the other nodes", ErrLaterFormat, dir, format, DataFormat)
	}
	return format, nil
}

// raiseFormat records this build's format in a directory that has an earlier one.
func raiseFormat(dir string, format int) error {
	if format == DataFormat {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("data directory format: %w", err)
	}
	if err := atomicfile.Write(filepath.Join(dir, formatFile), fmt.Appendf(nil, "%d\n", DataFormat)); err != nil {
		return fmt.Errorf("data directory format: %w", err)
	}
	return nil
}
