//go:build mutation

package backups

import "os"

var active = fault(os.Getenv("GRAPEVINE_MUTATION"))

func faulty(f fault) bool { return f == active }
