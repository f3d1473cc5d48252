// Package testenv decides how much the tests run, and how many at once. A plain `go test` is for
// everyday use. .ci/run adds -tags full, and .ci/release-checks adds LONG_TESTS=1.
package testenv

import (
	"flag"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"testing"
)

func long() bool { return os.Getenv("LONG_TESTS") != "" }

// RequireLong skips a test unless LONG_TESTS is set.
func RequireLong(t *testing.T) {
	t.Helper()
	if !long() {
		t.Skip("a long test; set LONG_TESTS=1 to run it")
	}
}

// Seeds returns how many of a randomized test's seeds to run: all of them if LONG_TESTS is set, and
// otherwise a quarter, rounded up.
func Seeds[N int | uint64](all N) N {
	if long() {
		return all
	}
	return (all + 3) / 4
}

// RaiseParallelism doubles the default of -parallel. TestMain calls it in packages whose tests mostly
// wait for real processes, which would otherwise leave the processors idle.
func RaiseParallelism() {
	_ = flag.Set("test.parallel", strconv.Itoa(2*runtime.GOMAXPROCS(0))) // the command line is parsed later, and overrides it
}

// TakesLong skips a test under -short, and so also in the runs of the race detector, which slows
// thousands of sequential requests down tenfold.
func TakesLong(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("takes long")
	}
}

// RelaxGC trades memory for time. TestMain calls it in packages that start many short-lived clusters.
func RelaxGC() { debug.SetGCPercent(400) }

// StartsProcesses skips a test under -short. It is for tests that start their own binary, go or sh.
func StartsProcesses(tb testing.TB) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("starts processes")
	}
}
