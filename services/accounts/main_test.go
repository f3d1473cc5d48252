// Package accounts_test tests accounts, logins and relations on whole nodes.
package accounts_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
