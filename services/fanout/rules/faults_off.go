//go:build !mutation

package rules

// faulty always returns false in normal builds, and the compiler removes its uses.
func faulty(fault) bool { return false }
