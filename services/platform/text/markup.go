package text

import (
	"html"
	"iter"
	"regexp"
	"slices"
	"strings"
)

// Markup is the sanitized HTML that is stored for a text of another server. It has one spelling, so it is read
// without a parser: all elements are closed, attributes are in double quotes, and every other < and > is escaped.
// A link for a mention or a hashtag has only text in it, and names its subject in data-user or data-tag.

// MarkupOf returns the markup for an entity that was written as label.
func (h HTML) MarkupOf(e Entity, label string) string {
	switch e.Type {
	case Tag:
		return `<a href="` + html.EscapeString(h.TagURL(e.Tag)) + `" class="mention hashtag" rel="tag" data-tag="` + html.EscapeString(e.Tag) + `">` + html.EscapeString(label) + `</a>`
	case Mention:
		return `<a href="` + html.EscapeString(h.ProfileURL(e)) + `" class="u-url mention" data-user="` + html.EscapeString(e.User) + `">` + html.EscapeString(label) + `</a>`
	}
	return h.anchor(e, label)
}

var markupPart = regexp.MustCompile(`<a href="([^"]*)"[^>]* data-(user|tag)="([^"]*)">([^<]*)</a>|<[^>]*>|[^<]+`)

// Part is a tag, a text, a mention or a hashtag in markup.
type Part struct {
	Markup string
	Text   string // unescaped; empty for a tag
	// Entity has a Type for a mention or a hashtag, and then the URL that was stored for it. It has no offsets.
	Entity Entity
}

// Parts yields the parts of markup. A mention gets its Username from entities, if they have its user.
func Parts(markup string, entities []Entity) iter.Seq[Part] {
	return func(yield func(Part) bool) {
		for _, m := range markupPart.FindAllStringSubmatch(markup, -1) {
			p, subject := Part{Markup: m[0], Text: html.UnescapeString(m[4])}, html.UnescapeString(m[3])
			switch {
			case m[2] == "tag":
				p.Entity = Entity{Type: Tag, Tag: subject, URL: html.UnescapeString(m[1])}
			case m[2] == "user":
				p.Entity = Entity{Type: Mention, User: subject, URL: html.UnescapeString(m[1])}
				if i := slices.IndexFunc(entities, func(e Entity) bool { return e.User == subject }); i >= 0 {
					p.Entity.Username = entities[i].Username
				}
			case m[0][0] != '<':
				p.Text = html.UnescapeString(m[0])
			}
			if !yield(p) {
				return
			}
		}
	}
}

// Markup returns stored markup with its mentions and hashtags as Inline writes them. Apps match a mention by its
// URL, which changes with the account's name.
func (h HTML) Markup(markup string, entities []Entity) string {
	if !strings.Contains(markup, " data-") {
		return markup
	}
	var b strings.Builder
	for p := range Parts(markup, entities) {
		switch e := p.Entity; {
		case e.Type == "":
			b.WriteString(p.Markup)
		case e.Type == Mention && e.Username == "":
			e.Username = strings.TrimLeft(p.Text, atSigns)
			b.WriteString(HTML{ProfileURL: func(e Entity) string { return e.URL }}.anchor(e, p.Text))
		default:
			b.WriteString(h.anchor(e, p.Text))
		}
	}
	return b.String()
}

// Content returns the HTML of a text, from its markup if it has any.
func (h HTML) Content(s, markup string, entities []Entity) string {
	if markup != "" {
		return h.Markup(markup, entities)
	}
	return h.Paragraphs(s, entities)
}
