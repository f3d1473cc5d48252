package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"grapevine/node/apitypes"
	"grapevine/node/front/gateway"
)

// probe is the reply of a successful probe.
type probe struct {
	Status string `json:"status" example:"ok"`
}

type probeReply struct{ Body probe }

type readinessReply struct{ Body apitypes.Readiness }

// probeRoutes registers the endpoints for monitoring and the OpenAPI document.
func (a *api) probeRoutes() {
	tags := []string{"probes"}
	register(a, anyone.with(open, exempt), huma.Operation{
		OperationID: "healthz", Method: http.MethodGet, Path: "/healthz", Tags: tags,
		Summary: "Check that the process is running",
	}, func(context.Context, *struct{}) (*probeReply, error) {
		return &probeReply{probe{"ok"}}, nil
	})
	register(a, anyone.with(open, exempt), huma.Operation{
		OperationID: "readyz", Method: http.MethodGet, Path: "/readyz", Tags: tags,
		Summary:     "Check whether the node can serve requests: 503 with the reason if not",
		Description: "During a rolling restart, call the most recently restarted node with ?for=restart, and continue when it returns 200. Error responses also include the fields of Readiness.",
		Errors:      []int{http.StatusUnprocessableEntity},
	}, a.ready)
	a.plain(monitor.with(exempt), "/metrics", "Metrics of the node in the Prometheus format", "text/plain",
		promhttp.HandlerFor(append(prometheus.Gatherers{a.Metrics}, a.Process...), promhttp.HandlerOpts{ErrorLog: logger{a.Log}}))
	a.plain(anyone.with(open), "/openapi.json", "This document", "application/json", http.HandlerFunc(a.serveOpenAPI))
}

// ready returns 503 if the node does not serve or, with ?for=restart, if the next node
// must not be restarted yet.
func (a *api) ready(ctx context.Context, in *struct {
	For string `query:"for" enum:"restart" doc:"restart: 200 means that the next node can be restarted."`
}) (*readinessReply, error) {
	r := a.Cluster.Readiness(ctx)
	if len(r.WhyNot) > 0 && r.Ready && exchangeOf(ctx).checkMonitor() != nil {
		r.WhyNot = []string{"`grapevine status` shows the reason"} // it names other nodes
	}
	switch {
	case !r.Ready:
		return nil, unready(r, r.Reason)
	case in.For == "restart" && !r.SafeToRestartNext:
		return nil, unready(r, "wait before restarting the next node: "+strings.Join(r.WhyNot, "; "))
	}
	return &readinessReply{r}, nil
}

func unready(r apitypes.Readiness, detail string) error {
	p := newProblem(gateway.NewError(gateway.Unavailable, "", detail))
	p.Readiness = &r
	return p
}

// plain registers and documents a handler that bypasses huma.
func (a *api) plain(rt route, path, summary, contentType string, h http.Handler) {
	op := &huma.Operation{
		OperationID: path[1:], Method: http.MethodGet, Path: path, Summary: summary, Tags: []string{"probes"},
		Security: []map[string][]string{{}},
		Responses: map[string]*huma.Response{"200": {
			Description: "OK",
			Content:     map[string]*huma.MediaType{contentType: {}},
		}},
	}
	serve := h.ServeHTTP
	if rt.need == monitor {
		op.Security, serve = monitorSecurity, requiring(monitor, serve)
		a.documentErrors(op, http.StatusUnauthorized)
	}
	a.handle("GET "+path, rt, serve)
	a.huma.OpenAPI().AddOperation(op)
}

func (a *api) serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	document, err := a.openapi()
	if err != nil {
		panic(err) // the document is built from constant declarations
	}
	w.Header().Set("Content-Type", "application/json")
	w.Write(document) //nolint:errcheck // the client went away
}
