package workaround

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

func TestLinkedFunctionSignaturesMatchBadger(t *testing.T) {
	t.Parallel()
	badger, err := exec.Command("go", "list", "-f", "{{.Dir}}", "github.com/dgraph-io/badger/v4").Output()
	must(t, err)
	for declaration, linked := range map[string]any{
		"func buildTableOptions(db *DB) table.Options {":                                             buildTableOptions,
		"func (s *levelsController) reserveFileID() uint64 {":                                        reserveFileID,
		"func (mf *manifestFile) addChanges(changesParam []*pb.ManifestChange, opt Options) error {": addChanges,
		"func (s *levelHandler) replaceTables(toDel, toAdd []*table.Table) error {":                  replaceTables,
	} {
		pc := reflect.ValueOf(linked).Pointer()
		file, _ := runtime.FuncForPC(pc).FileLine(pc)
		source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(badger)), filepath.Base(file)))
		if must(t, err); !strings.Contains(string(source), declaration) {
			t.Errorf("%s lacks %q; compare Replace with Badger's runCompactDef", file, declaration)
		}
	}
}
