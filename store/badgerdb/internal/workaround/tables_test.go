package workaround

import (
	"os"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

func TestLinkedFunctionSignaturesMatchBadger(t *testing.T) {
	t.Parallel()
	for declaration, linked := range map[string]any{
		"func buildTableOptions(db *DB) table.Options {":                                             buildTableOptions,
		"func (s *levelsController) reserveFileID() uint64 {":                                        reserveFileID,
		"func (mf *manifestFile) addChanges(changesParam []*pb.ManifestChange, opt Options) error {": addChanges,
		"func (s *levelHandler) replaceTables(toDel, toAdd []*table.Table) error {":                  replaceTables,
	} {
		pc := reflect.ValueOf(linked).Pointer()
		file, _ := runtime.FuncForPC(pc).FileLine(pc)
		source, err := os.ReadFile(file)
		if must(t, err); !strings.Contains(string(source), declaration) {
			t.Errorf("%s lacks %q; compare Replace with Badger's runCompactDef", file, declaration)
		}
	}
}
