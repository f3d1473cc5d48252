package social

// Preview tells what is behind a link in a post, in the words of that page.
type Preview struct {
	URL         string `json:"url" doc:"The link's URL."`
	Title       string `json:"title,omitempty"`
	Description string `json:"description,omitempty"`
	Site        string `json:"site,omitempty" doc:"The site's name, or else its host name."`
	Missing     string `json:"missing,omitempty" doc:"Why there is no preview; only url is present then."`
}

// Bounds of a preview, in characters. What is longer is cut.
const (
	MaxPreviewTitle       = 200
	MaxPreviewDescription = 400
	MaxPreviewSite        = 100
)
