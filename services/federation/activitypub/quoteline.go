package activitypub

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

// Servers add a line such as "RE: URL" to a quote, for readers that cannot show the quoted post. Mastodon and Akkoma
// mark it with a class. Misskey and others do not.

var quoteIntro = regexp.MustCompile(`(?:^|\s)(?i:RE|QT|RN)[:：]\s*$`)

// takeMarkedQuote reports whether an element is marked as the line of a quote, and notes its link.
func (c *cleaner) takeMarkedQuote(n *html.Node) bool {
	if !c.HasQuote || n.Data != "p" && n.Data != "span" || !hasWord(n, "class", "quote-inline") {
		return false
	}
	if to := targetOf(attribute(descendant(n, "a"), "href"), c.Base); to.isWeb() {
		c.quoteLine = "RE: " + to.url
	}
	return true
}

// withoutQuote removes the unmarked lines of a quote from the outermost paragraphs, and settles quoteLine.
func (c *cleaner) withoutQuote(blocks []*element) []*element {
	if len(c.QuoteLinks) == 0 {
		return blocks
	}
	blocks = slices.DeleteFunc(blocks, func(b *element) bool {
		if b.name == "p" && c.takeQuote(leaves(b.children)) {
			b.children = c.tidy(b.children)
		}
		return len(b.children) == 0
	})
	c.quoteLine = cmp.Or(c.quoteLine, c.QuoteLinks[0])
	if linksTo(blocks, append(slices.Clip(c.QuoteLinks), strings.TrimPrefix(c.quoteLine, "RE: "))) {
		c.quoteLine = ""
	}
	return blocks
}

// takeQuote empties the links to the quoted post that follow "RE:" or have a line of their own.
func (c *cleaner) takeQuote(all []*element) (found bool) {
	all = slices.Concat([]*element{{name: "br"}}, all, []*element{{name: "br"}})
	for i, e := range all {
		link := e.entity.URL
		if link == "" {
			continue
		}
		before := all[i-1]
		if i > 1 && before.isText() && strings.TrimSpace(before.text) == "" {
			before = all[i-2]
		}
		isKnown, intro := slices.Contains(c.QuoteLinks, link), quoteIntro.FindString(before.text)
		switch {
		case intro != "" && before.isText() && (isKnown || c.quoteLine == "" && c.QuoteHost != "" && Host(link) == c.QuoteHost):
			before.text, c.quoteLine = strings.TrimSuffix(before.text, intro), "RE: "+link
		case isKnown && before.name == "br" && all[i+1].name == "br":
			c.quoteLine = cmp.Or(c.quoteLine, link)
		default:
			continue
		}
		*e, found = element{}, true
	}
	return found
}

func linksTo(all []*element, urls []string) bool {
	return slices.ContainsFunc(all, func(e *element) bool {
		link := cmp.Or(e.entity.URL, e.href)
		return link != "" && slices.Contains(urls, link) || linksTo(e.children, urls)
	})
}
