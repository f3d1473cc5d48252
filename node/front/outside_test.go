package front_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

func TestExternalGoProgramBuildsAsDocumented(t *testing.T) {
	t.Parallel()
	testenv.RequireFull(t)
	page, err := os.ReadFile("../../docs/api.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## Go client\n")
	_, section, _ = strings.Cut(section, "\n```\n")
	lines, _, found := strings.Cut(section, "\n```\n")
	if !found {
		t.Fatal("docs/api.md has no such lines")
	}
	clone, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	// A link to the clone would have another path, for which the build cache has nothing.
	lines = strings.ReplaceAll(lines, "../grapevine", `"$CLONE"`)
	node := realnode.StartCluster(t, 1, 2, "").Nodes[0].HTTP
	shell := exec.CommandContext(t.Context(), "sh", "-e")
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), "CLONE="+clone, "GOWORK=", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=false")
	shell.Stdin = strings.NewReader(strings.ReplaceAll(lines, "127.0.0.1:PORT", node))
	if out, err := shell.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), " Hello from Go.\n") {
		t.Errorf("%v: %s", err, out)
	}
}
