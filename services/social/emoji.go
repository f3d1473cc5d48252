package social

// Emoji is a custom emoji: an image that clients show in place of :shortcode: in posts and profiles.
type Emoji struct {
	Shortcode string `json:"shortcode" doc:"Without the colons. Case matters."`
	URL       string `json:"url" doc:"The path of the image, which may be animated."`
	StaticURL string `json:"static_url" doc:"The path of a version that is not animated."`
	Category  string `json:"category,omitempty" doc:"The heading under which a picker lists it."`
	Hidden    bool   `json:"hidden,omitempty" doc:"Pickers do not offer it, but it works in texts."`
}

// EmojiPatch changes the fields of an Emoji that are not nil.
type EmojiPatch struct {
	Category *string `json:"category,omitempty" maxLength:"64" doc:"Empty for none."`
	Hidden   *bool   `json:"hidden,omitempty"`
}

// Limits of custom emoji.
const (
	MaxEmoji      = 2000      // of a community
	MaxEmojiBytes = 256 << 10 // of an image
	MaxShortcode  = 128       // characters
)

// The entries of the audit log for custom emoji. Their reason names the emoji.
const (
	ActSetEmoji    Act = "set_emoji"
	ActRemoveEmoji Act = "remove_emoji"
)
