package activitypub

import (
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// maxOpen is the number of open elements beyond which start tags are ignored.
const maxOpen = 100

// parseTree nests the tags of a fragment. The standard algorithm rejects deep nesting, and copies unclosed elements
// into each later paragraph, which lets a small source take a gigabyte.
func parseTree(source string) *html.Node {
	open := []*html.Node{{}}
	for tokens := html.NewTokenizer(strings.NewReader(source)); tokens.Next() != html.ErrorToken; {
		switch t := tokens.Token(); t.Type {
		case html.TextToken:
			open[len(open)-1].AppendChild(&html.Node{Type: html.TextNode, Data: t.Data})
		case html.StartTagToken, html.SelfClosingTagToken:
			ends, within := impliedEnd(t.Data)
			open = closed(open, ends, within)
			n := &html.Node{Type: html.ElementNode, Data: t.Data, Attr: t.Attr}
			open[len(open)-1].AppendChild(n)
			// What is hidden stays so at any depth. Since its content is never visited, it needs no structure.
			if t.Type == html.StartTagToken && !isVoid(t.Data) && (len(open) < maxOpen || len(open) == maxOpen && isHidden(t.Data)) {
				open = append(open, n)
			}
		case html.EndTagToken:
			open = closed(open, []string{t.Data}, nil)
		default: // comments and document types
		}
	}
	return open[0]
}

// closed ends the innermost open element with one of some names, unless an element of within comes first.
func closed(open []*html.Node, names, within []string) []*html.Node {
	for i := len(open) - 1; i > 0 && len(names) > 0 && !slices.Contains(within, open[i].Data); i-- {
		if slices.Contains(names, open[i].Data) {
			return open[:i]
		}
	}
	return open
}

// impliedEnd returns the arguments of closed for a start tag.
func impliedEnd(name string) (ends, within []string) {
	switch name {
	case "a":
		return []string{name}, nil
	case "p":
		return []string{name}, []string{"blockquote", "li", "td", "div"}
	case "li":
		return []string{name}, []string{"ul", "ol"}
	case "dt", "dd":
		return []string{"dt", "dd"}, []string{"dl"}
	case "tr":
		return []string{name}, []string{"table"}
	case "td", "th":
		return []string{"td", "th"}, []string{"table"}
	case "rt", "rp":
		return []string{"rt", "rp"}, []string{"ruby"}
	}
	return nil, nil
}

func isVoid(name string) bool {
	switch name {
	case "area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "param", "source", "track", "wbr":
		return true
	}
	return false
}

// isHidden reports whether an element's content is not for readers.
func isHidden(name string) bool {
	switch name {
	case "script", "style", "template", "title", "iframe", "object", "svg", "noscript", "noembed", "noframes", "textarea", "annotation", "annotation-xml":
		return true
	}
	return false
}

func attribute(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

// hasWord reports whether an attribute, such as class, lists a word.
func hasWord(n *html.Node, name, word string) bool {
	return slices.Contains(strings.Fields(attribute(n, name)), word)
}

// descendant returns the first element with a name within n, or an empty node.
func descendant(n *html.Node, name string) *html.Node {
	for d := range n.Descendants() {
		if d.Type == html.ElementNode && d.Data == name {
			return d
		}
	}
	return &html.Node{}
}
