package httpapi

import (
	"context"
	"net/http"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
	"grapevine/services/social"
)

type adminKey struct{}

// PublicListener returns the base context of a listener that serves no operator routes. Another
// listener serves those, at the URL admin. If admin is "", this listener serves them after all.
func PublicListener(ctx context.Context, admin string) context.Context {
	return context.WithValue(ctx, adminKey{}, admin)
}

type adminListenerKey struct{}

// AdminListener returns the base context of the listener of --admin. Whoever reaches it may monitor the cluster.
func AdminListener(ctx context.Context) context.Context {
	return context.WithValue(ctx, adminListenerKey{}, true)
}

// hasMonitorToken reports whether the request has the monitoring token, or the operator's.
func (x *exchange) hasMonitorToken() bool {
	token, _ := x.Token() // without one it is "", which is no token
	return x.IsOperator() || x.api.Secrets.IsMonitorToken(token)
}

// checkMonitor fails unless the request may read the metrics, and the state and addresses of the nodes.
func (x *exchange) checkMonitor() error {
	if x.r.Context().Value(adminListenerKey{}) != nil || x.hasMonitorToken() {
		return nil
	}
	err := gateway.NewError(gateway.Unauthorized, "Authorization", "needs the monitoring token or the operator "+
		"token of this cluster; `grapevine token --monitor --secret-file FILE` prints the former")
	if x.HasCredentials() {
		return err.WithCode(social.CodeTokenInvalid)
	}
	return err
}

// adminOf returns the URL of the admin listener, or "" if the request's own listener serves
// operators.
func adminOf(ctx context.Context) string {
	admin, _ := ctx.Value(adminKey{}).(string)
	return admin
}

var adminOnly = gateway.Class{Status: http.StatusNotFound, Name: apitypes.KindAdminOnly, Title: "Served at another address"}

// checkListener rejects a request that only the admin listener serves. That listener's address is
// revealed only to operators and their monitoring.
func (x *exchange) checkListener() error {
	admin := adminOf(x.r.Context())
	if admin == "" || !apitypes.IsForOperators(x.r.URL.Path) {
		return nil
	}
	if !x.hasMonitorToken() {
		return gateway.NewError(adminOnly, "", "this endpoint is served only at the node's --admin address or, if it has none, at its --http address")
	}
	e := gateway.NewError(adminOnly, "", "this endpoint is served only at "+admin)
	e.Header.Set(apitypes.HeaderAdmin, admin)
	return e
}
