package activitypub

import (
	"cmp"
	"mime"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// maxURL is the maximum size of a URL, in bytes.
const maxURL = 2048

// Host returns the host of an https URL in lower case and ASCII, with its port unless that is 443. It returns ""
// for any other URL, and for one with a password. Two URLs have the same only if they lead to the same server.
func Host(uri string) string {
	if len(uri) > maxURL || strings.ContainsAny(uri, " \"<>\\") || strings.ContainsFunc(uri, func(r rune) bool { return !isWritten(r) }) {
		return ""
	}
	u, err := url.Parse(uri)
	if err != nil || u.Scheme != "https" || u.User != nil || u.Hostname() == "" || strings.Contains(u.Host, "%") {
		return ""
	}
	host, ok := text.ASCIIHost(strings.TrimSuffix(u.Host, ":"+u.Port()))
	switch port, err := strconv.ParseUint(cmp.Or(u.Port(), "443"), 10, 16); {
	case err != nil || !ok || strings.Contains(host, ":") && !strings.HasPrefix(host, "["):
		return ""
	case port != 443:
		return host + ":" + strconv.FormatUint(port, 10)
	}
	return host
}

// ASCII returns an https URL with its host as it is sent in a request. It changes only an internationalized one.
func ASCII(uri string) string {
	rest, _ := strings.CutPrefix(uri, "https://")
	end := strings.IndexAny(rest+"/", "/?#")
	if !strings.ContainsFunc(rest[:end], func(r rune) bool { return r >= utf8.RuneSelf || r == '%' }) || Host(uri) == "" {
		return uri
	}
	return "https://" + Host(uri) + rest[end:]
}

// SameOrigin reports whether two URLs are on one server.
func SameOrigin(a, b string) bool { return Host(a) != "" && Host(a) == Host(b) }

// absolute resolves a URL against base. It returns "" unless the result has a Host.
func absolute(ref, base string) string {
	const maxBase = 256 // or many short references would take much memory
	if len(base) <= maxBase && (strings.HasPrefix(ref, "/") || strings.HasPrefix(ref, "#")) {
		ref = Resolve(base, ref)
	}
	if Host(ref) == "" {
		return ""
	}
	return ref
}

// Resolve returns the URL to which a reference in the document at base leads, or "".
func Resolve(base, ref string) string {
	u, err := url.Parse(base)
	if err == nil {
		u, err = u.Parse(ref)
	}
	if err != nil {
		return ""
	}
	return u.String()
}

// IsMediaType reports whether a Content-Type is that of ActivityPub. Plain JSON is not: it may be a
// file that a user has uploaded.
func IsMediaType(contentType string) bool {
	kind, params, _ := mime.ParseMediaType(contentType)
	return kind == MediaType || kind == "application/ld+json" && slices.Contains(strings.Fields(params["profile"]), Context)
}

// Truncate returns at most limit bytes of a text, without cutting a character.
func Truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	for limit > 0 && !utf8.RuneStart(s[limit]) {
		limit--
	}
	return s[:limit]
}
