//go:build mutation

package fault

import "os"

var active = Name(os.Getenv("GRAPEVINE_MUTATION"))

// IsOn reports whether this process has the fault.
func (n Name) IsOn() bool { return n == active }
