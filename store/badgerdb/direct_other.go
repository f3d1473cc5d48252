//go:build !linux

package badgerdb

import (
	"errors"
	"os"
)

func setDirect(*os.File, bool) bool { return false }

func allocate(*os.File, int64) error { return errors.ErrUnsupported }
