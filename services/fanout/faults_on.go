//go:build mutation

package fanout

import "os"

var active = fault(os.Getenv("GRAPEVINE_MUTATION"))

func faulty(f fault) bool { return f == active }
