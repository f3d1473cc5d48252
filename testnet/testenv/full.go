package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Full reports whether the tests may use more than Go, git and a POSIX shell: browsers, other
// programs, outside data sets, or a second build. The build tag full allows that.
func Full() bool { return hasFullTag && !testing.Short() }

// RequireFull skips a test unless Full is true.
func RequireFull(tb testing.TB) {
	tb.Helper()
	// A benchmark runs only if it was asked for.
	if _, isBenchmark := tb.(*testing.B); !isBenchmark && !Full() {
		tb.Skip("needs another program, a data set or a second build; add -tags full to run it")
	}
}

// Program calls RequireFull, and returns the path of a program. It skips the test if that is missing.
func Program(tb testing.TB, name string) string {
	tb.Helper()
	RequireFull(tb)
	path, err := exec.LookPath(name)
	if err != nil {
		tb.Skipf("%s is not installed; see .ci/test-programs", name)
	}
	return path
}

// Data calls RequireFull, and returns DataPath(name). It skips the test if that is missing.
func Data(tb testing.TB, name string) string {
	tb.Helper()
	RequireFull(tb)
	if !exists(DataPath("")) {
		tb.Skipf("needs %s, and there is no ../shared/data", name)
	}
	if !exists(DataPath(name)) {
		tb.Skipf("../shared/data lacks %s", name)
	}
	return DataPath(name)
}

// DataPath returns the path of a file or directory in ../shared/data, which is beside the repository.
func DataPath(name string) string {
	root := Must(os.Getwd())
	for !exists(filepath.Join(root, "testnet", "testenv")) && root != filepath.Dir(root) {
		root = filepath.Dir(root)
	}
	return filepath.Join(root, "..", "shared", "data", name)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
