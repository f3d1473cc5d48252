package oauth

import (
	"regexp"
	"slices"
	"strconv"
)

// loopback matches a URI on the loopback interface: up to the port, the port, and the rest.
var loopback = regexp.MustCompile(`^(http://(?:127\.0\.0\.1|\[::1\]))(?::(\d+))?([/?].*)?$`)

// redirectsTo reports whether the app has registered a redirect URI. It must match exactly, except
// for the port of a loopback URI, which a native app gets only when it starts (RFC 8252, 7.3).
func (app App) redirectsTo(uri string) bool {
	return slices.ContainsFunc(app.RedirectURIs, func(registered string) bool {
		return withoutLoopbackPort(registered) == withoutLoopbackPort(uri)
	})
}

// withoutLoopbackPort removes a valid port from a loopback URI, and returns other URIs unchanged.
func withoutLoopbackPort(uri string) string {
	if parts := loopback.FindStringSubmatch(uri); parts != nil {
		if _, err := strconv.ParseUint(parts[2], 10, 16); err == nil {
			return parts[1] + parts[3]
		}
	}
	return uri
}
