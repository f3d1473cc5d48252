package mastodon

import (
	"html"
	"strings"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// lineBreaks turns a blank line into a new paragraph, and any other line break into <br />.
var lineBreaks = strings.NewReplacer("\r\n\r\n", "</p><p>", "\n\n", "</p><p>", "\r\n", "<br />", "\n", "<br />")

// paragraphs returns a text as HTML paragraphs, with links for its entities.
func (c *call) paragraphs(s string, entities []text.Entity) string {
	if s == "" {
		return ""
	}
	return "<p>" + lineBreaks.Replace(c.markup(s, entities)) + "</p>"
}

// markup returns a text as inline HTML. The classes are those by which apps recognize mentions and
// hashtags. Everything that the user wrote is escaped.
func (c *call) markup(s string, entities []text.Entity) string {
	if len(entities) == 0 {
		return html.EscapeString(s)
	}
	var b strings.Builder
	runes, at := []rune(s), 0
	for _, e := range entities {
		if e.Start < at || e.End <= e.Start || e.End > len(runes) {
			continue
		}
		b.WriteString(html.EscapeString(string(runes[at:e.Start])))
		b.WriteString(c.anchor(e, string(runes[e.Start:e.End])))
		at = e.End
	}
	b.WriteString(html.EscapeString(string(runes[at:])))
	return b.String()
}

// anchor returns the link for an entity that was written as label.
func (c *call) anchor(e text.Entity, label string) string {
	switch {
	case e.Type == text.Link:
		return `<a href="` + html.EscapeString(e.URL) + `" target="_blank" rel="nofollow noopener noreferrer">` + html.EscapeString(label) + `</a>`
	case e.Type == text.Tag:
		_, sign := utf8.DecodeRuneInString(label)
		return `<a href="` + html.EscapeString(c.tagURL(e.Tag)) + `" class="mention hashtag" rel="tag">#<span>` + html.EscapeString(label[sign:]) + `</span></a>`
	case e.Type == text.Mention && e.Username != "":
		return `<span class="h-card"><a href="` + html.EscapeString(c.profileURL(e.Username)) + `" class="u-url mention">@<span>` + html.EscapeString(e.Username) + `</span></a></span>`
	}
	return html.EscapeString(label)
}
