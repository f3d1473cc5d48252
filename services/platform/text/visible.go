package text

import "unicode"

// Visible reports whether a text contains any visible character. Spaces, joiners, direction marks,
// selectors and fillers are invisible by themselves.
func Visible(s string) bool {
	for _, r := range s {
		if !invisible(r) {
			return true
		}
	}
	return false
}

// invisible reports whether a character has no visible glyph: spaces, Unicode's default ignorable
// characters, and a few that render as blank.
func invisible(r rune) bool {
	switch r {
	case '\u2800', // blank Braille pattern
		'\U0001D159',               // null notehead
		'\U00016FE4',               // Khitan filler
		'\U00013441', '\U00013442': // hieroglyph blanks
		return true
	case '\u0600', '\u0601', '\u0602', '\u0603', '\u0604', '\u0605', '\u06DD', '\u070F', '\u0890', '\u0891', '\u08E2', '\U000110BD', '\U000110CD':
		return false // signs above or below the digits that follow
	}
	return unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf, unicode.Z, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}
