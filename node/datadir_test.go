package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDataDirectoryOfLaterFormatIsRejectedUnchanged(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, formatFile)
	if err := os.WriteFile(path, []byte("999\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := readFormat(dir)
	if !errors.Is(err, ErrLaterFormat) || !strings.Contains(err.Error(), "run the newer version again") {
		t.Errorf("got %v", err)
	}
	if b, err := os.ReadFile(path); err != nil || string(b) != "999\n" {
		t.Errorf("the file says %q, %v", b, err)
	}
}

func TestDataDirectoryWithoutFormatIsAccepted(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data") // a new directory, or one from a build that wrote no format number
	for range 2 {
		format, err := readFormat(dir)
		if err = errors.Join(err, raiseFormat(dir, format)); err != nil {
			t.Fatal(err)
		}
	}
	if there, err := os.ReadDir(dir); err != nil || len(there) != 1 || there[0].Name() != formatFile {
		t.Errorf("it holds %v, %v", there, err)
	}
}

func TestInvalidFormatNumberIsRejectedWithAdvice(t *testing.T) {
	t.Parallel()
	for _, content := range []string{"", "one", "-1", "1 2"} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, formatFile), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readFormat(dir); err == nil || !strings.Contains(err.Error(), "into it if only") {
			t.Errorf("%q: got %v", content, err)
		}
	}
}
