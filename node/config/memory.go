package config

import (
	"cmp"
	"runtime/debug"

	"github.com/pbnjay/memory"
)

// assumedMemory is used where the system does not report its memory.
const assumedMemory = 512 << 20

// DefaultCacheMB returns a quarter of the machine's memory or, if that is less, of Go's memory limit, in MiB.
func DefaultCacheMB() int {
	usable := min(cmp.Or(memory.TotalMemory(), assumedMemory), uint64(debug.SetMemoryLimit(-1)))
	return min(max(int(usable>>20/4), MinCacheMB), MaxCacheMB)
}
