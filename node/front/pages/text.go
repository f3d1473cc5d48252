package pages

import (
	"html/template"
	"iter"
	"slices"
	"strings"
	"unicode"

	"github.com/clipperhouse/uax29/v3/graphemes"

	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// piece is a part of a text: plain, a link, an emoji or a tag of sanitized HTML.
type piece struct {
	Text  string
	Path  string // of a link to a page
	URL   string // of a link to another site
	Rel   string // of that link
	Emoji *social.Emoji
	Tag   template.HTML
}

// linkRel keeps members' links from passing on the community's rank or the reader's page.
const linkRel = "nofollow noopener noreferrer ugc"

// pieces splits a text at its entities and emoji. from is nil for a text of this community.
func (v *visit) pieces(s string, entities []text.Entity, from *social.Origin) (all []piece) {
	runes, at := []rune(s), 0
	for _, e := range entities {
		if e.Start < at || e.End <= e.Start || e.End > len(runes) {
			continue
		}
		all, at = append(append(all, v.withEmoji(string(runes[at:e.Start]), from)...), v.link(e, string(runes[e.Start:e.End]))), e.End
	}
	return append(all, v.withEmoji(string(runes[at:]), from)...)
}

// link returns the piece for an entity.
func (v *visit) link(e text.Entity, label string) piece {
	link := piece{Text: label}
	switch {
	case e.Type == text.Tag:
		link.Path = tagPath(e.Tag)
	case v.people[e.User].Origin != nil:
		link.URL, link.Rel = v.people[e.User].Origin.URL, linkRel
	case e.Username != "":
		link.Path = profilePath(e.Username)
	case e.URL != "":
		link.URL, link.Rel = e.URL, linkRel
	}
	return link
}

// marked splits the markup of another server's text, which was sanitized when it arrived.
func (v *visit) marked(markup string, entities []text.Entity, from *social.Origin) (all []piece) {
	code := 0 // open elements in which a shortcode is no emoji
	for p := range text.Parts(markup, entities) {
		switch {
		case p.Entity.Type != "":
			all = append(all, v.link(p.Entity, p.Text))
		case p.Text == "":
			code += strings.Count(p.Markup, "<code") + strings.Count(p.Markup, "<pre") - strings.Count(p.Markup, "</code") - strings.Count(p.Markup, "</pre")
			all = append(all, piece{Tag: template.HTML(strings.Replace(p.Markup, ` rel="nofollow noopener noreferrer"`, ` rel="`+linkRel+`"`, 1))})
		case code > 0:
			all = append(all, piece{Text: p.Text})
		default:
			all = append(all, v.withEmoji(p.Text, from)...)
		}
	}
	return all
}

// linked splits a text that is stored without entities, such as a bio.
func (v *visit) linked(s string, from *social.Origin) []piece {
	entities := text.Entities(s)
	if from != nil { // there, @ada is not our member
		entities = slices.DeleteFunc(entities, func(e text.Entity) bool { return e.Type == text.Mention })
	}
	return v.pieces(s, entities, from)
}

// withEmoji splits a text at its emoji.
func (v *visit) withEmoji(s string, from *social.Origin) (all []piece) {
	at, uses := 0, v.emoji.Find(s)
	if from != nil {
		uses = findListed(s, from.Emoji)
	}
	for start, e := range uses {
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

// findListed yields each use of another server's emoji in a text, with its byte offset. Unlike ours, they
// may touch letters and each other, as some servers allow.
func findListed(s string, listed []social.Emoji) iter.Seq2[int, social.Emoji] {
	return func(yield func(int, social.Emoji) bool) {
		for at, r := range s {
			if r != ':' {
				continue
			}
			code, _, isClosed := strings.Cut(s[at+1:], ":")
			i := slices.IndexFunc(listed, func(e social.Emoji) bool { return e.Shortcode == code })
			if isClosed && i >= 0 && !yield(at, listed[i]) {
				return
			}
		}
	}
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
