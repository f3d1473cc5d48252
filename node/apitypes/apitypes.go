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
	HeaderHome        = "Grapevine-Home"    // the short ID of the account's home node
	HeaderNode        = "Grapevine-Node"    // with HeaderHome: the short ID of the node that was asked
	HeaderIdempotency = "Idempotency-Key"   // makes a retried POST safe
	HeaderRequestID   = "X-Request-Id"      // identifies a request in the node's log
	HeaderAdmin       = "Grapevine-Admin"   // the URL of the node's --admin, sent to operators
)

// KindAdminOnly is the Kind of the problem that a node returns for an operator path that it serves
// only on its --admin address.
const KindAdminOnly = "served-apart"

// KindRevoked is the Kind of the problem with which a revoked node refuses requests.
const KindRevoked = "node-revoked"

// IsForOperators reports whether a path shows or changes the cluster. A node with --admin
// serves it only there.
func IsForOperators(path string) bool {
	return path == "/metrics" || strings.HasPrefix(path, "/v1/cluster/") || strings.HasPrefix(path, "/v1/unsafe/") || strings.HasPrefix(path, "/debug/")
}

// RetryAfter returns the delay in the Retry-After header, which may be seconds or a date, or 0 if
// there is none.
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
