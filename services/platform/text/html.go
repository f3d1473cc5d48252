package text

import (
	"html"
	"strings"
	"unicode/utf8"
)

// HTML renders texts as Mastodon does. The classes are those by which apps and other servers recognize
// mentions and hashtags. Everything that the user wrote is escaped.
type HTML struct {
	// ProfileURL and TagURL return the targets of mentions and hashtags.
	ProfileURL func(mention Entity) string
	TagURL     func(tag string) string
}

// lineBreaks turns a blank line into a new paragraph, and any other line break into <br />.
var lineBreaks = strings.NewReplacer("\r\n\r\n", "</p><p>", "\n\n", "</p><p>", "\r\n", "<br />", "\n", "<br />")

// Paragraphs returns a text as paragraphs, with links for its entities.
func (h HTML) Paragraphs(s string, entities []Entity) string {
	if s == "" {
		return ""
	}
	return "<p>" + lineBreaks.Replace(h.Inline(s, entities)) + "</p>"
}

// Inline returns a text as inline HTML.
func (h HTML) Inline(s string, entities []Entity) string {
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
		b.WriteString(h.anchor(e, string(runes[e.Start:e.End])))
		at = e.End
	}
	b.WriteString(html.EscapeString(string(runes[at:])))
	return b.String()
}

// QuoteLink returns the paragraph that links to a quoted post. Apps that show quotes hide its class.
func (h HTML) QuoteLink(url string) string {
	return `<p class="quote-inline">RE: ` + h.anchor(Entity{Type: Link, URL: url}, url) + `</p>`
}

// anchor returns the link for an entity that was written as label.
func (h HTML) anchor(e Entity, label string) string {
	switch {
	case e.Type == Link:
		return `<a href="` + html.EscapeString(e.URL) + `" target="_blank" rel="nofollow noopener noreferrer">` + html.EscapeString(label) + `</a>`
	case e.Type == Tag:
		_, sign := utf8.DecodeRuneInString(label)
		return `<a href="` + html.EscapeString(h.TagURL(e.Tag)) + `" class="mention hashtag" rel="tag">#<span>` + html.EscapeString(label[sign:]) + `</span></a>`
	case e.Type == Mention && e.Username != "":
		name, _, _ := strings.Cut(e.Username, "@")
		return `<span class="h-card"><a href="` + html.EscapeString(h.ProfileURL(e)) + `" class="u-url mention">@<span>` + html.EscapeString(name) + `</span></a></span>`
	}
	return html.EscapeString(label)
}
