package activitypub

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/microcosm-cc/bluemonday"
	"golang.org/x/net/html"

	"grapevine/services/platform/text"
)

const (
	// maxMarkup is the size in bytes at which markup is cut, unless the limit of the text is reached first. An edit
	// must fit in one write with the version before it.
	maxMarkup = 48 << 10
	// markupPerByte is the size of the markup that a byte of text may take, over a whole Content.
	markupPerByte = 6
	// shortURL is the number of bytes that are shown of an abbreviated URL, unless its host has more.
	shortURL = 30

	bullet  = "• "
	outward = ` target="_blank" rel="nofollow noopener noreferrer"`
)

// Writer writes contents as one text, with its entities and its markup. The zero value writes only the text.
type Writer struct {
	// Links gives mentions and hashtags their targets.
	Links *text.HTML

	text, markup []byte
	chars        int // in text
	entities     []text.Entity
	tags         []string
	isRich       bool // the markup says more than the text and its entities

	textLimit, markupLimit int
	isCut                  bool

	breaks    int      // the line breaks before the next text
	margins   []margin // of the open quotations and items
	inBlock   bool     // otherwise the text is shown on one line
	afterLink bool     // the next text must not extend a link
}

// margin is the beginning of the next line of a block, and of the lines after that.
type margin struct{ next, rest string }

// Add appends a content as further paragraphs, with about limit bytes of text at most. It cuts between words if it
// can, and never within a link, which would then lead elsewhere. It reports whether all has fitted.
func (w *Writer) Add(c Content, limit int) bool {
	w.textLimit, w.isCut = len(w.text)+limit, false
	w.markupLimit = len(w.markup) + min(limit, maxMarkup/markupPerByte)*markupPerByte
	w.inBlock = len(c.elements) > 0 && c.elements[0].isBlock()
	w.separate(2)
	w.elements(c.elements)
	return !w.isCut
}

// AddLinks is Add for a paragraph with the URLs that the text does not have yet.
func (w *Writer) AddLinks(urls []string, limit int) bool {
	var lines []*element
	for _, url := range urls {
		isListed := slices.ContainsFunc(lines, func(e *element) bool { return e.text == url })
		if !isListed && !slices.ContainsFunc(w.entities, func(e text.Entity) bool { return e.URL == url }) {
			lines = append(lines, &element{name: "br"}, address(url))
		}
	}
	return len(lines) == 0 || w.Add(Content{elements: []*element{{name: "p", children: lines[1:]}}}, limit)
}

// AddHashtags appends a paragraph with the declared hashtags that the text does not have yet.
func (w *Writer) AddHashtags(tags []Tag) {
	has := slices.Clone(w.tags)
	var words []*element
	for _, t := range tags {
		if name, tag := t.Hashtag(); tag != "" && !slices.Contains(has, tag) && len(has) < text.MaxTags {
			has, words = append(has, tag), append(words, plain(" "), &element{text: "#" + name, entity: text.Entity{Type: text.Tag, Tag: tag}})
		}
	}
	if len(words) > 0 {
		w.Add(Content{elements: []*element{{name: "p", children: words[1:]}}}, text.MaxTags*text.MaxTag)
	}
}

// Result returns what was written. markup is empty if the text tells all, even to a reader who has to find its
// links and hashtags.
func (w *Writer) Result() (s, markup string, entities []text.Entity) {
	s = string(w.text)
	isMention := func(e text.Entity) bool { return e.Type == text.Mention }
	if w.isRich || !slices.Equal(slices.DeleteFunc(slices.Clone(w.entities), isMention), slices.DeleteFunc(text.Entities(s), isMention)) {
		markup = policy().Sanitize(string(w.markup))
	}
	return s, markup, w.entities
}

// policy has the last word on markup, so that a mistake in this package cannot let a script through.
var policy = sync.OnceValue(func() *bluemonday.Policy {
	p := bluemonday.NewPolicy()
	p.AllowElements("p", "br", "span", "abbr", "del", "s", "pre", "blockquote", "code", "b", "strong", "u", "sub", "sup", "i", "em",
		"h1", "h2", "h3", "h4", "h5", "ul", "ol", "li", "ruby", "rt", "rp")
	p.AllowURLSchemes(linkSchemes...)
	p.AllowAttrs("lang").Matching(languageTag).Globally()
	p.AllowAttrs("class").Matching(regexp.MustCompile(`^(u-url mention|mention hashtag|invisible|ellipsis)$`)).OnElements("a", "span")
	p.AllowAttrs("href", "rel", "target", "data-user", "data-tag").OnElements("a")
	p.AllowAttrs("title").OnElements("abbr")
	p.AllowAttrs("cite").OnElements("blockquote")
	p.AllowAttrs("start", "reversed").OnElements("ol")
	p.AllowAttrs("value").OnElements("li")
	return p
})

