//go:build race

package node_test

import "testing"

// skipRaced skips tests that make thousands of sequential requests, which the race detector slows
// down tenfold. CI runs them without it.
func skipRaced(t *testing.T) {
	t.Helper()
	t.Skip("it runs without the race detector")
}
