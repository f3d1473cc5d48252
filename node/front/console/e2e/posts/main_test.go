//go:build full

// Package posts_test tests reading, writing and finding posts in a browser.
package posts_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	testenv.RelaxGC()
	m.Run()
}
