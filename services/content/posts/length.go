package posts

import (
	"cmp"
	"unicode/utf8"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// validateTexts checks the text and the content warning of a post, either of which may be empty. Apps
// have one counter for both, so a warning may exceed its own limit by what the text leaves.
func validateTexts(s, warning string) error {
	const longestEscape = len(`\u0000`)
	if (len(s)+len(warning))*longestEscape > social.MaxTextBytes && jsonBytes(s)+jsonBytes(warning) > social.MaxTextBytes {
		return social.InvalidField("text", "must have at most %d bytes in JSON, with the content warning; shorten it or its links", social.MaxTextBytes)
	}
	var inText, inWarning error
	if s != "" {
		inText = validateField("text", s, social.MaxText)
	}
	if warning != "" {
		most := social.MaxWarning
		if len(warning) > most { // otherwise the text need not be counted
			most = max(most, social.MaxText-text.Length(s))
		}
		inWarning = validateField("content_warning", warning, most)
	}
	return cmp.Or(inText, inWarning)
}

func jsonBytes(s string) int { return len(schema.Document(s)) - len(`""`) }

func validateField(field, s string, most int) error {
	if !utf8.ValidString(s) {
		return social.InvalidField(field, "must be valid UTF-8")
	}
	if utf8.RuneCountInString(s) > most { // Length is never more, and slower
		if n := text.Length(s); n > most {
			return social.InvalidField(field, "must have at most %d characters, has %d", most, n).
				WithCode(social.CodeTooLong).WithLimit(most)
		}
	}
	if !text.Visible(s) {
		return blank(field)
	}
	return nil
}

func blank(field string) error {
	return social.InvalidField(field, "must not be blank").WithCode(social.CodeRequired)
}
