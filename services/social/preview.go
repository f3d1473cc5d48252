package social

import (
	"slices"
	"time"
	"unicode/utf8"
)

// Preview describes the target of a link in a post, using text from that page.
type Preview struct {
	URL         string     `json:"url" doc:"The link's URL."`
	Title       string     `json:"title,omitempty"`
	Description string     `json:"description,omitempty"`
	Site        string     `json:"site,omitempty" doc:"The site's name, or else its host name."`
	Author      string     `json:"author,omitempty" doc:"The author that the page names."`
	PublishedAt *time.Time `json:"published_at,omitempty" doc:"When the page says that it was published."`
	Image       *Media     `json:"image,omitempty" doc:"A copy of the page's image, so that the site does not learn who reads the post."`
	Missing     string     `json:"missing,omitempty" doc:"Why there is no preview; only url is present then."`
}

// Limits of a preview, in characters. Longer text is truncated.
const (
	MaxPreviewTitle       = 200
	MaxPreviewDescription = 400
	MaxPreviewSite        = 100 // of the author, too
)

// MaxCardLink is the maximum size of a link that gets a card, in bytes.
const MaxCardLink = 2048

// CardLinks returns the links that a post's card can be about: those written with their scheme. As
// in Mastodon, a post with media or a quote has none.
func (p Post) CardLinks() (links []string) {
	if len(p.Media) > 0 || p.Quote != "" {
		return nil
	}
	for _, e := range p.Entities {
		if e.Type == EntityLink && len(e.URL) <= MaxCardLink && e.End-e.Start == utf8.RuneCountInString(e.URL) {
			links = append(links, e.URL)
		}
	}
	return links
}

// CurrentCard returns the post's Card, or nil if an edit has made it obsolete.
func (p Post) CurrentCard() *Preview {
	if p.Card == nil || !slices.Contains(p.CardLinks(), p.Card.URL) {
		return nil
	}
	return p.Card
}
