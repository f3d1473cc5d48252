package httpapi

import (
	"context"
	"net/http"
	"slices"
	"testing"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// scopedTokens treats a list of scopes as a token that alice granted to an app.
type scopedTokens struct{ fakeUsers }

func (scopedTokens) Authenticate(_ context.Context, token string) (social.Identity, error) {
	return social.Identity{User: aliceID, TokenID: "t1", App: "app", Scopes: social.Scopes(token)}, nil
}

func TestEveryOperationOfAnAccountEnforcesAScope(t *testing.T) {
	t.Parallel()
	a, _ := newAPI(t, nil, func(c *gateway.Config) { c.Users = scopedTokens{} })
	for _, op := range operationsOf(a) {
		if !slices.ContainsFunc(op.Security, func(s map[string][]string) bool { return s["account"] != nil }) {
			continue
		}
		need := a.declared[op.Method+" "+op.path].scope
		if need == anyScope {
			continue
		}
		status := func(scopes string) int {
			return send(a, op.Method, target(op.path, aliceID), "", "Authorization", "Bearer "+scopes).Code
		}
		var others string
		for _, scope := range social.AllScopes() {
			if !social.Scopes(scope).Include(need) {
				others += " " + string(scope)
			}
		}
		if got := status(others); got != http.StatusForbidden {
			t.Errorf("%s with every scope but %q: %d", op, need, got)
		}
		if need == noApps {
			continue
		}
		if !slices.Contains(social.AllScopes(), need) || status(string(need)) == http.StatusForbidden {
			t.Errorf("%s is refused with its scope %q", op, need)
		}
		if op.Method != http.MethodGet && social.Scopes("read admin:read").Include(need) {
			t.Errorf("%s changes something with the scope %q", op, need)
		}
	}
}
