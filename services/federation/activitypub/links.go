package activitypub

import (
	"cmp"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/html"
	"golang.org/x/text/unicode/norm"

	"grapevine/services/platform/text"
)

// maxHref is the maximum size of a link in HTML, in bytes.
const maxHref = 4096

// linkSchemes are those that Mastodon allows.
var linkSchemes = []string{"http", "https", "dat", "dweb", "ipfs", "ipns", "ssb", "gopher", "xmpp", "magnet", "gemini"}

// target is where a link leads. It is zero for a link that must not even be shown.
type target struct {
	url, scheme, host string
}

func (t target) isWeb() bool     { return t.scheme == "http" || t.scheme == "https" }
func (t target) isAllowed() bool { return slices.Contains(linkSchemes, t.scheme) }

var asciiHost = regexp.MustCompile(`^[\w.:\[\]-]*$`)

// targetOf returns the target of a reference. Its host is in ASCII and follows no user name, so that it cannot pass
// for another.
func targetOf(href, base string) target {
	href = strings.TrimSpace(strings.Map(written, href))
	u, err := url.Parse(href)
	if err == nil && u.Scheme == "" && href != "" && href[0] != '#' && base != "" {
		u, err = url.Parse(Resolve(base, href))
	}
	if err != nil || slices.Contains([]string{"", "javascript", "vbscript", "data", "blob", "file", "about"}, u.Scheme) {
		return target{}
	}
	isValid := asciiHost.MatchString(u.Host)
	if u.User = nil; !isValid {
		u.Host, isValid = text.Domain(u.Host)
	}
	var b strings.Builder
	for _, r := range u.String() { // which leaves the query as it is
		if unicode.IsSpace(r) || !unicode.IsGraphic(r) || strings.ContainsRune(`"<>`, r) {
			b.WriteString(url.PathEscape(string(r)))
		} else {
			b.WriteRune(r)
		}
	}
	t := target{b.String(), u.Scheme, strings.ToLower(u.Hostname())}
	if !isValid || len(t.url) > maxHref || t.isWeb() && t.host == "" {
		return target{}
	}
	return t
}

// address returns the element that shows a URL as itself.
func address(url string) *element {
	return &element{text: url, entity: text.Entity{Type: text.Link, URL: url}, wasLink: true}
}

// text returns a text with its URLs, and with those of its mentions and hashtags that were declared.
func (c *cleaner) text(s string, at place) (all []*element) {
	if s = c.spaced(s, at); at.code {
		return []*element{plain(s)}
	}
	chars, read := []rune(s), 0
	for _, e := range text.ResolveAddresses(s, text.Entities(s), c.Names) {
		if _, isDeclared := c.hashtags[e.Tag]; e.Type == text.Tag && !isDeclared && !c.Undeclared || e.Type == text.Link && !isFrank(e.URL) {
			continue
		}
		all, read = append(all, plain(string(chars[read:e.Start])), &element{text: string(chars[e.Start:e.End]), entity: e}), e.End
	}
	return append(all, plain(string(chars[read:])))
}

// isFrank reports whether a URL leads to the host that it begins with.
func isFrank(link string) bool {
	u, err := url.Parse(link)
	return err == nil && u.User == nil && len(link) <= maxHref
}

// link returns the elements for a link. The spaces around its label stay outside.
func (c *cleaner) link(n *html.Node, at place) []*element {
	inner := at.inlined()
	inner.code, inner.pre = true, false
	children := c.children(n, inner)
	var before, after string
	all := leaves(children)
	for _, e := range all {
		if e.name == "br" {
			e.name, e.text = "", " "
		}
		e.entity = text.Entity{}
	}
	if len(all) > 0 && strings.HasPrefix(all[0].text, " ") {
		before = " "
	}
	if len(all) > 0 && strings.HasSuffix(all[len(all)-1].text, " ") {
		after = " "
	}
	return slices.Concat([]*element{plain(before)}, c.anchor(n, c.tidy(unlinked(children))), []*element{plain(after)})
}

