package activitypub

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/html"

	"grapevine/services/platform/text"
)

// element is an allowed element or, if it has no name, a text.
type element struct {
	name     string
	attrs    []html.Attribute
	children []*element

	text   string
	entity text.Entity // has a Type if the text is a URL, a mention or a hashtag
	href   string      // of a link with a label, or of a mention that names no known account
	// wasLink is set for an entity that the source marked, and that may thus touch a word. isShort is set for a URL
	// that the source abbreviated.
	wasLink, isShort bool
}

func plain(s string) *element { return &element{text: s} }

func (e *element) isText() bool { return e.name == "" && e.entity.Type == "" }

func (e *element) isBlock() bool {
	switch e.name {
	case "p", "pre", "blockquote", "ul", "ol", "li", "h1", "h2", "h3", "h4", "h5":
		return true
	}
	return false
}

// maxDepth is the number of nested elements beyond which only their content is kept.
const maxDepth = 12

// place says where in the tree a node is.
type place struct {
	depth  int
	inline bool // blocks become lines
	pre    bool // white space is kept
	code   bool // nothing in the text is a link, a mention or a hashtag
}

func (at place) inner() place {
	at.depth++
	return at
}

func (at place) inlined() place {
	at.depth, at.inline = at.depth+1, true
	return at
}

// cleaner reduces a tree to the allowed elements.
type cleaner struct {
	TextOptions
	// Mastodon shows the spaces that an author has typed, so they are kept, unless the source is laid out in lines.
	keepsSpaces bool
	hashtags    map[string]Tag  // by folded name
	mentioned   map[string]bool // the addresses in the tags
	quoteLine   string
}

func (c *cleaner) children(n *html.Node, at place) (all []*element) {
	for child := range n.ChildNodes() {
		if child.Type == html.TextNode {
			all = append(all, c.text(child.Data, at)...)
		} else {
			all = append(all, c.element(child, at)...)
		}
	}
	return all
}

func (c *cleaner) element(n *html.Node, at place) []*element {
	if isHidden(n.Data) || c.takeMarkedQuote(n) {
		return nil
	}
	switch n.Data {
	case "br":
		return lineBreak(at)
	case "a":
		return c.link(n, at)
	case "img", "video", "audio":
		return c.embedded(n)
	case "math":
		return []*element{plain(formula(n))}
	case "q":
		return slices.Concat([]*element{plain("“")}, c.children(n, at), []*element{plain("”")})
	case "td", "th":
		return c.cell(n, at)
	case "p", "div", "section", "article", "header", "footer", "aside", "address", "center", "details", "summary", "figure", "figcaption",
		"dl", "dt", "dd", "table", "caption", "tr", "hr", "pre", "blockquote", "ul", "ol", "li", "h1", "h2", "h3", "h4", "h5", "h6":
		return c.structure(n, at)
	}
	return c.formatting(n, at)
}

func lineBreak(at place) []*element {
	if at.pre {
		return []*element{plain("\n")}
	}
	return []*element{{name: "br"}}
}

// formatting returns an inline element, or its content if it is not allowed.
func (c *cleaner) formatting(n *html.Node, at place) []*element {
	name := n.Data
	switch name {
	case "b", "strong", "i", "em", "u", "s", "del", "sub", "sup", "abbr", "ruby", "rt", "rp":
	case "code", "kbd", "samp", "tt":
		name, at.code = "code", true
	case "strike":
		name = "del"
	case "ins":
		name = "u"
	case "cite", "dfn", "var":
		name = "i"
	default:
		if name = "span"; len(attributes(name, n)) == 0 {
			return c.children(n, at)
		}
	}
	if at.depth >= maxDepth {
		return c.children(n, at)
	}
	return []*element{{name: name, attrs: attributes(name, n), children: c.children(n, at.inlined())}}
}

// structure returns the blocks for a block element.
func (c *cleaner) structure(n *html.Node, at place) []*element {
	if at.code = at.code || n.Data == "pre"; at.inline || at.depth >= maxDepth {
		if n.Data == "li" {
			return slices.Concat(lineBreak(at), []*element{plain(bullet)}, c.children(n, at))
		}
		return slices.Concat(lineBreak(at), c.children(n, at), lineBreak(at))
	}
	switch n.Data {
	case "hr":
		return c.block("p", n, []*element{plain("⁂")})
	case "h1", "h2", "h3", "h4", "h5", "h6":
		return c.block(min(n.Data, "h5"), n, c.tidy(c.children(n, at.inlined())))
	case "pre":
		at.pre = true
		return c.block("pre", n, trimLines(c.children(n, at.inlined())))
	case "blockquote":
		return c.block(n.Data, n, c.blocks(c.children(n, at.inner())))
	case "ul", "ol":
		return c.block(n.Data, n, c.items(c.children(n, at.inner())))
	case "li":
		return []*element{c.item(n, c.children(n, at.inner()))}
	case "table":
		return c.table(n, at)
	}
	blocks := c.blocks(c.children(n, at))
	if n.Data == "p" {
		c.indent(n, blocks)
	}
	for _, b := range blocks {
		if len(b.attrs) == 0 {
			b.attrs = attributes("p", n)
		}
	}
	if len(blocks) == 0 {
		return lineBreak(at)
	}
	return blocks
}

// block returns an element with the allowed attributes of n, unless it is empty.
func (c *cleaner) block(name string, n *html.Node, children []*element) []*element {
	if len(children) == 0 {
		return nil
	}
	return []*element{{name: name, attrs: attributes(name, n), children: children}}
}

