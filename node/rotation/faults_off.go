//go:build !mutation

package rotation

// faulty always returns false in normal builds, and the compiler removes its uses.
func faulty(fault) bool { return false }
