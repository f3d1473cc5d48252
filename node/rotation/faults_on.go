//go:build mutation

package rotation

import "os"

var active = fault(os.Getenv("GRAPEVINE_MUTATION"))

func faulty(f fault) bool { return f == active }
