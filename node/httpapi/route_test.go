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
	names := strings.Fields("anyone visitor visitorOrOperator account accountOrOperator worker operator application")
	names = append(names, "applicationOnly")
	table := routetable.Table{Front: a}
	for pattern, rt := range a.declared {
		_, path, hasMethod := strings.Cut(pattern, " ")
		if hasMethod && !console.IsFile(path) { // whose names change with each build
			table.Add(pattern, names[rt.need], string(rt.scope), map[string]bool{
				"open": rt.isOpen, "diagnostic": rt.isDiagnostic, "admin-listener": apitypes.IsForOperators(path),
			})
		}
	}
	table.Check(t, *update)
}