// runs replaces each run of elements that do not stand alone by what wrap returns for it.
func runs(all []*element, standsAlone func(*element) bool, wrap func([]*element) []*element) (out []*element) {
	for len(all) > 0 {
		n := slices.IndexFunc(all, standsAlone)
		if n == 0 {
			out, all = append(out, all[0]), all[1:]
			continue
		}
		if n < 0 {
			n = len(all)
		}
		out, all = append(out, wrap(all[:n:n])...), all[n:]
	}
	return out
}

// blocks puts inline elements into paragraphs, and items into lists.
func (c *cleaner) blocks(all []*element) []*element {
	all = runs(all, (*element).isBlock, func(run []*element) []*element { return c.block("p", &html.Node{}, c.tidy(run)) })
	return runs(all, func(e *element) bool { return e.name != "li" }, func(run []*element) []*element { return c.block("ul", &html.Node{}, run) })
}

// items puts all that is between the items of a list into the item before it.
func (c *cleaner) items(all []*element) (items []*element) {
	for _, e := range runs(all, func(e *element) bool { return e.name == "li" }, c.blocks) {
		switch {
		case e.name == "li":
			items = append(items, e)
		case len(items) == 0:
			items = append(items, &element{name: "li", children: []*element{e}})
		default:
			items[len(items)-1].children = append(items[len(items)-1].children, e)
		}
	}
	return items
}

// item returns an item of a list. Its text needs no paragraph.
func (c *cleaner) item(n *html.Node, children []*element) *element {
	children = runs(children, (*element).isBlock, c.tidy)
	children = runs(children, func(e *element) bool { return e.name != "li" }, c.blocks)
	return &element{name: "li", attrs: attributes("li", n), children: children}
}

// table returns a paragraph with a line for each row, since apps cannot show tables.
func (c *cleaner) table(n *html.Node, at place) []*element {
	var lines []*element
	var visit func(*html.Node)
	visit = func(n *html.Node) {
		for child := range n.ChildNodes() {
			var line []*element
			switch {
			case child.Type == html.TextNode:
				line = c.text(child.Data, at)
			case child.Data == "thead" || child.Data == "tbody" || child.Data == "tfoot":
				visit(child)
			default:
				line = c.element(child, at.inlined())
			}
			if line = c.tidy(line); len(line) > 0 {
				lines = append(append(lines, line...), &element{name: "br"})
			}
		}
	}
	visit(n)
	return c.block("p", n, c.tidy(lines))
}

func (c *cleaner) cell(n *html.Node, at place) []*element {
	content := c.tidy(c.children(n, at.inlined()))
	for before := n.PrevSibling; before != nil; before = before.PrevSibling {
		if before.Type == html.ElementNode {
			return append([]*element{plain(" | ")}, content...)
		}
	}
	return content
}

var languageTag = regexp.MustCompile(`^[a-zA-Z]{2,8}(-[a-zA-Z0-9]{1,8}){0,3}$`)

// attributes returns those of n that an element with a name may have.
func attributes(name string, n *html.Node) (kept []html.Attribute) {
	for _, a := range n.Attr {
		isValid := false
		switch name + " " + a.Key {
		case name + " lang":
			isValid = languageTag.MatchString(a.Val)
		case "ol start", "li value":
			number, err := strconv.ParseInt(strings.TrimSpace(a.Val), 10, 32)
			a.Val, isValid = strconv.FormatInt(number, 10), err == nil
		case "ol reversed":
			a.Val, isValid = "", true
		case "abbr title":
			a.Val = Truncate(Line(a.Val), maxName)
			isValid = a.Val != ""
		case "blockquote cite":
			to := targetOf(a.Val, "")
			a.Val, isValid = to.url, to.isAllowed()
		}
		if isValid && !slices.ContainsFunc(kept, func(b html.Attribute) bool { return b.Key == a.Key }) {
			kept = append(kept, a)
		}
	}
	return kept
}

// formula returns MathML as text: its annotation if it has one (FEP-dc88), and otherwise its symbols.
func formula(n *html.Node) string {
	annotations := map[string]string{}
	for d := range descendant(n, "semantics").ChildNodes() {
		if d.Data == "annotation" && d.FirstChild != nil && d.FirstChild.Type == html.TextNode {
			annotations[attribute(d, "encoding")] = Line(d.FirstChild.Data)
		}
	}
	if tex, sign := annotations["application/x-tex"], "$"; tex != "" {
		if attribute(n, "display") == "block" {
			sign = "$$"
		}
		return sign + tex + sign
	}
	return cmp.Or(annotations["text/plain"], symbols(n))
}

func symbols(n *html.Node) string {
	if n.Type == html.TextNode {
		return Line(n.Data)
	}
	var parts []string
	for child := range n.ChildNodes() {
		if child.Type == html.TextNode || !isHidden(child.Data) {
			if s := symbols(child); s != "" {
				parts = append(parts, s)
			}
		}
	}
	signs := map[string]string{"msup": "^", "msub": "_", "msubsup": "_^", "mfrac": "/"}[n.Data]
	switch {
	case n.Data == "msqrt":
		return "√" + grouped(strings.Join(parts, ""))
	case signs != "" && len(parts) == len(signs)+1:
		for i := range parts {
			if parts[i] = grouped(parts[i]); i > 0 {
				parts[i] = signs[i-1:i] + parts[i]
			}
		}
	}
	return strings.Join(parts, "")
}
