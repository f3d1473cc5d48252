// Package feeds_test tests timelines, notifications and live streams on whole nodes.
package feeds_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
