package httpapi

import (
	"strings"
	"testing"

	"grapevine/node/apitypes"
	"grapevine/node/front/console"
	"grapevine/testnet/routetable"
)

func TestTheTableOfRoutesIsCurrent(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.Faults = c.Cluster.(fakeCluster) })
	names := strings.Fields("anyone visitor visitorOrOperator account accountOrOperator worker operator monitor")
	names = append(names, "application", "applicationOnly")
	table := routetable.Table{Front: a}
	for pattern, rt := range a.declared {
		_, path, hasMethod := strings.Cut(pattern, " ")
		if hasMethod && !console.IsFile(path) { // whose names change with each build
			table.Add(pattern, names[rt.need], string(rt.scope), map[string]bool{
				"open": rt.isOpen, "admin-listener": apitypes.IsForOperators(path),
			})
		}
	}
	table.Check(t, *update)
}
