package main

import (
	"os"
	"strings"
	"testing"
)

func TestUpgradeFromUnknownCommitSaysWhatToDo(t *testing.T) {
	t.Parallel()
	out, err := os.CreateTemp(t.TempDir(), "out")
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	code := run(t.Context(), []string{"upgrade", "-from", "no-such-commit", "-bin", "/bin/true"}, out, out)
	said, err := os.ReadFile(out.Name())
	if err != nil || code != exitFailed || !strings.Contains(string(said), "git fetch --unshallow") {
		t.Errorf("exit %d, %v: %s", code, err, said)
	}
}
