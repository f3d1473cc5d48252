//go:build !race

package node_test

import "testing"

func skipRaced(*testing.T) {}
