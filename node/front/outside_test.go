package front_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"grapevine/testnet/realnode"
	"grapevine/testnet/testenv"
)

// snippetsFile has what the manual's Go blocks assume, and the other packages that it lets programs import.
const snippetsFile = `package main

import (
	"context"
	"encoding/json"

	_ "grapevine/crdt"
	_ "grapevine/crdt/causal"
	_ "grapevine/crdt/hlc"
	"grapevine/node/client"
	_ "grapevine/services/social"
	_ "grapevine/store/ring"
)

var (
	ctx           context.Context
	node          *client.Client
	makeThumbnail func(context.Context, json.RawMessage) error
)
`

// goSnippets returns a source file with a function for each Go block of the manual.
func goSnippets(t *testing.T) string {
	source := snippetsFile
	for _, page := range testenv.Must(filepath.Glob("../../docs/*.md")) {
		text := string(testenv.Must(os.ReadFile(page)))
		for _, block := range regexp.MustCompile("(?ms)^```go\n(.*?)^```$").FindAllStringSubmatch(text, -1) {
			source += "\nfunc _() error {\n" + block[1] + "return err\n}\n"
		}
	}
	if source == snippetsFile {
		t.Fatal("the manual has no Go block")
	}
	return source
}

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
	lines = strings.Replace(lines, "go run .", "cat > snippets.go <<'END'\n"+goSnippets(t)+"END\ngo run .", 1)
	node := realnode.StartCluster(t, 1, 2, "").Nodes[0].HTTP
	shell := exec.CommandContext(t.Context(), "sh", "-e")
	shell.Dir, shell.Env = t.TempDir(), append(os.Environ(), "CLONE="+clone, "GOWORK=", "GOFLAGS="+os.Getenv("GOFLAGS")+" -buildvcs=false")
	shell.Stdin = strings.NewReader(strings.ReplaceAll(lines, "127.0.0.1:PORT", node))
	if out, err := shell.CombinedOutput(); err != nil || !strings.HasSuffix(string(out), " Hello from Go.\n") {
		t.Errorf("%v: %s", err, out)
	}
}
