package gateway

import (
	"context"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/ops/trace"
)

const (
	// slowRequest is the duration from which a request is logged at info.
	slowRequest = time.Second
	// slowLines is the maximum number of slow requests logged per second: if all requests are slow,
	// logging must not slow them further.
	slowLines = 20
)

// newDurations returns the metric of the rate, errors and duration of requests. There are 17
// series for each combination of route, method and status class that has occurred: some 350 on
// a busy node, and 8,000 if all of a hundred routes have replied in all five classes.
func newDurations() *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name:    "grapevine_http_request_duration_seconds",
		Help:    "Time from reading a request's headers until its handler returns.",
		Buckets: []float64{.0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10},
	}, []string{"route", "method", "class"})
}

// observe records a finished request in the metrics, the log and its trace.
func (x *Exchange) observe(took time.Duration) {
	g, route, method := x.gateway, x.Route(), methodLabel(x.Request.Method)
	level := slog.LevelDebug
	if open := x.policy.LongPoll > 0 || x.policy.Stream && x.status < 300; !open { // otherwise the client chose the duration
		if x.inbound == nil { // otherwise the forwarding node counts it
			g.durations.WithLabelValues(route, method, strconv.Itoa(x.status/100)+"xx").Observe(took.Seconds())
		}
		if took >= slowRequest && g.slowLog.Allow() {
			level = slog.LevelInfo
		}
	}
	if ctx := x.Request.Context(); g.cfg.Log.Enabled(ctx, level) {
		g.cfg.Log.LogAttrs(context.WithoutCancel(ctx), level, "request",
			slog.String("request", x.ID()), slog.String("method", method),
			slog.String("route", route), slog.Int("status", x.status), slog.Int64("bytes", x.written),
			slog.Duration("took", took), slog.String("protocol", x.Request.Proto))
	}
	if x.span == nil {
		return
	}
	failure := ""
	if x.status >= 500 {
		failure = "status " + strconv.Itoa(x.status)
	}
	x.span.End(method+" "+route, failure,
		trace.Attribute{Key: "http.request.method", Value: method},
		trace.Attribute{Key: "http.route", Value: route},
		trace.Attribute{Key: "http.response.status_code", Value: x.status})
}

// Route returns the path of the pattern that the request matched, or "none". Unlike paths, routes
// are limited in number, and hold no codes or names, so they may be logged.
func (x *Exchange) Route() string {
	if _, pattern, ok := strings.Cut(x.Request.Pattern, " "); ok {
		return pattern
	}
	return "none"
}

func methodLabel(method string) string {
	switch method {
	case http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete:
		return method
	}
	return "other"
}
