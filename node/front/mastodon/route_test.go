package mastodon

import (
	"flag"
	"strings"
	"testing"

	"grapevine/testnet/routetable"
)

var update = flag.Bool("update", false, "rewrite testdata/routes.txt")

func TestTheTableOfRoutesIsCurrent(t *testing.T) {
	t.Parallel()
	names := strings.Fields("anyone visitor viewer anyToken member applicant")
	table := routetable.Table{Front: routed()}
	for _, rt := range routed().table {
		table.Add(rt.pattern, names[rt.need], rt.scope, map[string]bool{
			"open": rt.isOpen, "takes-key": rt.takesKey, "takes-files": rt.takesFiles, "resolves": rt.resolves,
		})
	}
	table.Check(t, *update)
}
