//go:build mutation

package memo

import "os"

var active = fault(os.Getenv("GRAPEVINE_MUTATION"))

func faulty(f fault) bool { return f == active }
