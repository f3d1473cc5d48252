package main

import (
	"bytes"
	"context"
	"image"
	"image/jpeg"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"grapevine/testnet/testenv"
)

// shellBlocksOf returns the sh code blocks of a page.
func shellBlocksOf(t *testing.T, page string) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", page))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllStringSubmatch(string(text), -1) {
		blocks = append(blocks, m[1])
	}
	if len(blocks) == 0 {
		t.Fatalf("%s has no sh blocks", page)
	}
	return blocks
}

// shellBlocks returns the sh code blocks of the given pages as one script.
func shellBlocks(t *testing.T, pages ...string) string {
	t.Helper()
	var blocks []string
	for _, page := range pages {
		blocks = append(blocks, shellBlocksOf(t, page)...)
	}
	return strings.Join(blocks, "")
}

// TestTheManualWorksAsWritten runs the sh blocks of the manual in order against a real
// node. The guides continue in the shell of the README, whose variables they use. The tests
// in testnet cover the README's "go run ./testnet".
func TestTheManualWorksAsWritten(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	if exec.CommandContext(t.Context(), "bash", "-c", "curl --json '' --version").Run() != nil {
		t.Skip("needs bash, and curl 7.82 or later")
	}
	var picture bytes.Buffer
	if err := jpeg.Encode(&picture, image.NewGray(image.Rect(0, 0, 64, 64)), nil); err != nil {
		t.Fatal(err)
	}
	const failOnHTTPErrors = "curl() { command curl --fail-with-body \"$@\"; }\n"
	for name, script := range map[string]string{
		"tutorial": shellBlocks(t, "docs/tutorial.md"),
		"readme":   failOnHTTPErrors + shellBlocks(t, "README.md", "docs/api.md", "docs/files.md", "docs/jobs.md"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "picture.jpg"), picture.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
			addr := startNode(t, executable(t)).HTTP // before the timeout starts
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			cmd := exec.CommandContext(ctx, "bash", "-e", "-u", "-o", "pipefail", "-x", "-c",
				strings.ReplaceAll(script, "127.0.0.1:PORT", addr))
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "NODE=http://"+addr)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
		})
	}
}
