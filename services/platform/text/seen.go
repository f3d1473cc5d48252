package text

import "unicode"

// Seen reports whether a reader sees anything of a text. Spaces, joiners, marks of
// direction, selectors and fillers cannot be seen by themselves.
func Seen(s string) bool {
	for _, r := range s {
		if !unseen(r) {
			return true
		}
	}
	return false
}

// unseen reports whether a character leaves no ink: spaces, what Unicode calls default
// ignorable, and a few that are drawn as nothing.
func unseen(r rune) bool {
	switch r {
	case '\u2800', // Braille without a dot
		'\U0001D159',               // a note without a head
		'\U00016FE4',               // filler of Khitan
		'\U00013441', '\U00013442': // blanks of hieroglyphs
		return true
	case '\u0600', '\u0601', '\u0602', '\u0603', '\u0604', '\u0605', '\u06DD', '\u070F', '\u0890', '\u0891', '\u08E2', '\U000110BD', '\U000110CD':
		return false // signs above or below the digits that follow
	}
	return unicode.IsSpace(r) || unicode.In(r, unicode.Cc, unicode.Cf, unicode.Z, unicode.Variation_Selector, unicode.Other_Default_Ignorable_Code_Point)
}
