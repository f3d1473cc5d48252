//go:build full

// Package staff_test tests moderation, federation and the dashboard in a browser.
package staff_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	testenv.RelaxGC()
	m.Run()
}
