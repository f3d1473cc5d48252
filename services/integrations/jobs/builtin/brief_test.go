package builtin

import (
	"slices"
	"strings"
	"testing"

	"grapevine/services/social"
)

func TestImportResultIsTruncatedToFitJob(t *testing.T) {
	t.Parallel()
	done := brief(imported{Imported: social.Imported{
		Skipped: slices.Repeat([]social.Skip{{Count: 9, Detail: strings.Repeat("x", 4000)}}, 6), Failed: slices.Repeat([]social.FailedRow{{Value: "ada@example.org"}}, 1000),
	}})
	encoded, err := social.JSON(done)
	if err != nil || len(encoded) > social.MaxJobResult || done.Skipped[2].Detail == "" || done.Skipped[5].Count != 9 {
		t.Errorf("%d bytes are left, %v: %.100s", len(encoded), err, encoded)
	}
}
