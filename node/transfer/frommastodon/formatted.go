package frommastodon

import (
	"regexp"
	"strings"

	"github.com/yuin/goldmark/v2/extension"
	"github.com/yuin/goldmark/v2/parser"
	"github.com/yuin/goldmark/v2/renderer/html"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/text"
	"grapevine/services/social"
)

// glitch-soc and Hometown let members write Markdown or HTML, and store the source.

// bareLink matches a link in the text, after its scheme or "www.". By default it would reach to the next space, and
// take in markup, or the rest of a sentence in a script without spaces.
const bareLink = `[-\w@:%.+~#=]{1,256}\.[a-z]+(?::\d+)?(?:[/#?][^\s<*\\|[:^ascii:]]*)?`

var (
	markdown = parser.New(parser.WithExtensions(extension.NewStrikethroughParser(), extension.NewLinkifyParser(
		extension.WithURLRegexp(regexp.MustCompile(`^(?:https?|ftp)://`+bareLink)),
		extension.WithWWWRegexp(regexp.MustCompile(`^www\.`+bareLink)))))
	renderer = html.New(html.WithHardWraps(), html.WithUnsafe(),
		html.WithExtensions(extension.NewStrikethroughHTMLRenderer()))
)

func fromMarkdown(source []byte) string {
	var rendered strings.Builder
	_ = renderer.Render(&rendered, source, markdown.Parse(source)) // only the writer could fail
	return rendered.String()
}

func isFormatted(contentType string) bool {
	return contentType == "text/markdown" || contentType == "text/html"
}

// format replaces the source of a member's post with its text and its markup, which is sanitized like another server's.
func (m *Migration) format(p *social.Post, contentType string, mentioned []social.User) {
	o := &activitypub.Object{ID: "https://" + m.cfg.Env.Domain + "/", Type: "Note", Content: p.Text}
	if contentType == "text/markdown" {
		o.Content = fromMarkdown([]byte(p.Text))
	}
	for _, tag := range text.Tags(activitypub.Text(o.Content, activitypub.TextOptions{})) {
		o.Tags = append(o.Tags, activitypub.Tag{Type: "Hashtag", Name: tag})
	}
	made := m.translator.Post(o, mentioned)
	p.Text, p.HTML, p.Entities = made.Text, made.HTML, made.Entities
}
