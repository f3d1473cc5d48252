package previews

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"maps"
	"mime"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
	"golang.org/x/net/html/charset"
	"golang.org/x/text/encoding/charmap"

	"grapevine/services/social"
)

var (
	errNoPage  = errors.New("it is not an HTML page")
	errNoTitle = errors.New("the page has no title")
)

// read builds a preview from the metadata in a page's head. The texts are plain text, even where
// they look like markup. image is the address of the page's image as the page gives it, or "".
func read(r io.Reader, contentType string) (_ social.Preview, image string, _ error) {
	if kind, _, err := mime.ParseMediaType(contentType); err != nil || kind != "text/html" && kind != "application/xhtml+xml" {
		return social.Preview{}, "", errNoPage
	}
	page := bufio.NewReader(r)
	if _, err := page.Peek(1); err != nil {
		return social.Preview{}, "", errNoPage // it is empty
	}
	meta := decodedHead(page, contentType)
	p := social.Preview{
		Title:       clean(cmp.Or(meta["og:title"], meta["twitter:title"], meta["title"]), social.MaxPreviewTitle),
		Description: clean(cmp.Or(meta["og:description"], meta["twitter:description"], meta["description"]), social.MaxPreviewDescription),
		Site:        clean(meta["og:site_name"], social.MaxPreviewSite),
		Author:      clean(cmp.Or(meta["og:author"], meta["author"]), social.MaxPreviewSite),
	}
	if p.Title == "" {
		return social.Preview{}, "", errNoTitle
	}
	if at, err := time.Parse(time.RFC3339, meta["article:published_time"]); err == nil && at.Year() > 1000 && at.Year() < 9000 {
		p.PublishedAt = new(at.UTC().Truncate(time.Second))
	}
	return p, cmp.Or(meta["og:image"], meta["twitter:image"]), nil
}

// decodedHead is like head, for a page in any charset. The charset comes from the byte order mark,
// the Content-Type, or a meta element anywhere in the head. The default is UTF-8 if the page is
// valid UTF-8, and otherwise Windows-1252.
func decodedHead(page *bufio.Reader, contentType string) map[string]string {
	mark, _ := page.Peek(3) // or fewer
	if known, _, certain := charset.DetermineEncoding(mark, contentType); certain {
		return head(html.NewTokenizer(known.NewDecoder().Reader(page)))
	}
	var raw bytes.Buffer
	meta := head(html.NewTokenizer(io.TeeReader(page, &raw)))
	_, params, _ := mime.ParseMediaType(meta["content-type"])
	declared, name := charset.Lookup(cmp.Or(meta["charset"], params["charset"]))
	switch {
	case strings.HasPrefix(name, "utf-"): // markup that was readable as ASCII is not UTF-16, whatever it declares
		return meta
	case declared == nil && utf8.ValidString(strings.Join(slices.Collect(maps.Values(meta)), " ")):
		return meta
	case declared == nil:
		declared = charmap.Windows1252
	}
	return head(html.NewTokenizer(declared.NewDecoder().Reader(&raw)))
}

// head returns the metadata before a page's body, or up to the end of the input: the first value of
// each name, and the title.
func head(z *html.Tokenizer) map[string]string {
	meta := map[string]string{}
	note := func(name, text string) {
		if meta[name] == "" {
			meta[name] = strings.TrimSpace(text)
		}
	}
	for {
		switch z.Next() {
		case html.ErrorToken:
			return meta
		case html.StartTagToken, html.SelfClosingTagToken:
			switch t := z.Token(); t.DataAtom {
			case atom.Body:
				return meta
			case atom.Title:
				if z.Next() == html.TextToken {
					note("title", z.Token().Data)
				}
			case atom.Meta:
				of := map[string]string{}
				for _, a := range t.Attr {
					of[a.Key] = a.Val
				}
				note(strings.ToLower(cmp.Or(of["property"], of["name"], of["http-equiv"])), of["content"])
				note("charset", of["charset"])
			}
		}
	}
}

// clean collapses a text to one line and truncates it to most characters.
func clean(text string, most int) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && !unicode.IsSpace(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(text, "\uFFFD"))
	text = strings.Join(strings.Fields(text), " ")
	if runes := []rune(text); len(runes) > most {
		return strings.TrimSpace(string(runes[:most-1])) + "…"
	}
	return text
}

func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return strings.TrimPrefix(u.Hostname(), "www.")
}
