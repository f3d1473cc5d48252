// Package content_test tests posts and what they carry on whole nodes.
package content_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
