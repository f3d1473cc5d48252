package social

// Preview describes the target of a link in a post, using text from that page.
type Preview struct {
	URL         string `json:"url" doc:"The link's URL."`
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`
	Site        string `json:"site,omitempty" doc:"The site's name, or else its host name."`
	Missing     string `json:"missing,omitempty" doc:"Why there is no preview; only url is present then."`
}

// Limits of a preview, in characters. Longer text is truncated.
const (
	MaxPreviewTitle       = 200
	MaxPreviewDescription = 400
	MaxPreviewSite        = 100
)
