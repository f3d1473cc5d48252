package pages

import (
	"strings"
	"unicode"

	"github.com/clipperhouse/uax29/v2/graphemes"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// piece is a part of a text: plain, a link or an emoji.
type piece struct {
	Text  string
	Path  string // of a link to a page
	URL   string // of a link to another site
	Rel   string // of that link
	Emoji *social.Emoji
}

// linkRel keeps members' links from passing on the community's rank or the reader's page.
const linkRel = "nofollow noopener noreferrer ugc"

// pieces splits a text at its entities and emoji.
func (v *visit) pieces(s string, entities []text.Entity) (all []piece) {
	runes, at := []rune(s), 0
	for _, e := range entities {
		if e.Start < at || e.End <= e.Start || e.End > len(runes) {
			continue
		}
		link := piece{Text: string(runes[e.Start:e.End])}
		switch {
		case e.Type == text.Link:
			link.URL, link.Rel = e.URL, linkRel
		case e.Type == text.Tag:
			link.Path = tagPath(e.Tag)
		case e.Username != "":
			link.Path = profilePath(e.Username)
		}
		all, at = append(append(all, v.withEmoji(string(runes[at:e.Start]))...), link), e.End
	}
	return append(all, v.withEmoji(string(runes[at:]))...)
}

// linked splits a text that is stored without entities, such as a bio.
func (v *visit) linked(s string) []piece { return v.pieces(s, text.Entities(s)) }

// withEmoji splits a text at its emoji.
func (v *visit) withEmoji(s string) (all []piece) {
	at := 0
	for start, e := range v.emoji.Find(s) {
		if start >= at { // two shortcodes can share a colon
			end := start + len(e.Shortcode) + len("::")
			all, at = append(all, piece{Text: s[at:start]}, piece{Text: s[start:end], Emoji: &e}), end
		}
	}
	if at < len(s) {
		all = append(all, piece{Text: s[at:]})
	}
	return all
}

// Lengths of excerpts, in characters as readers see them.
const (
	titleLength       = 60
	descriptionLength = 200
)

// excerpt returns the start of a text, on one line.
func excerpt(s string, most int) string {
	s = strings.Join(strings.FieldsFunc(s, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
	for all := graphemes.FromString(s); all.Next(); most-- {
		if most == 0 {
			return strings.TrimSpace(s[:all.Start()]) + "…"
		}
	}
	return s
}
