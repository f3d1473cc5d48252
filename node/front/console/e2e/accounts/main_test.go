//go:build full

// Package accounts_test tests sign-up, profiles, relations, the inbox and settings in a browser.
package accounts_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RaiseParallelism()
	testenv.RelaxGC()
	m.Run()
}
