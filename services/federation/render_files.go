package federation

import (
	"context"
	"strings"

	"grapevine/services/content/media/rendition"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// attachments returns the files of a member's post in forms that other servers accept. originals has a line with
// the URL of each file that loses more than resolution on the way. It is not the post's page, which
// the recipients of a private post cannot open.
func (c renderer) attachments(ctx context.Context, p social.Post) (all []doc, originals string) {
	all = []doc{}
	for _, m := range p.Media {
		if m.FrameRate == 0 && strings.HasPrefix(m.Type, "video/") { // earlier builds did not measure it
			m.FrameRate = c.media.FrameRate(ctx, m.ID)
		}
		sent, isWhole := fitted(m)
		if sent.URL != "" {
			all = append(all, c.attachment(sent))
		}
		if !isWhole {
			originals += c.base + m.URL + "\n"
		}
	}
	return all, strings.TrimSpace(originals)
}

// fitted returns what to send for a file. It has no URL if there is nothing that fits.
func fitted(m social.Media) (_ social.Media, isWhole bool) {
	isWhole = m.Type != "image/gif" // which may be animated
	switch {
	case rendition.Fits(m, rendition.Attachment):
		return m, !rendition.MayBeCut(m)
	case m.VideoURL != "":
		m.Type, m.URL = "video/mp4", m.VideoURL
		return m, true
	case m.IsPicture():
		m.URL = rendition.URL(m.ID)
		m.Type, m.Width, m.Height = rendition.Of(m, rendition.Attachment)
		return m, isWhole
	}
	return social.Media{URL: m.PreviewURL, Description: m.Description, BlurHash: m.BlurHash, Focus: m.Focus}, false
}

func (c renderer) attachment(m social.Media) doc {
	a := doc{"type": "Document", "url": c.base + m.URL}
	for name, value := range (doc{"mediaType": m.Type, "name": m.Description, "blurhash": m.BlurHash, "width": m.Width, "height": m.Height}) {
		if value != "" && value != 0 {
			a[name] = value
		}
	}
	if m.Type == "" { // a preview
		a["type"] = "Image"
	}
	if m.Focus != nil {
		a["focalPoint"] = []float64{m.Focus.X, m.Focus.Y}
	}
	if m.Thumbnail != nil {
		a["icon"] = doc{"type": "Image", "url": c.base + m.PreviewURL}
	}
	return a
}

// fittedURLs returns the URLs at which other servers get uploaded pictures, given their paths. One whose
// row cannot be read is sent as it is.
func (c renderer) fittedURLs(ctx context.Context, use rendition.Use, paths ...string) []string {
	urls, keys := make([]string, len(paths)), make([]store.Key, len(paths))
	for i, path := range paths {
		urls[i], keys[i] = c.base+path, schema.File(social.MediaOf(path))
	}
	rows, _ := c.rows.GetMany(ctx, keys)
	for i, row := range rows {
		if m, ok, _ := schema.DecodeMedium(social.MediaOf(paths[i]), row); ok && !rendition.Fits(m.Media, use) {
			urls[i] = c.base + rendition.URL(m.ID)
		}
	}
	return urls
}

// emojiTags returns the tags for the custom emoji in some texts.
func (c renderer) emojiTags(ctx context.Context, texts ...string) []doc {
	tags, used := []doc{}, c.emoji().In(texts...)
	if len(used) == 0 {
		return tags
	}
	paths := make([]string, len(used))
	for i, e := range used {
		paths[i] = e.URL
	}
	for i, url := range c.fittedURLs(ctx, rendition.Emoji, paths...) {
		tags = append(tags, doc{"id": c.base + paths[i], "type": "Emoji", "name": ":" + used[i].Shortcode + ":", "icon": doc{"type": "Image", "url": url}})
	}
	return tags
}
