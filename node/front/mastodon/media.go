package mastodon

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/social"
)

func (f *Front) mediaRoutes() {
	f.handle("POST /api/v1/media", member, "write:media", f.uploadMedia).takesFiles = true
	f.handle("POST /api/v2/media", member, "write:media", f.uploadMedia).takesFiles = true
	f.handle("GET /api/v1/media/{id}", member, "write:media", f.getMedia)
	f.handle("PUT /api/v1/media/{id}", member, "write:media", f.updateMedia).takesFiles = true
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
		Original dimensions    `json:"original"`
		Small    dimensions    `json:"small,omitzero"`
		Focus    *social.Focus `json:"focus,omitzero"`
		Duration float64       `json:"duration,omitzero"` // where Tusky and the iOS app look for it
	} `json:"meta"`
}

// unprocessed is an attachment that has no URL yet.
type unprocessed struct {
	attachment
	URL *string `json:"url"`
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
	a := attachment{ID: m.ID, Type: kind, URL: c.base + m.URL, Description: nullable(m.Description), BlurHash: nullable(m.BlurHash), RemoteURL: nullable(m.RemoteURL)}
	a.Meta.Original = dimensionsOf(m.Width, m.Height)
	a.Meta.Original.Duration, a.Meta.Duration, a.Meta.Focus = m.Duration, m.Duration, m.Focus
	switch {
	case m.Unavailable: // apps then show a link to remote_url
		a.Type = "unknown"
	case m.PreviewURL != "":
		width, height := m.Width, m.Height
		if t := m.Thumbnail; t != nil {
			width, height = t.Width, t.Height
		}
		longer := max(width, height, previewSide)
		a.PreviewURL, a.Meta.Small = new(c.base+m.PreviewURL), dimensionsOf(width*previewSide/longer, height*previewSide/longer)
	case kind == "video": // apps expect an image for every video
		a.PreviewURL = new(c.base + defaultHeader)
	}
	if m.Silent || m.VideoURL != "" { // apps give its URL to a video player, so a GIF without a video stays an image
		a.Type, a.URL = "gifv", c.base+cmp.Or(m.VideoURL, m.URL)
	}
	return a
}

// mediaInput is what an app can change of an upload, besides its thumbnail.
type mediaInput struct {
	Description *string `param:"description"`
	Focus       string  `param:"focus"`
	Thumbnail   string  `param:"thumbnail"` // only to refuse one that is not a file
}

// mediaAttributes is an item of media_attributes, in the edit of a status.
type mediaAttributes struct {
	ID string `param:"id"`
	mediaInput
}

func (in mediaInput) change() (social.MediaChange, error) {
	change := social.MediaChange{Description: in.Description}
	if in.Thumbnail != "" {
		return change, social.InvalidField("thumbnail", "must be a file in a multipart form, sent to /api/v1/media/:id")
	}
	if in.Focus == "" {
		return change, nil
	}
	left, right, _ := strings.Cut(in.Focus, ",")
	x, badX := strconv.ParseFloat(strings.TrimSpace(left), 64)
	y, badY := strconv.ParseFloat(strings.TrimSpace(right), 64)
	if badX != nil || badY != nil {
		return change, social.InvalidField("focus", "must be two numbers between -1 and 1, such as -0.5,0.25")
	}
	change.Focus = &social.Focus{X: x, Y: y}
	return change, change.Focus.Check()
}

// mediaChanges validates media_attributes, and returns the changes of the attached uploads by their ids.
func mediaChanges(all []mediaAttributes, attached []string) (map[string]social.MediaChange, error) {
	changes := map[string]social.MediaChange{}
	for _, in := range all {
		change, err := in.change()
		if err != nil {
			return nil, err
		}
		if slices.Contains(attached, in.ID) {
			earlier := changes[in.ID]
			changes[in.ID] = social.MediaChange{Description: cmp.Or(change.Description, earlier.Description), Focus: cmp.Or(change.Focus, earlier.Focus)}
		}
	}
	return changes, nil
}

// readMediaForm reads the parameters of a media route, and uploads its thumbnail. The handlers take
// its other files.
func (c *call) readMediaForm(handlers map[string]func(io.Reader) error) (change social.MediaChange, err error) {
	var thumbnail social.Media
	handlers["thumbnail"] = func(file io.Reader) (err error) {
		thumbnail, err = c.f.Publishing.Upload(c.ctx, c.who, file, "")
		if e, ok := errors.AsType[*social.Error](err); ok && e.Field == "file" {
			return social.InvalidField("thumbnail", "%s", e.Detail)
		}
		return err
	}
	if err := c.readFiles(handlers); err != nil {
		return change, err
	}
	var in mediaInput
	if err := c.bind(&in); err != nil {
		return change, err
	}
	change, err = in.change()
	change.Thumbnail = thumbnail.ID
	return change, err
}

// uploadMedia answers when the file is stored. Apps have to poll only for a video that is being converted.
func (f *Front) uploadMedia(c *call) (any, error) {
	var m social.Media
	change, err := c.readMediaForm(map[string]func(io.Reader) error{"file": func(file io.Reader) (err error) {
		m, err = f.Publishing.Upload(c.ctx, c.who, file, c.param("description"))
		return err
	}})
	mustPoll := m.Processing && strings.HasPrefix(c.Request.URL.Path, "/api/v2/")
	if c.param("description") == m.Description { // it came before the file
		change.Description = nil
	}
	switch {
	case err != nil:
	case m.ID == "":
		err = social.InvalidField("file", "is missing or empty; send it in a multipart form")
	case change != social.MediaChange{}:
		m, err = f.Media.Update(c.ctx, c.who, m.ID, change)
	}
	if err == nil && mustPoll {
		c.reply(http.StatusAccepted, unprocessed{attachment: c.attachment(m)})
	}
	return c.attachment(m), err
}

func (f *Front) getMedia(c *call) (any, error) {
	m, err := f.Media.Get(c.ctx, c.who, c.id())
	if err == nil && m.Processing {
		c.reply(http.StatusPartialContent, unprocessed{attachment: c.attachment(m)})
	}
	return c.attachment(m), err
}

func (f *Front) updateMedia(c *call) (any, error) {
	change, err := c.readMediaForm(map[string]func(io.Reader) error{})
	if err != nil {
		return nil, err
	}
	m, err := f.Media.Update(c.ctx, c.who, c.id(), change)
	return c.attachment(m), err
}
