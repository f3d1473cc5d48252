package httpapi

import (
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"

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

// normalizeQuery rewrites the other forms that a query may have into the one that handlers read.
func normalizeQuery(u *url.URL, declared []*huma.Param) {
	restorePlus(u, declared)
	for _, p := range declared {
		if p.In == "query" && isList(p.Schema) {
			u.RawQuery = joinList(u.RawQuery, p.Name)
		}
	}
}

// listOrText is the schema of a list that generated clients may also pass as one text with commas.
func listOrText() *huma.Schema {
	text := &huma.Schema{Type: huma.TypeString}
	return &huma.Schema{AnyOf: []*huma.Schema{{Type: huma.TypeArray, Items: text}, text}}
}

func isList(s *huma.Schema) bool {
	return s != nil && (s.Type == huma.TypeArray || slices.ContainsFunc(s.AnyOf, isList))
}

// joinList returns a query in which all items of a list are in one parameter, with commas between them. A parameter
// without a value adds none.
func joinList(query, list string) string {
	var others, values []string
	isGiven := false
	for pair := range strings.SplitSeq(query, "&") {
		escapedName, escaped, _ := strings.Cut(pair, "=")
		if name, _ := unescaped(escapedName); name != list {
			others = append(others, pair)
			continue
		}
		if isGiven = true; escaped != "" {
			values = append(values, escaped)
		}
	}
	if !isGiven {
		return query
	}
	return strings.Join(append(others, list+"="+strings.Join(values, ",")), "&")
}

// listOf returns the items of a list in a normalized query.
func listOf(query url.Values, name string) []string {
	if items := query.Get(name); items != "" {
		return strings.Split(items, ",")
	}
	return nil
}

// restorePlus repairs the times in a query. A + in a query means a space, but
// people write since=2026-01-05T15:00:00+02:00 unescaped, and a time has no space there.
func restorePlus(u *url.URL, declared []*huma.Param) {
	if !strings.Contains(u.RawQuery, "+") && !strings.Contains(u.RawQuery, "%20") {
		return
	}
	pairs := strings.Split(u.RawQuery, "&")
	for i, pair := range pairs {
		name, escaped, _ := strings.Cut(pair, "=")
		value, ok := unescaped(escaped)
		at := slices.IndexFunc(declared, func(p *huma.Param) bool { return p.In == "query" && p.Name == name && p.Schema != nil })
		if !ok || at < 0 || declared[at].Schema.Format != "date-time" {
			continue
		}
		if strings.Index(value, " ") == len(time.DateOnly) { // RFC 3339 allows it in place of the T
			value = strings.Replace(value, " ", "T", 1)
		}
		pairs[i] = name + "=" + url.QueryEscape(strings.ReplaceAll(value, " ", "+"))
	}
	u.RawQuery = strings.Join(pairs, "&")
}
