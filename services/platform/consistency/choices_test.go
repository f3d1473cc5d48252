package consistency_test

import (
	"io/fs"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
)

// choices counts the places in services and node that choose a consistency level. Before you raise a
// number, read "Consistency levels" in services/DESIGN.md.
var choices = map[string]int{
	"consistency.Brief":           9,
	"consistency.Confirm":         23,
	"consistency.Confirming":      9,
	"consistency.Everyone":        41,
	"consistency.FromAll":         4,
	"consistency.GetConfirmed":    16,
	"consistency.Latest":          12,
	"consistency.LatestOf":        1,
	"consistency.Majority":        41,
	"consistency.WriteEverywhere": 12,
	"store.All":                   3,
	"store.Everyone":              2,
	"store.Quorum":                6,
	"store.WaitAll":               1,
	"store.WaitCopies":            3,
}

var choice = regexp.MustCompile(`\b(consistency\.[A-Z]\w*|store\.(Quorum|Everyone|All|WaitAll|WaitCopies))\b`)

func TestEveryChoiceOfAConsistencyLevelIsCounted(t *testing.T) {
	root, found := os.DirFS("../../.."), map[string]int{}
	count := func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.Name() == "node_modules" || path == "services/platform/consistency":
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		source, err := fs.ReadFile(root, path)
		for _, name := range choice.FindAllString(string(source), -1) {
			found[name]++
		}
		return err
	}
	for _, dir := range []string{"services", "node"} {
		if err := fs.WalkDir(root, dir, count); err != nil {
			t.Fatal(err)
		}
	}
	delete(found, "consistency.Reader") // a type
	if !maps.Equal(found, choices) {
		t.Errorf("the choices are\n%v, but the table has\n%v\nLet a transaction or the family decide a new one if you can; otherwise update the table.", found, choices)
	}
}
