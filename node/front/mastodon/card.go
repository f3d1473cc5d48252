package mastodon

import (
	"net/url"
	"time"

	"grapevine/services/social"
)

// card is Mastodon's PreviewCard. Its type is always link: an embedded player would tell its site who
// reads. Apps then ignore author_url and embed_url, which Mastodon's schema requires to be URLs.
type card struct {
	URL          string     `json:"url"`
	Title        string     `json:"title"`
	Description  string     `json:"description"`
	Type         string     `json:"type"`
	Authors      none       `json:"authors"`
	AuthorName   string     `json:"author_name"`
	AuthorURL    string     `json:"author_url"`
	ProviderName string     `json:"provider_name"`
	ProviderURL  string     `json:"provider_url"`
	HTML         string     `json:"html"`
	Width        int        `json:"width"`
	Height       int        `json:"height"`
	Image        *string    `json:"image"`
	EmbedURL     string     `json:"embed_url"`
	BlurHash     *string    `json:"blurhash"`
	PublishedAt  *time.Time `json:"published_at"`
}

// card renders a preview, which may be nil.
func (c *call) card(p *social.Preview) *card {
	if p == nil {
		return nil
	}
	k := &card{
		URL: p.URL, Title: p.Title, Description: p.Description, Type: "link",
		AuthorName: p.Author, ProviderName: p.Site, EmbedURL: p.URL, PublishedAt: p.PublishedAt,
	}
	if u, err := url.Parse(p.URL); err == nil {
		site := u.Scheme + "://" + u.Host
		k.AuthorURL, k.ProviderURL = site, site
	}
	if m := p.Image; m != nil {
		k.Image, k.BlurHash, k.Width, k.Height = new(c.base+m.URL), nullable(m.BlurHash), m.Width, m.Height
	}
	return k
}