// unlinked replaces the links among some elements by their labels.
func unlinked(all []*element) (out []*element) {
	for _, e := range all {
		if e.children = unlinked(e.children); e.name == "a" {
			out = append(out, e.children...)
		} else {
			out = append(out, e)
		}
	}
	return out
}

func (c *cleaner) anchor(n *html.Node, children []*element) []*element {
	href, label := strings.TrimSpace(attribute(n, "href")), textIn(children)
	to := targetOf(href, c.Base)
	if mention := c.mention(n, href, label, to); mention != nil {
		return mention
	}
	if tag := c.hashtag(n, label, to); tag != nil {
		return []*element{tag}
	}
	switch {
	case to.url == "" || !to.isAllowed() && (label == to.url || to.scheme+":"+label == to.url):
		return children
	case !to.isAllowed():
		return append(children, plain(" ("+to.url+")"))
	case label == "" || isFrank(href) && abbreviates(label, href) || abbreviates(label, to.url):
		e := address(to.url)
		if label == href && isPlainLink(label, to.url) {
			e = address(label)
		}
		e.isShort = to.isWeb() && (label != href || hasWord(descendant(n, "span"), "class", "invisible"))
		return []*element{e}
	case misleads(label, to):
		return append(children, plain(" ("), address(to.url), plain(")"))
	}
	return []*element{{name: "a", href: to.url, children: children}}
}

// bare returns a URL or a host without the beginning that people leave out.
func bare(s string) string {
	if _, rest, ok := strings.Cut(s, "://"); ok {
		s = rest
	}
	return strings.TrimPrefix(s, "www.")
}

// abbreviates reports whether a label is the beginning of a URL.
func abbreviates(label, href string) bool {
	shown := strings.TrimRight(label, ".…/")
	decoded, _ := url.PathUnescape(href)
	return strings.ContainsAny(shown, ".:") && slices.ContainsFunc([]string{href, decoded}, func(whole string) bool {
		return strings.HasPrefix(whole, shown) || strings.HasPrefix(bare(whole), strings.TrimPrefix(shown, "www."))
	})
}

var hostName = regexp.MustCompile(`(?:[\pL\pN\pM-]+\.)+[\pL\pN\pM-]+`)

// misleads reports whether a label looks like a URL, or names a host other than the one that it leads to.
func misleads(label string, to target) bool {
	label = strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case r == '。':
			return '.'
		}
		return unicode.ToLower(r)
	}, norm.NFKC.String(label))
	return strings.Contains(label, "://") || slices.ContainsFunc(hostName.FindAllString(label, -1), func(host string) bool {
		ascii, _ := text.Domain(host)
		return bare(ascii) != bare(to.host) && len(text.Entities(ascii+" "+host)) > 0
	})
}

// isPlainLink reports whether a URL differs from its encoded form only by letters in its path, such as é for %C3%A9.
func isPlainLink(link, encoded string) bool {
	u, err := url.Parse(link)
	return err == nil && u.String() == encoded && strings.HasPrefix(link, u.Scheme+"://"+u.Host) && asciiHost.MatchString(u.Host) &&
		!strings.ContainsFunc(link, func(r rune) bool { return r == ' ' || r > unicode.MaxASCII && !isInWord(r) && !unicode.IsMark(r) })
}

// followsSign reports whether an @ or a # stands just before a link, as Friendica and Hubzilla write them.
func followsSign(link *html.Node, sign string) bool {
	n := link
	if n.PrevSibling == nil && n.Parent.Data == "span" {
		n = n.Parent
	}
	return n.PrevSibling != nil && n.PrevSibling.Type == html.TextNode && strings.HasSuffix(n.PrevSibling.Data, sign)
}

// shortMention is the label of a link to an account, without its host.
var shortMention = regexp.MustCompile(`^@[\w.-]+$`)

