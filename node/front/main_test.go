// Package front_test tests what must hold for every route, such as visibility and input limits, on whole nodes.
package front_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
