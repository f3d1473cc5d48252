//go:build !linux

package badgerdb

import "os"

func setDirect(*os.File, bool) bool { return false }
