// Package ops_test tests backups, inspection and changes of membership on whole nodes.
package ops_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	testenv.RelaxGC()
	m.Run()
}
