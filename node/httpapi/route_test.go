package httpapi

import (
	"strings"
	"testing"

	"grapevine/node/apitypes"
	"grapevine/testnet/routetable"
)

func TestTheTableOfRoutesIsCurrent(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, func(c *Config) { c.Faults = c.Cluster.(fakeCluster) })
	scopes := map[string]string{}
	for _, op := range operationsOf(a) {
		scope, _ := scopeOf(op.OperationID)
		scopes[op.Method+" "+op.path] = string(scope)
	}
	names := strings.Fields("anyone visitor visitorOrOperator account accountOrOperator worker operator application")
	table := routetable.Table{Front: a}
	for pattern, need := range a.needs {
		_, path, _ := strings.Cut(pattern, " ")
		table.Add(pattern, names[need], scopes[pattern], map[string]bool{
			"open": openRoutes[pattern], "diagnostic": diagnostics[pattern], "admin-listener": apitypes.IsForOperators(path),
		})
	}
	table.Check(t, *update)
}
