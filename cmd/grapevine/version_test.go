package main

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"grapevine/node"
	"grapevine/node/ops/health"
)

// .ci/try-package checks the packages.
func TestTheCommandsAndThePageOnUpgradingShareOneVersion(t *testing.T) {
	t.Parallel()
	if !regexp.MustCompile(`^\d+\.\d+\.\d+$`).MatchString(node.Release) {
		t.Errorf("the packages would rewrite %q: use MAJOR.MINOR.PATCH", node.Release)
	}
	page, err := os.ReadFile("../../docs/upgrading.md")
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf("This is Grapevine %s (%s).", node.Release, health.Numbers(node.Formats()))
	if !strings.Contains(string(page), want) {
		t.Errorf("docs/upgrading.md does not say %q", want)
	}
	runScripts(t, "testdata/version", "RELEASE="+node.Release)
}