func (w *Writer) elements(all []*element) {
	for _, e := range all {
		switch {
		case w.isCut:
			return
		case e.isText():
			w.lines(e.text)
		case e.name == "" || e.name == "a":
			before := *w
			if w.link(e); w.isCut || w.isFull() {
				*w = before
				w.cut()
			}
		case w.isFull():
			w.cut()
		case e.name == "br":
			w.breaks, w.isRich = w.breaks+1, w.isRich || !w.inBlock
			w.mark("<br>")
		default:
			w.element(e)
		}
	}
}

func (w *Writer) isFull() bool { return len(w.text) > w.textLimit || len(w.markup) > w.markupLimit }

func (w *Writer) cut() {
	ellipsis := "…"
	if len(w.text) > 0 && w.breaks == 0 && w.text[len(w.text)-1] != ' ' {
		ellipsis = " …"
	}
	w.put(ellipsis)
	w.mark(ellipsis)
	w.isCut = true
}

func (w *Writer) mark(s string) {
	if w.Links != nil {
		w.markup = append(w.markup, s...)
	}
}

// separate asks for line breaks before the next text. The largest request applies.
func (w *Writer) separate(breaks int) { w.breaks = max(w.breaks, breaks) }

// put appends to the text, after the line breaks and margins that are due.
func (w *Writer) put(s string) {
	if first, _ := utf8.DecodeRuneInString(s); w.afterLink && w.breaks == 0 && isInWord(first) {
		s, w.isRich = " "+s, true
	}
	if w.breaks > 0 {
		var start string
		if len(w.text) > 0 {
			start = strings.Repeat("\n", w.breaks)
		}
		for i, m := range w.margins {
			start, w.margins[i].next = start+m.next, m.rest
		}
		s = start + s
	}
	w.text, w.chars, w.breaks, w.afterLink = append(w.text, s...), w.chars+utf8.RuneCountInString(s), 0, false
}

// lines writes as much of a text as fits.
func (w *Writer) lines(s string) {
	for line := range strings.Lines(s) {
		line, hasEnd := strings.CutSuffix(line, "\n")
		room := max(w.textLimit-len(w.text)-w.breaks, 0)
		if left := w.markupLimit - len(w.markup); w.Links != nil && len(html.EscapeString(line)) > left {
			room = min(room, max(left, 0)/len("&amp;"))
		}
		isTooLong := len(line) > room || w.isFull()
		if isTooLong {
			line = words(line, max(room-len(" …"), 0))
		}
		if line != "" {
			w.put(line)
			w.mark(html.EscapeString(line))
		}
		if isTooLong {
			w.cut()
			return
		}
		if hasEnd {
			w.breaks++
			w.mark("\n")
		}
	}
}

// words returns at most limit bytes of a text, up to a space if there is one near the end or before a URL.
func words(s string, limit int) string {
	s = Truncate(s, limit)
	if i := strings.LastIndexByte(s, ' ') + 1; i > limit*3/4 || strings.Contains(s[i:], "://") {
		return s[:i]
	}
	return s
}

func (w *Writer) element(e *element) {
	w.isRich = w.isRich || e.name != "p" || len(e.attrs) > 0
	w.mark("<" + e.name)
	for _, a := range e.attrs {
		w.mark(" " + a.Key + `="` + html.EscapeString(a.Val) + `"`)
	}
	w.mark(">")
	switch e.name {
	case "ul", "ol":
		w.list(e)
	case "li":
		w.elements(e.children)
	case "blockquote":
		w.indented(margin{"> ", "> "}, 2, func() { w.elements(e.children) })
	case "rp": // the text has its own brackets for rt
		w.mark(html.EscapeString(Truncate(textIn(e.children), maxRubyBracket)))
	default:
		w.enclosed(e)
	}
	w.mark("</" + e.name + ">")
}

// maxRubyBracket is the size of one character, in bytes.
const maxRubyBracket = 3

// enclosed writes the content of an element, with what stands for that element in plain text.
func (w *Writer) enclosed(e *element) {
	var before, after string
	switch e.name {
	case "s", "del":
		before, after = "~~", "~~"
	case "rt":
		before, after = "(", ")"
	case "sup", "sub":
		if before = map[string]string{"sup": "^", "sub": "_"}[e.name]; needsGroup(textIn(e.children)) || e.children[0].name == "a" {
			before, after = before+"(", ")"
		}
	case "abbr":
		if title := valueOf(e, "title"); title != "" {
			after = " (" + title + ")"
		}
	}
	if e.isBlock() {
		w.separate(2)
		defer w.separate(2)
	}
	if before != "" {
		w.put(before)
	}
	if w.elements(e.children); after != "" {
		w.put(after)
	}
}

