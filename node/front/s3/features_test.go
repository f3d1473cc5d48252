package s3

import (
	"os"
	"strings"
	"testing"
)

func TestTheDocsListEveryFeatureThatIsRefused(t *testing.T) {
	page, err := os.ReadFile("../../../docs/files.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(page), "### Unsupported features")
	for _, f := range missing {
		if !strings.Contains(list, f.name) {
			t.Errorf("docs/files.md does not list %s", f.name)
		}
	}
}
