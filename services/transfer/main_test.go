// Package transfer_test tests bulk imports and SQL replicas on whole nodes.
package transfer_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
