package gateway

import "net/http"

// CORS lists, separated by commas, the headers that pages of other origins may use beyond those
// that browsers always allow. Allowing any origin is safe because requests are authorized by a
// token that the page holds, never by cookies.
type CORS struct {
	RequestHeaders, ReplyHeaders string
}

func (x *Exchange) crossOrigin() bool {
	return x.policy.CORS != nil && x.Request.Header.Get("Origin") != ""
}

func (x *Exchange) allowOrigin() {
	if x.crossOrigin() {
		x.Header().Set("Access-Control-Allow-Origin", "*")
		x.Header().Set("Access-Control-Expose-Headers", x.policy.CORS.ReplyHeaders)
	}
}

// Preflight answers the request if it is a CORS preflight that the policy allows, and
// reports whether it did. Methods are those that the path accepts, separated by commas.
func (x *Exchange) Preflight(methods string) bool {
	if x.Request.Method != http.MethodOptions || !x.crossOrigin() {
		return false
	}
	h := x.Header()
	h.Set("Access-Control-Allow-Methods", methods)
	h.Set("Access-Control-Allow-Headers", x.policy.CORS.RequestHeaders)
	h.Set("Access-Control-Max-Age", "7200") // seconds, the most that browsers accept
	x.WriteHeader(http.StatusNoContent)
	return true
}