// mention returns the elements for a link that is a mention, and otherwise nil.
func (c *cleaner) mention(n *html.Node, href, label string, to target) []*element {
	e := &element{entity: text.Entity{Type: text.Mention}, wasLink: true}
	if c.Mention != nil {
		e.text = c.Mention(href, label)
	}
	if name := strings.TrimSuffix(label, "@"+to.host); e.text == "" && to.isWeb() && hasWord(n, "class", "mention") && (c.Undeclared || c.declares(name, to)) &&
		shortMention.MatchString(name) && (strings.HasSuffix(to.url, "/"+name) || strings.HasSuffix(to.url, "/"+name[1:])) {
		e.text, e.href = name+"@"+to.host, to.url // without the host, it would name a member
	}
	if e.text == "" {
		return nil
	}
	e.entity.Username = e.text[1:]
	e.entity.User = c.Names[e.entity.Username]
	name, _, _ := strings.Cut(e.entity.Username, "@")
	if shown, _, _ := strings.Cut(label, "@"); shown != "" && !strings.EqualFold(shown, name) && !abbreviates(label, href) && !followsSign(n, "@") {
		return []*element{plain(label + " ("), e, plain(")")}
	}
	return []*element{e}
}

// declares reports whether the tags have a mention of a name on the server of a link. Its account may be unknown,
// since that server need not have answered.
func (c *cleaner) declares(name string, to target) bool {
	return c.mentioned[strings.ToLower(name)+"@"+Host(to.url)]
}

func mentioned(tags []Tag) map[string]bool {
	all := map[string]bool{}
	for _, t := range tags {
		if name, _, _ := strings.Cut(strings.TrimPrefix(t.Name, "@"), "@"); t.Type == "Mention" && t.Href != "" {
			all["@"+strings.ToLower(name)+"@"+Host(t.Href)] = true
		}
	}
	return all
}

// Hashtag returns a hashtag's name as it is written and as it is compared, or "" for an invalid one. Like Mastodon,
// it drops the characters that a hashtag cannot have.
func (t Tag) Hashtag() (name, folded string) {
	if name = strings.TrimLeft(t.Name, "#＃﹟"); text.FoldTag(name) == "" {
		name = strings.Join(strings.FieldsFunc(name, func(r rune) bool { return !isInWord(r) && !unicode.IsMark(r) }), "")
	}
	if folded = text.FoldTag(name); t.Type != "Hashtag" || folded == "" {
		return "", ""
	}
	return name, folded
}

func declared(tags []Tag) map[string]Tag {
	all := map[string]Tag{}
	for _, t := range tags {
		if _, folded := t.Hashtag(); folded != "" {
			all[folded] = t
		}
	}
	return all
}

// hashtag returns the element for a link that is a hashtag, and otherwise nil.
func (c *cleaner) hashtag(n *html.Node, label string, to target) *element {
	if strings.TrimLeft(label, "#＃﹟") == label && !followsSign(n, "#") {
		return nil
	}
	name, folded := Tag{Type: "Hashtag", Name: label}.Hashtag()
	t, isDeclared := c.hashtags[folded]
	isMarked := hasWord(n, "class", "hashtag") || hasWord(n, "rel", "tag")
	isElsewhere := t.Href != "" && to.host != "" && targetOf(t.Href, "").host != to.host
	if folded != "" && (isDeclared && (isMarked || !isElsewhere) || c.Undeclared && isMarked) {
		return &element{text: "#" + name, entity: text.Entity{Type: text.Tag, Tag: folded}, wasLink: true}
	}
	return nil
}

// embedded returns a link to a picture, a video or a sound, which readers must not load from another server unasked.
func (c *cleaner) embedded(n *html.Node) []*element {
	alt := Line(attribute(n, "alt"))
	if isEmoji := strings.HasPrefix(alt, ":") && strings.HasSuffix(alt, ":") || alt != "" && !strings.ContainsFunc(alt, isInWord); isEmoji {
		return []*element{plain(alt)}
	}
	to, sign := targetOf(cmp.Or(attribute(n, "src"), attribute(descendant(n, "source"), "src")), ""), "🖼"
	if n.Data != "img" {
		sign = "▶"
	}
	label := plain("[" + strings.TrimSpace(sign+" "+alt) + "]")
	switch {
	case to.isWeb() && misleads(alt, to):
		return []*element{label, plain(" ("), address(to.url), plain(")")}
	case to.isWeb():
		return []*element{{name: "a", href: to.url, children: []*element{label}}}
	case alt != "":
		return []*element{label}
	}
	return nil
}
