package s3

import (
	"os"
	"strings"
	"testing"
)

func TestTheDocsListEveryFeatureThatIsRefused(t *testing.T) {
	design, err := os.ReadFile("DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(design), "## Not offered")
	for _, f := range missing {
		if !strings.Contains(list, f.name) {
			t.Errorf("DESIGN.md does not list %s", f.name)
		}
	}
}
