// Package discovery_test tests search and trends on whole nodes.
package discovery_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
