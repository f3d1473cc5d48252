package httpapi

import (
	"context"
	"net/http"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
)

type adminKey struct{}

// PublicListener returns the base context of a listener that serves no operator routes. Another
// listener serves those, at the URL admin. If admin is "", this listener serves them after all.
func PublicListener(ctx context.Context, admin string) context.Context {
	return context.WithValue(ctx, adminKey{}, admin)
}

// adminOf returns the URL of the admin listener, or "" if the request's own listener serves
// operators.
func adminOf(ctx context.Context) string {
	admin, _ := ctx.Value(adminKey{}).(string)
	return admin
}

var adminOnly = gateway.Class{Status: http.StatusNotFound, Name: apitypes.KindAdminOnly, Title: "Served at another address"}

// checkListener rejects a request that only the admin listener serves. That listener's address is
// revealed only to operators.
func (x *exchange) checkListener() error {
	admin := adminOf(x.r.Context())
	if admin == "" || !apitypes.IsForOperators(x.r.URL.Path) {
		return nil
	}
	if !x.IsOperator() {
		return gateway.NewError(adminOnly, "", "this endpoint is served only at the node's --admin address or, if it has none, at its --http address")
	}
	e := gateway.NewError(adminOnly, "", "this endpoint is served only at "+admin)
	e.Header.Set(apitypes.HeaderAdmin, admin)
	return e
}
