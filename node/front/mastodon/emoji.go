package mastodon

import "grapevine/services/social"

func (f *Front) emojiRoutes() {
	f.handle("GET /api/v1/custom_emojis", anyone, "", f.listEmoji)
}

// customEmoji is Mastodon's CustomEmoji.
type customEmoji struct {
	Shortcode       string `json:"shortcode"`
	URL             string `json:"url"`
	StaticURL       string `json:"static_url"`
	VisibleInPicker bool   `json:"visible_in_picker"`
	Category        string `json:"category,omitzero"`
}

func (c *call) customEmoji(e social.Emoji) customEmoji {
	return customEmoji{Shortcode: e.Shortcode, URL: c.base + e.URL, StaticURL: c.base + e.StaticURL, VisibleInPicker: !e.Hidden, Category: e.Category}
}

// listEmoji leaves out hidden emoji, since not all apps look at visible_in_picker.
func (f *Front) listEmoji(c *call) (any, error) {
	all, err := f.Emoji.List(c.ctx)
	var offered []customEmoji
	for _, e := range all {
		if !e.Hidden {
			offered = append(offered, c.customEmoji(e))
		}
	}
	return offered, err
}

// emojis renders the custom emoji that texts use. It reads nothing.
func (c *call) emojis(texts ...string) (all []customEmoji) {
	for _, e := range c.f.Emoji.Current().In(texts...) {
		all = append(all, c.customEmoji(e))
	}
	return all
}

// postEmojis renders those of a post's warning, text and poll. Some apps look for the poll's here.
func (c *call) postEmojis(origin *social.Origin, warning, text string, poll *social.Poll) []customEmoji {
	return c.emojisOf(origin, appendOptions([]string{warning, text}, poll))
}

// emojisOf is like emojis, but texts of another server, whose origin is not nil, have emoji of their own.
func (c *call) emojisOf(origin *social.Origin, texts []string) (all []customEmoji) {
	if origin == nil {
		return c.emojis(texts...)
	}
	for _, e := range origin.Emoji {
		all = append(all, c.customEmoji(e))
	}
	return all
}

func appendOptions(texts []string, poll *social.Poll) []string {
	if poll != nil {
		for _, o := range poll.Options {
			texts = append(texts, o.Text)
		}
	}
	return texts
}

func (c *call) accountEmojis(u social.User) []customEmoji {
	texts := []string{u.DisplayName, u.Bio}
	if u.Fields != nil {
		for _, f := range *u.Fields {
			texts = append(texts, f.Name, f.Value)
		}
	}
	return c.emojisOf(u.Origin, texts)
}
