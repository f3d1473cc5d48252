package httpapi

import (
	"net/url"
	"strings"
	"unicode/utf8"

	"grapevine/node/front/gateway"
)

// checkURL returns an error if the path or the query is not valid UTF-8.
func checkURL(u *url.URL) error {
	if !utf8.ValidString(u.Path) {
		return gateway.NewError(gateway.BadRequest, "", "the path is not valid UTF-8")
	}
	if !strings.Contains(u.RawQuery, "%") {
		return nil
	}
	for parameter := range strings.SplitSeq(u.RawQuery, "&") {
		name, value, _ := strings.Cut(parameter, "=")
		name, fine := unescaped(name)
		if _, too := unescaped(value); !fine || !too {
			return gateway.NewError(gateway.BadRequest, name, "the query is not valid, percent-encoded UTF-8")
		}
	}
	return nil
}

// unescaped decodes a part of a query. It reports false if the result is not valid UTF-8.
func unescaped(part string) (text string, ok bool) {
	text, err := url.QueryUnescape(part)
	if err != nil || !utf8.ValidString(text) {
		return "", false
	}
	return text, true
}
