package frommastodon

import (
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer/html"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// glitch-soc and Hometown let members write Markdown or HTML, and store the source.

var markdown = goldmark.New(goldmark.WithExtensions(extension.Strikethrough, extension.Linkify), goldmark.WithRendererOptions(html.WithHardWraps(), html.WithUnsafe()))

func isFormatted(contentType string) bool {
	return contentType == "text/markdown" || contentType == "text/html"
}

// format replaces the source of a member's post with its text and its markup, which is sanitized like another server's.
func (m *Migration) format(p *social.Post, contentType string, mentioned []social.User) {
	o := &activitypub.Object{ID: "https://" + m.cfg.Env.Domain + "/", Type: "Note", Content: p.Text}
	if contentType == "text/markdown" {
		var rendered strings.Builder
		_ = markdown.Convert([]byte(p.Text), &rendered) // only the writer could fail
		o.Content = rendered.String()
	}
	for _, tag := range text.Tags(activitypub.Text(o.Content, activitypub.TextOptions{})) {
		o.Tags = append(o.Tags, activitypub.Tag{Type: "Hashtag", Name: tag})
	}
	made := m.translator.Post(o, mentioned)
	p.Text, p.HTML, p.Entities = made.Text, made.HTML, made.Entities
}
