package activitypub

import (
	"slices"
	"strings"

	"golang.org/x/net/html"

	"grapevine/services/platform/text"
)

// leaves returns the texts and line breaks in some elements, in order.
func leaves(all []*element) (found []*element) {
	for _, e := range all {
		if e.name == "" || e.name == "br" {
			found = append(found, e)
		}
		found = append(found, leaves(e.children)...)
	}
	return found
}

// textIn returns the characters in some elements, on one line.
func textIn(all []*element) string {
	var b strings.Builder
	for _, e := range leaves(all) {
		if b.WriteString(e.text); e.name == "br" {
			b.WriteByte(' ')
		}
	}
	return Line(b.String())
}

// spaced returns a text without control characters, and with the white space that is shown of it.
func (c *cleaner) spaced(s string, at place) string {
	var b strings.Builder
	afterSpace := false
	for _, r := range s {
		isSpace := r == ' ' || r == '\n' || r == '\t'
		switch {
		case isSpace && at.pre, !isSpace && isWritten(r):
			b.WriteRune(r)
		case isSpace && (c.keepsSpaces || !afterSpace):
			b.WriteByte(' ')
		}
		afterSpace = isSpace
	}
	return b.String()
}

// tidy removes the white space around a run of inline elements and at the ends of its lines, and all but one of
// several empty lines. It also removes the sign before a mention or a hashtag, which has its own.
func (c *cleaner) tidy(run []*element) []*element {
	run = pruned(run)
	all := leaves(run)
	for i := 1; i < len(all); i++ {
		if e := all[i]; e.wasLink && e.entity.Type != text.Link && all[i-1].isText() { // see followsSign
			all[i-1].text = strings.TrimSuffix(all[i-1].text, e.text[:1])
		}
	}
	afterSpace, breaks, isFirst := true, 0, true
	for _, e := range all {
		if e.isText() && (isFirst || afterSpace && !c.keepsSpaces) {
			e.text = strings.TrimLeft(e.text, " ")
		}
		switch {
		case e.name == "br":
			if afterSpace, breaks = true, breaks+1; isFirst || breaks > 2 {
				e.name = ""
			}
		case strings.TrimLeft(e.text, " ") != "":
			afterSpace, breaks, isFirst = strings.HasSuffix(e.text, " "), 0, false
		case e.text != "":
			afterSpace = true
		}
	}
	endsLine, isLast := true, true
	for _, e := range slices.Backward(all) {
		if e.isText() && endsLine {
			e.text = strings.TrimRight(e.text, " ")
		}
		switch {
		case e.name == "br" && isLast:
			e.name = ""
		case e.name == "br":
			endsLine = true
		case e.text != "":
			endsLine, isLast = false, false
		}
	}
	return pruned(run)
}

// indent restores the spaces that an author has typed at the beginning of a paragraph.
func (c *cleaner) indent(p *html.Node, blocks []*element) {
	first := p.FirstChild
	if !c.keepsSpaces || len(blocks) == 0 || blocks[0].name != "p" || first.Type != html.TextNode {
		return
	}
	if n := len(first.Data) - len(strings.TrimLeft(first.Data, " ")); n > 0 {
		blocks[0].children = slices.Insert(blocks[0].children, 0, plain(first.Data[:n]))
	}
}

// trimLines removes the empty lines around preformatted text.
func trimLines(run []*element) []*element {
	all := leaves(run)
	for _, e := range all {
		if e.text = strings.TrimLeft(e.text, "\n"); e.text != "" {
			break
		}
	}
	for _, e := range slices.Backward(all) {
		if e.text = strings.TrimRight(e.text, "\n\t "); e.text != "" {
			break
		}
	}
	return pruned(run)
}

// pruned removes the inline elements that have nothing to show.
func pruned(run []*element) []*element {
	return slices.DeleteFunc(run, func(e *element) bool {
		e.children = pruned(e.children)
		return e.name != "br" && e.text == "" && len(e.children) == 0
	})
}
