package mastodon

import (
	"io"
	"strconv"
	"strings"

	"grapevine/services/social"
)

func (f *Front) mediaRoutes() {
	f.handle("POST /api/v1/media", member, "write:media", f.uploadMedia).takesFiles = true
	f.handle("POST /api/v2/media", member, "write:media", f.uploadMedia).takesFiles = true
	f.handle("GET /api/v1/media/{id}", member, "write:media", f.getMedia)
	f.handle("PUT /api/v1/media/{id}", member, "write:media", f.describeMedia)
	f.handle("DELETE /api/v1/media/{id}", member, "write:media", func(c *call) (any, error) {
		return nil, f.Media.Delete(c.ctx, c.who, c.id())
	})
}

// attachment is Mastodon's MediaAttachment.
type attachment struct {
	ID          string  `json:"id"`
	Type        string  `json:"type"`
	URL         string  `json:"url"`
	PreviewURL  *string `json:"preview_url"`
	RemoteURL   *string `json:"remote_url"`
	Description *string `json:"description"`
	BlurHash    *string `json:"blurhash"`
	Meta        struct {
		Original dimensions `json:"original"`
		Small    dimensions `json:"small,omitzero"`
	} `json:"meta"`
}

type dimensions struct {
	Width    int     `json:"width,omitzero"`
	Height   int     `json:"height,omitzero"`
	Size     string  `json:"size,omitzero"`
	Aspect   float64 `json:"aspect,omitzero"`
	Duration float64 `json:"duration,omitzero"`
}

// previewSide is the maximum width and height of a preview; see social.Media.
const previewSide = 800

func dimensionsOf(width, height int) dimensions {
	if width == 0 || height == 0 {
		return dimensions{}
	}
	return dimensions{Width: width, Height: height, Size: strconv.Itoa(width) + "x" + strconv.Itoa(height), Aspect: float64(width) / float64(height)}
}

func (c *call) attachments(media []social.Media) []attachment {
	all := make([]attachment, len(media))
	for i, m := range media {
		all[i] = c.attachment(m)
	}
	return all
}

// attachment renders media. Its URLs need no token: only viewers who may see the post learn them.
func (c *call) attachment(m social.Media) attachment {
	kind, _, _ := strings.Cut(m.Type, "/")
	a := attachment{ID: m.ID, Type: kind, URL: c.base + m.URL, Description: nullable(m.Description), BlurHash: nullable(m.BlurHash)}
	a.Meta.Original = dimensionsOf(m.Width, m.Height)
	a.Meta.Original.Duration = m.Duration
	switch {
	case m.PreviewURL != "":
		longer := max(m.Width, m.Height, previewSide)
		a.PreviewURL, a.Meta.Small = new(c.base+m.PreviewURL), dimensionsOf(m.Width*previewSide/longer, m.Height*previewSide/longer)
	case kind == "video": // apps expect an image for every video
		a.PreviewURL = new(c.base + defaultHeader)
	}
	return a
}

// uploadMedia answers when the file is ready, so apps never have to poll for it.
func (f *Front) uploadMedia(c *call) (any, error) {
	var m social.Media
	err := c.readFiles(map[string]func(io.Reader) error{"file": func(file io.Reader) (err error) {
		m, err = f.Publishing.Upload(c.ctx, c.who, file, c.param("description"))
		return err
	}})
	switch description := c.param("description"); {
	case err != nil:
	case m.ID == "":
		err = social.InvalidField("file", "is missing or empty; send it in a multipart form")
	case description != m.Description: // it came after the file
		m, err = f.Media.Describe(c.ctx, c.who, m.ID, description)
	}
	return c.attachment(m), err
}

func (f *Front) getMedia(c *call) (any, error) {
	m, err := f.Media.Get(c.ctx, c.who, c.id())
	return c.attachment(m), err
}

func (f *Front) describeMedia(c *call) (any, error) {
	if c.params["description"] == nil { // for example, the request sets only a focal point, which is not stored
		return f.getMedia(c)
	}
	m, err := f.Media.Describe(c.ctx, c.who, c.id(), c.param("description"))
	return c.attachment(m), err
}
