package main

import (
	"debug/buildinfo"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"grapevine/testnet/testenv"
)

func TestTheNoticesCoverEverythingInTheBinary(t *testing.T) {
	testenv.RequireFull(t)
	t.Parallel()
	program := filepath.Join(t.TempDir(), "grapevine") // the test binary has more modules
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", program).CombinedOutput(); err != nil {
		t.Fatalf("build: %v: %s", err, out)
	}
	generate := exec.CommandContext(t.Context(), "go", "run", "./.ci/notices", program)
	generate.Dir, generate.Stderr = "../..", os.Stderr
	out, err := generate.Output()
	if err != nil {
		t.Fatal(err)
	}
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"Go runtime and standard library " + info.GoVersion + " (LICENSE)",
		"(lib/LICENSE.libheif)", "(lib/LICENSE.libde265)", "(lib/Makefile)", "(lib/LICENSE.aom)",
		"GNU LESSER GENERAL PUBLIC LICENSE", "GNU GENERAL PUBLIC LICENSE",
		"Leon Sorokin", // uPlot
	}
	for _, m := range info.Deps {
		want = append(want, "\n"+m.Path+" "+m.Version+" (")
	}
	for _, text := range want {
		if !strings.Contains(string(out), text) {
			t.Errorf("the notices lack %q", text)
		}
	}
}
