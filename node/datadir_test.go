package node

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/node/config"
	"grapevine/services/platform/schema"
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

func TestAStartRaisesTheFormatOnlyToThatOfThePreviousRelease(t *testing.T) {
	t.Parallel()
	const previous = schema.PreviousVersion
	for _, c := range []struct {
		hasData                bool
		format, prepared, want int
	}{
		{true, 1, keyringFormat, previous},
		{true, keyringFormat, keyringFormat, previous},
		{true, previous, previous, previous},
		{true, DataFormat, DataFormat, DataFormat},
		{false, 1, previous, previous},
		{false, DataFormat, previous, previous},
	} {
		cfg := config.Default(t.TempDir())
		if c.hasData {
			os.Mkdir(cfg.StoreDir(), 0o700)
		}
		if c.format > 1 { // the first has no file
			writeFormat(cfg.Data, c.format)
		}
		before, _ := readFormat(cfg.Data)
		prepared, err := prepareFormat(cfg, before)
		if stored, _ := readFormat(cfg.Data); err != nil || prepared != c.prepared || stored != c.prepared {
			t.Errorf("%+v: before the node meets its cluster, it has format %d and stores %d: %v", c, prepared, stored, err)
		}
		version, err := startingVersion(cfg.Data, prepared)
		if after, _ := readFormat(cfg.Data); err != nil || before != c.format || version != c.want || after != c.want {
			t.Errorf("%+v: format %d became %d, with version %d: %v", c, before, after, version, err)
		}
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
