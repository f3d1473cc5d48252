// Package integrations_test tests jobs, webhooks, files and the change feed on whole nodes.
package integrations_test

import (
	"testing"

	"grapevine/testnet/testenv"
)

func TestMain(m *testing.M) {
	testenv.RelaxGC()
	m.Run()
}
