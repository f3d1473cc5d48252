package activitypub

import (
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html"
)

// TextOptions says how Text treats some parts of a post.
type TextOptions struct {
	// Mention returns the text for a link that is a mention, and otherwise "". It may be nil.
	Mention func(href, label string) string
	// HasQuote leaves out the link that stands in for a quote.
	HasQuote bool
}

// Text converts HTML to plain text. No markup survives, so nothing has to be sanitized. A link becomes its
// URL, after its label if that says something else, so that it cannot be disguised.
func Text(source string, options TextOptions) string {
	c := converter{TextOptions: options, keepsSpaces: !strings.Contains(source, "\n")}
	for tokens := html.NewTokenizer(strings.NewReader(source)); tokens.Next() != html.ErrorToken; {
		c.token(tokens.Token())
	}
	c.endLink()
	return strings.TrimSpace(c.out.String())
}

type converter struct {
	TextOptions
	out     strings.Builder
	pending string // the white space before the next text
	// Mastodon shows the spaces that an author has typed, so they are kept, unless the source is laid out in lines.
	keepsSpaces bool
	spaces      int // since the last text or line break
	// afterBullet keeps an item's first text on the line of its bullet. afterLink keeps text from extending a link.
	afterBullet, afterLink bool

	hidden      string // the element whose content is left out
	hiddenDepth int
	pre         int   // open pre elements
	quotes      int   // open blockquote elements
	lists       []int // for each open list, the number of its next item; 0 if it is not ordered

	inLink bool
	href   string
	label  strings.Builder
}

func attribute(t html.Token, name string) string {
	for _, a := range t.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func (c *converter) token(t html.Token) {
	switch {
	case c.hidden != "":
		if t.Type == html.StartTagToken && t.Data == c.hidden {
			c.hiddenDepth++
		} else if t.Type == html.EndTagToken && t.Data == c.hidden {
			if c.hiddenDepth--; c.hiddenDepth == 0 {
				c.hidden = ""
			}
		}
	case t.Type == html.TextToken:
		c.text(t.Data)
	case t.Type == html.StartTagToken && c.hides(t):
		c.hidden, c.hiddenDepth = t.Data, 1
	case t.Type == html.StartTagToken || t.Type == html.SelfClosingTagToken:
		c.element(t, 1)
	case t.Type == html.EndTagToken:
		c.element(t, -1)
	}
}

func (c *converter) hides(t html.Token) bool {
	switch t.Data {
	case "script", "style", "template", "title", "iframe", "object", "svg", "noscript", "textarea":
		return true
	case "p", "span":
		return c.HasQuote && slices.Contains(strings.Fields(attribute(t, "class")), "quote-inline")
	}
	return false
}

// element handles a start tag, for which depth is 1, or an end tag, for which it is -1.
func (c *converter) element(t html.Token, depth int) {
	switch t.Data {
	case "a":
		if c.endLink(); depth > 0 {
			c.inLink, c.href = true, attribute(t, "href")
		}
	case "s", "del":
		c.text("~~")
	case "br":
		if c.inLink {
			c.label.WriteByte(' ')
			return
		}
		c.pending, c.spaces = strings.TrimLeft(c.pending, " "), 0
		c.pending = strings.Repeat("\n", min(len(c.pending)+1, 2))
	case "img":
		if alt := attribute(t, "alt"); strings.HasPrefix(alt, ":") && strings.HasSuffix(alt, ":") { // an emoji
			c.text(alt)
		}
	case "li":
		c.afterBullet = false
		if c.separate("\n"); depth > 0 {
			c.write(c.bullet())
			c.pending, c.afterBullet = " ", true
		}
	case "tr", "dt", "dd", "figcaption":
		c.separate("\n")
	case "td", "th":
		c.separate(" ")
	case "ul", "ol":
		if depth < 0 {
			c.lists = c.lists[:max(len(c.lists)-1, 0)]
		}
		if len(c.lists) == 0 {
			c.separate("\n\n")
		}
		if depth > 0 {
			c.lists = append(c.lists, map[string]int{"ol": 1}[t.Data])
		}
	case "pre":
		c.pre = max(c.pre+depth, 0)
		c.separate("\n\n")
	case "blockquote":
		c.quotes = max(c.quotes+depth, 0)
		c.separate("\n\n")
	case "p", "div", "h1", "h2", "h3", "h4", "h5", "h6", "hr", "table", "figure":
		c.separate("\n\n")
	}
}

func (c *converter) bullet() string {
	if len(c.lists) == 0 || c.lists[len(c.lists)-1] == 0 {
		return "•"
	}
	c.lists[len(c.lists)-1]++
	return strconv.Itoa(c.lists[len(c.lists)-1]-1) + "."
}

// separate asks for white space before the next text. The widest request applies.
func (c *converter) separate(space string) {
	if space != " " {
		c.spaces = 0
	}
	if !c.afterBullet && (len(space) > len(c.pending) || c.pending == " ") {
		c.pending = space
	}
}

func (c *converter) text(s string) {
	for _, r := range s {
		switch {
		case c.inLink && isWritten(r):
			c.label.WriteRune(r)
		case c.inLink:
			c.label.WriteByte(' ')
		case c.pre > 0 && (r == '\n' || r == '\t' || r == ' '):
			c.write(string(r))
		case r == ' ' && c.keepsSpaces && !c.afterBullet:
			c.spaces++
			c.separate(" ")
		case r == ' ' || r == '\n' || r == '\t' || r == '\r':
			c.separate(" ")
		case isWritten(r):
			c.write(string(r))
		}
	}
}

// isWritten excludes control characters, and those that reverse the text after them.
func isWritten(r rune) bool { return !unicode.IsControl(r) && r != '\u202d' && r != '\u202e' }

// written is isWritten for strings.Map.
func written(r rune) rune {
	if !isWritten(r) {
		return -1
	}
	return r
}

func isInWord(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) || r == '_' }

