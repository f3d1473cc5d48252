package node_test

import (
	"runtime/debug"
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	debug.SetGCPercent(400) // hundreds of short-lived clusters
	m.Run()
}
