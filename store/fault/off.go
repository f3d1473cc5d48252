//go:build !mutation

package fault

// IsOn returns false, so the compiler removes the fault's code.
func (Name) IsOn() bool { return false }
