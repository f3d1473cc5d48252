package httpapi

import (
	"context"
	"net/http"
	"net/http/pprof"
	"net/url"
	"strconv"
	"time"

	"grapevine/node/front/gateway"
)

// maxProfile is the maximum duration of a profile.
const maxProfile = time.Minute

// profileRoutes registers the profiles of net/http/pprof for the operator, for `go tool
// pprof` with the token in a header. They are not in the OpenAPI document: their formats
// are Go's.
func (a *api) profileRoutes() {
	a.handle("GET /debug/pprof/", operator, requiring(operator, pprof.Index))
	a.handle("GET /debug/pprof/profile", operator, requiring(operator, a.profile(pprof.Profile)))
	a.handle("GET /debug/pprof/trace", operator, requiring(operator, a.profile(pprof.Trace)))
	a.handle("GET /debug/pprof/symbol", operator, requiring(operator, pprof.Symbol))
}

// requiring checks the token for a handler that bypasses huma.
func requiring(need access, h http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		x := exchangeOf(r.Context())
		if err := x.identify(need, noApps); err != nil {
			x.Fail(err)
			return
		}
		h(w, r)
	}
}

// profile serves a profile that is recorded over time. Only one runs at once. It extends
// the request's deadlines, which are shorter.
func (a *api) profile(take http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		took, err := profileTime(r.URL.Query())
		if err == nil && !a.profiling.TryLock() {
			err = gateway.NewError(gateway.Overloaded, "", "another profile is in progress; try again when it is done")
		}
		if err != nil {
			exchangeOf(r.Context()).Fail(err)
			return
		}
		defer a.profiling.Unlock()
		_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(took + gateway.DefaultTimeout)) // supported by HTTP/1.1 and HTTP/2
		// Hide the server from pprof, which would replace the deadline set above.
		ctx := context.WithValue(context.WithoutCancel(r.Context()), http.ServerContextKey, nil)
		ctx, cancel := context.WithTimeout(ctx, took+gateway.DefaultTimeout)
		defer cancel()
		take(w, r.WithContext(ctx))
	}
}

// profileTime parses ?seconds= as pprof does, and enforces the maximum.
func profileTime(q url.Values) (time.Duration, error) {
	text := q.Get("seconds")
	if text == "" {
		return 30 * time.Second, nil // pprof's default
	}
	seconds, err := strconv.Atoi(text)
	if most := int(maxProfile.Seconds()); err != nil || seconds < 1 || seconds > most {
		return 0, gateway.NewError(gateway.Invalid, "seconds", "must be a whole number from 1 to "+strconv.Itoa(most))
	}
	return time.Duration(seconds) * time.Second, nil
}
