// Package e2e_test tests moderation and privacy on whole nodes.
package e2e_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
