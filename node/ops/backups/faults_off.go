//go:build !mutation

package backups

// faulty always returns false in normal builds, and the compiler removes its uses.
func faulty(fault) bool { return false }
