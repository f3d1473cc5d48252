package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// ErrLeft is returned by New if the node has left its cluster at an operator's request. The error
// says what to do.
var ErrLeft = errors.New("this node has left its cluster and will not rejoin automatically")

// leftFile marks the data directory of a node that has left, so that restarting the service, for
// example after a reboot, does not make it rejoin.
const leftFile = "left"

func checkLeft(dir string) error {
	if _, err := os.Stat(filepath.Join(dir, leftFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return fmt.Errorf("reading the data directory: %w", err)
	}
	return fmt.Errorf("%w: the other nodes have the data in %s, so delete it and disable the service; to rejoin, start the node with an empty --data, the secret and --join", ErrLeft, dir)
}

// HasLeft reports whether the node of a data directory has left its cluster.
func HasLeft(dir string) bool { return errors.Is(checkLeft(dir), ErrLeft) }

func markLeft(dir string) error {
	if err := os.WriteFile(filepath.Join(dir, leftFile), nil, 0o600); err != nil {
		return fmt.Errorf("recording that the node has left: %w", err)
	}
	return nil
}
