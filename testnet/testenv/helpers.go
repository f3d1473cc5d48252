package testenv

import (
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// Must returns the result of a call that is expected to succeed.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Await waits up to 20 seconds for a condition.
func Await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatal("never came about: " + what)
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// OpenCompiled opens a compiled package for go/importer, which cannot find one by itself in a build with -trimpath.
func OpenCompiled(path string) (io.ReadCloser, error) {
	file, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", path).Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(file)))
}
