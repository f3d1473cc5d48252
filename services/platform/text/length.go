package text

import (
	"regexp"
	"strings"

	"github.com/clipperhouse/uax29/v3/graphemes"
)

// LinkLength is the most characters that a link counts as.
const LinkLength = 23

// Apps disagree on where a link or a mention ends. These match the most that any of them does.
var (
	webLink       = regexp.MustCompile(`(?i)https?://[^\s\p{Z}]+`)
	mentionDomain = regexp.MustCompile(`(@\w[\w.-]*)@[\pL\pN_.-]*[\pL\pN_]`)
)

// Length returns the length of a text for its limit, which is no more than the counter of a Mastodon
// app shows. It counts grapheme clusters (UAX #29), a link as at most LinkLength, and a mention
// without its domain.
func Length(s string) int {
	s = webLink.ReplaceAllStringFunc(s, func(link string) string { return strings.Repeat("x", min(clusters(link), LinkLength)) })
	s = mentionDomain.ReplaceAllString(s, "$1")
	n := clusters(s)
	for _, l := range links(s, len(s)) { // those without a scheme
		n -= max(clusters(s[l.start:l.end])-LinkLength, 0)
	}
	return n
}

func clusters(s string) (n int) {
	for all := graphemes.FromString(s); all.Next(); {
		n++
	}
	return n
}
