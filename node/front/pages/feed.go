package pages

import (
	"encoding/xml"
	"html"
	"net/http"
	"strings"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// rss is an RSS 2.0 document. encoding/xml replaces the characters that XML forbids.
type rss struct {
	XMLName xml.Name `xml:"rss"`
	Version string   `xml:"version,attr"`
	Atom    string   `xml:"xmlns:atom,attr"`
	DC      string   `xml:"xmlns:dc,attr"`
	Channel channel  `xml:"channel"`
}

type channel struct {
	Title       string   `xml:"title"`
	Self        selfLink `xml:"atom:link"`
	Link        string   `xml:"link"`
	Description string   `xml:"description"`
	Items       []item   `xml:"item"`
}

type selfLink struct {
	Href string `xml:"href,attr"`
	Rel  string `xml:"rel,attr"`
	Type string `xml:"type,attr"`
}

type item struct {
	Title       string     `xml:"title"`
	Link        string     `xml:"link"`
	GUID        guid       `xml:"guid"`
	Published   string     `xml:"pubDate"`
	Creator     string     `xml:"dc:creator"`
	Description string     `xml:"description"` // HTML
	Enclosure   *enclosure `xml:"enclosure"`
	Categories  []string   `xml:"category"`
}

// guid is a post's id, because its URL changes with its author's name.
type guid struct {
	ID          string `xml:",chardata"`
	IsPermaLink bool   `xml:"isPermaLink,attr"`
}

type enclosure struct {
	URL    string `xml:"url,attr"`
	Length int64  `xml:"length,attr"`
	Type   string `xml:"type,attr"`
}

const rssType = "application/rss+xml"

// sendFeed answers with the feed of the page at a path.
func (v *visit) sendFeed(title, description, path string, posts []*social.Post) error {
	if err := v.meet(posts...); err != nil {
		return err
	}
	if store.RequestOf(v.ctx).Gaps() > 0 { // a feed cannot say that it lacks posts
		return store.ErrUnavailable
	}
	c := channel{
		Title: title + " · " + v.community(communityWait).Name, Link: v.base + path, Description: html.EscapeString(description), // readers take it for HTML
		Self: selfLink{v.base + path + ".rss", "self", rssType},
	}
	for _, p := range v.posts(posts) {
		it, err := v.item(p)
		if err != nil {
			return err
		}
		c.Items = append(c.Items, it)
	}
	body, err := xml.MarshalIndent(rss{Version: "2.0", Atom: "http://www.w3.org/2005/Atom", DC: "http://purl.org/dc/elements/1.1/", Channel: c}, "", " ")
	if err != nil {
		return err
	}
	return v.send(http.StatusOK, rssType+"; charset=utf-8", append([]byte(xml.Header), body...))
}

// item leaves out all that a warning covers, and sensitive media, because feed readers cannot keep them closed.
func (v *visit) item(p *post) (item, error) {
	content, err := v.render("thread", "item", page{Content: p})
	it := item{
		Title: v.gist(p.Post, titleLength), Link: p.Link(v.base), GUID: guidOf(p, v.base), Published: p.CreatedAt.UTC().Format(time.RFC1123Z),
		Creator: titleOf(v.people[p.Author]),
		// The template writes no line breaks of its own.
		Description: strings.ReplaceAll(string(content), "\n", "<br>"),
	}
	if p.Warning == nil {
		it.Categories = p.Tags
		if len(p.Media) > 0 && !p.Sensitive && !p.Media[0].Unavailable {
			it.Enclosure = &enclosure{v.base + p.Media[0].URL, p.Media[0].Size, p.Media[0].Type}
		}
	}
	return it, err
}

// guidOf returns what identifies a post to feed readers. They know one from a server that was taken over by its page.
func guidOf(p *post, base string) guid {
	if social.IsForeign(p.ID) {
		return guid{ID: p.Link(base)}
	}
	return guid{ID: p.ID}
}
