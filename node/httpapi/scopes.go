package httpapi

import (
	"fmt"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

// These two are not scopes.
const (
	// noApps marks routes that need a login.
	noApps social.Scope = ""
	// anyScope marks routes that every token may call, or whose service checks the scope.
	anyScope social.Scope = "*"
)

// checkScope fails if the request has the token of an app that lacks a scope.
func (x *exchange) checkScope(need social.Scope) error {
	switch {
	case x.who.App == "" || need == anyScope:
		return nil
	case need == noApps:
		return gateway.NewError(gateway.Forbidden, "",
			"no scope allows an app to do this; use the token of a login, from POST /v1/sessions").
			WithCode(social.CodeAppsNotAllowed)
	}
	return x.who.Need(need)
}

// documentScope adds the scope that an operation needs to its documentation.
func documentScope(op *huma.Operation, rt route) {
	note := fmt.Sprintf("The token of an OAuth app needs the scope `%s`.", rt.scope)
	if rt.scope == noApps {
		note = "Not available to OAuth apps."
	}
	takesAccounts := !slices.Contains([]access{anyone, operator, monitor, application, applicationOnly}, rt.need)
	if takesAccounts && rt.scope != anyScope {
		op.Description = strings.TrimSpace(op.Description + "\n\n" + note)
		op.Errors = append(op.Errors, gateway.Forbidden.Status)
	}
}
