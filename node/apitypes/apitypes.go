// Package apitypes defines the JSON types and the headers of the /v1 API, except the types of
// the domain (services/social). Servers and clients share it. The name of a struct is also the
// name of its schema in the OpenAPI document.
//
// Programs outside this module use these types through their aliases in node/client.
package apitypes

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Names of the API's own headers.
const (
	HeaderSession     = "Grapevine-Session" // session token, to read your own writes on any node
	HeaderCopies      = "Grapevine-Copies"  // durable copies of a write when it was acknowledged
	HeaderIdempotency = "Idempotency-Key"   // makes a retried POST safe
	HeaderRequestID   = "X-Request-Id"      // names a request in the node's log
	HeaderAdmin       = "Grapevine-Admin"   // tells operators the URL of the node's --admin
)

// KindAdminOnly is the Kind of the problem that a node returns for a path of operators if it
// serves that only at its --admin.
const KindAdminOnly = "served-apart"

// IsForOperators reports whether a path shows or changes the cluster. A node with --admin
// serves it only there.
func IsForOperators(path string) bool {
	return path == "/metrics" || strings.HasPrefix(path, "/v1/cluster/") || strings.HasPrefix(path, "/v1/unsafe/") || strings.HasPrefix(path, "/debug/")
}

// RetryAfter returns the pause that a reply asks for, in seconds or until a date, or 0 if it
// asks for none.
func RetryAfter(h http.Header) time.Duration {
	text := h.Get("Retry-After")
	if s, err := strconv.ParseUint(text, 10, 31); err == nil {
		return time.Duration(s) * time.Second
	}
	until, err := http.ParseTime(text)
	if err != nil {
		return 0
	}
	return max(0, time.Until(until))
}
