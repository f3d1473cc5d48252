package load_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"grapevine/testnet/internal/load"
)

func TestJournalsAreFoundInADirectoryWhoseNameLooksLikeAPattern(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "a[*b")
	if err := errors.Join(os.Mkdir(dir, 0o700), os.WriteFile(load.JournalPath(dir, "sample"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if kinds, err := load.Kinds(dir); !slices.Equal(kinds, []string{"sample"}) {
		t.Errorf("found %q, %v", kinds, err)
	}
}