// needsGroup reports whether an exponent or an index needs brackets.
func needsGroup(s string) bool {
	return utf8.RuneCountInString(s) > 1 && strings.Trim(s, "0123456789") != ""
}

func grouped(s string) string {
	if needsGroup(s) {
		return "(" + s + ")"
	}
	return s
}

func valueOf(e *element, name string) string { return attribute(&html.Node{Attr: e.attrs}, name) }

func (w *Writer) indented(m margin, breaks int, write func()) {
	w.separate(breaks)
	w.margins = append(w.margins, m)
	write()
	w.margins = w.margins[:len(w.margins)-1]
	w.separate(breaks)
}

func (w *Writer) list(list *element) {
	if len(w.margins) == 0 {
		w.separate(2)
		defer w.separate(2)
	}
	number, step := 1, 1
	if slices.ContainsFunc(list.attrs, func(a html.Attribute) bool { return a.Key == "reversed" }) {
		number, step = len(list.children), -1
	}
	if start, err := strconv.Atoi(valueOf(list, "start")); err == nil {
		number = start
	}
	for _, item := range list.children {
		if value, err := strconv.Atoi(valueOf(item, "value")); err == nil {
			number = value
		}
		m := margin{bullet, "  "}
		if list.name == "ol" {
			m.next = strconv.Itoa(number) + ". "
		}
		if w.isCut {
			return
		}
		w.indented(m, 1, func() { w.elements([]*element{item}) })
		number += step
	}
}

// link writes a link with a label, or an entity.
func (w *Writer) link(e *element) {
	if e.name == "" {
		w.entity(e)
		return
	}
	w.isRich = true
	w.mark(`<a href="` + html.EscapeString(e.href) + `"` + outward + ">")
	w.elements(e.children)
	w.mark("</a>")
	if host := targetOf(e.href, "").host; host != "" && strings.IndexAny(textIn(e.children), "@＠﹫") == 0 { // it could pass for a mention
		w.mark(" (" + html.EscapeString(host) + ")")
	}
	w.put(" (")
	w.putEntity(address(e.href))
	w.put(")")
}

func (w *Writer) entity(e *element) {
	if e.entity.Type == text.Tag && len(w.tags) == text.MaxTags && !slices.Contains(w.tags, e.entity.Tag) {
		w.lines(e.text)
		return
	}
	// Without its markup, it is recognized only as a word of its own.
	if last, _ := utf8.DecodeLastRune(w.text); e.wasLink && w.breaks == 0 && (w.afterLink || isInWord(last)) {
		w.put(" ")
		w.isRich = true
	}
	isListed := w.putEntity(e)
	w.afterLink, w.isRich = e.wasLink, w.isRich || !isListed || e.isShort
	switch {
	case w.Links == nil:
	case e.href != "":
		w.mark(text.HTML{ProfileURL: func(text.Entity) string { return e.href }}.MarkupOf(e.entity, e.text))
	case e.isShort:
		w.mark(abbreviated(e.text))
	default:
		w.mark(w.Links.MarkupOf(e.entity, e.text))
	}
}

// putEntity appends the text of an entity, and reports whether that is listed. Only a link to the web is, and
// only a mention of a known account.
func (w *Writer) putEntity(e *element) bool {
	w.put(e.text)
	found := e.entity
	found.Start, found.End = w.chars-utf8.RuneCountInString(e.text), w.chars
	switch {
	case found.Type == text.Tag && !slices.Contains(w.tags, found.Tag):
		w.tags = append(w.tags, found.Tag)
	case len(w.entities) >= text.MaxEntities, found.Type == text.Mention && found.User == "", found.Type == text.Link && !strings.HasPrefix(found.URL, "http"):
		return false
	}
	w.entities = append(w.entities, found)
	return true
}

// abbreviated returns the link for a web URL with Mastodon's classes for its hidden parts, which never include its host.
func abbreviated(url string) string {
	start := len(url) - len(bare(url))
	host := strings.IndexAny(url[start:]+"/", "/?#")
	shown, class := Truncate(url[start:], max(host+1, shortURL)), ""
	if start+len(shown) < len(url) {
		class = ` class="ellipsis"`
	}
	hidden := func(s string) string {
		if s == "" {
			return ""
		}
		return `<span class="invisible">` + html.EscapeString(s) + "</span>"
	}
	return `<a href="` + html.EscapeString(url) + `"` + outward + ">" + hidden(url[:start]) + "<span" + class + ">" + html.EscapeString(shown) + "</span>" + hidden(url[start+len(shown):]) + "</a>"
}
