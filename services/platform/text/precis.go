package text

import (
	"strings"
	"unicode"

	"golang.org/x/text/secure/precis"
	"golang.org/x/text/unicode/norm"
)

// usernames is UsernameCaseMapped (RFC 8265) without the rule for right-to-left names. There are no
// such names here, and the rule would reject a leading digit.
var usernames = precis.NewIdentifier(precis.FoldWidth, precis.LowerCase(), precis.Norm(norm.NFC))

// Username returns the form in which usernames are compared: UsernameCaseMapped (RFC 8265), without
// invisible characters around the name. Input that the profile rejects is left unchanged.
func Username(typed string) string {
	typed = strings.TrimFunc(typed, invisible)
	if ascii(typed) {
		return strings.ToLower(typed)
	}
	if name, err := usernames.String(typed); err == nil {
		return name
	}
	return typed
}

// Password returns the form in which a password is hashed: OpaqueString (RFC 8265). Unlike that
// profile, it accepts any text, because phones put joiners into emoji, and removes invisible
// characters, because not all phones do.
func Password(typed string) string {
	if ascii(typed) {
		return typed
	}
	return norm.NFC.String(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Zs, r):
			return ' '
		case invisible(r) && !unicode.IsControl(r):
			return -1
		}
		return r
	}, typed))
}

// Lines normalizes the line endings of a text to \n.
func Lines(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\r", "\n")
}
