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
	"grapevine/node/config"
	"grapevine/services/platform/schema"
)

// DataFormat is the highest format number of data directories. A directory has that of its cluster
// version, which is increased by changes that an earlier
// build would misread or ignore: in the engine's keys, in the values, or by a new kind of row, field or
// setting. A directory without a number has format 1. Format 2 adds the engine's journals, format 3
// packed keys in the logs, format 4 the keyring and encrypted second factors, format 5 fields and a
// setting that restrict access, and format 6 steps in the ring, hidden posts, apps' data and their logins.
// Format 7 has the features that schema declares for it.
// Data written in earlier formats is read without conversion.
const DataFormat = schema.Version

// keyringFormat is the first data format with a keyringFile.
const keyringFormat = 4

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
		return 0, fmt.Errorf("data directory format: %s contains %.40q, which is not a number; restore it from a backup, or write %d into it if only this version has run here", path, b, schema.PreviousVersion)
	case format > DataFormat:
		return 0, fmt.Errorf("%w: %s has format %d, and this version reads formats up to %d; run the newer version again or, to use this one, restore a "+
			"backup from before the upgrade was finalized", ErrLaterFormat, dir, format, DataFormat)
	}
	return format, nil
}

// prepareFormat records the format that a directory needs before anything in it is opened, and returns it. One
// without data belongs to no cluster yet, so it must not bring a version along.
func prepareFormat(cfg config.Config, format int) (int, error) {
	needed := max(format, keyringFormat)
	if _, err := os.Stat(cfg.StoreDir()); errors.Is(err, fs.ErrNotExist) {
		needed = schema.PreviousVersion
	}
	if needed == format {
		return format, nil
	}
	return needed, writeFormat(cfg.Data, needed)
}

// startingVersion returns the cluster version of a directory with the given format, and records it. This build holds
// back nothing that the previous release knows, so that release's version is the lowest.
func startingVersion(dir string, format int) (int, error) {
	if format >= schema.PreviousVersion {
		return format, nil
	}
	return schema.PreviousVersion, writeFormat(dir, schema.PreviousVersion)
}

func writeFormat(dir string, format int) error {
	if err := atomicfile.Write(filepath.Join(dir, formatFile), fmt.Appendf(nil, "%d\n", format)); err != nil {
		return fmt.Errorf("data directory format: %w", err)
	}
	return nil
}