// Line returns a plain text on one line, without control characters.
func Line(s string) string {
	return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || !isWritten(r) }), " ")
}

func (c *converter) write(s string) {
	if first, _ := utf8.DecodeRuneInString(s); c.afterLink && isInWord(first) {
		c.separate(" ")
	}
	if c.out.Len() > 0 {
		c.out.WriteString(c.pending)
	}
	if c.quotes > 0 && (c.out.Len() == 0 || strings.HasSuffix(c.pending, "\n")) {
		c.out.WriteString("> ")
	}
	if c.out.Len() > 0 && c.spaces > 0 {
		c.out.WriteString(strings.Repeat(" ", c.spaces-strings.Count(c.pending, " ")))
	}
	c.pending, c.spaces, c.afterBullet, c.afterLink = "", 0, false, false
	c.out.WriteString(s)
}

func (c *converter) endLink() {
	if !c.inLink {
		return
	}
	label := c.label.String()
	c.inLink = false
	c.label.Reset()
	if strings.HasPrefix(label, " ") {
		c.separate(" ")
	}
	if s, standsAlone := c.link(strings.TrimSpace(c.href), Line(label)); s != "" {
		if last, _ := utf8.DecodeLastRuneInString(c.out.String()); standsAlone && (c.afterLink || isInWord(last)) {
			c.separate(" ")
		}
		c.write(s)
		c.afterLink = standsAlone
	}
	if strings.HasSuffix(label, " ") {
		c.separate(" ")
	}
}

// shortMention is the label of a link to an account, without its host.
var shortMention = regexp.MustCompile(`^@[\w.-]+$`)

// link returns the text for a link. standsAlone is set for a mention, a hashtag or a URL, which is
// recognized only as a word of its own.
func (c *converter) link(href, label string) (s string, standsAlone bool) {
	if c.Mention != nil {
		if mention := c.Mention(href, label); mention != "" {
			return mention, true
		}
	}
	if strings.HasPrefix(label, "#") && !strings.ContainsAny(label, " ./") {
		return label, true
	}
	u, err := url.Parse(strings.Map(written, href))
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || len(href) > maxURL {
		return label, false
	}
	u.User = nil // it could pass for the host
	target := strings.ReplaceAll(u.String(), " ", "%20")
	decoded, _ := url.PathUnescape(href)
	name := strings.TrimSuffix(label, "@"+u.Host)
	switch shown := strings.TrimRight(label, ".…"); {
	case shortMention.MatchString(name) && (u.Path == "/"+name || strings.HasSuffix(u.Path, "/"+name[1:])):
		return name + "@" + u.Host, true // without the host, it would name a member
	case label == href && isPlainLink(label, target):
		return label, true
	case label == "" || strings.Contains(shown, ".") && (strings.Contains(href, shown) || strings.Contains(decoded, shown)):
		return target, true
	}
	return label + " (" + target + ")", false
}

// isPlainLink reports whether a URL differs from its encoded form only by letters in its path, such as é for %C3%A9.
func isPlainLink(link, encoded string) bool {
	u, err := url.Parse(link)
	return err == nil && u.String() == encoded && strings.HasPrefix(encoded, u.Scheme+"://"+u.Host) &&
		!strings.ContainsFunc(link, func(r rune) bool { return r == ' ' || r > unicode.MaxASCII && !isInWord(r) && !unicode.IsMark(r) })
}
