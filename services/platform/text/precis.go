package text

import (
	"strings"
	"unicode"

	"golang.org/x/text/secure/precis"
	"golang.org/x/text/unicode/norm"
)

// usernames is UsernameCaseMapped (RFC 8265) without the rule for names that are written
// from right to left, of which there are none. Here it would refuse digits at the beginning.
var usernames = precis.NewIdentifier(precis.FoldWidth, precis.LowerCase(), precis.Norm(norm.NFC))

// Username returns the form in which usernames are compared: that of UsernameCaseMapped
// (RFC 8265), without what cannot be seen around the name. What the profile refuses stays
// as it is.
func Username(typed string) string {
	typed = strings.TrimFunc(typed, unseen)
	if ascii(typed) {
		return strings.ToLower(typed)
	}
	if name, err := usernames.String(typed); err == nil {
		return name
	}
	return typed
}

// Password returns the form in which a password is hashed: that of OpaqueString (RFC 8265).
// Unlike the profile it accepts any text, because phones put joiners into emoji, and leaves
// out what cannot be seen, because not all phones do.
func Password(typed string) string {
	if ascii(typed) {
		return typed
	}
	return norm.NFC.String(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Zs, r):
			return ' '
		case unseen(r) && !unicode.IsControl(r):
			return -1
		}
		return r
	}, typed))
}

// Lines returns a text whose lines end as on the web, wherever it was written.
func Lines(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\r", "\n")
}
