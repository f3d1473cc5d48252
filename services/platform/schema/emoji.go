package schema

import (
	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Emoji is the key of a custom emoji. Its value is the id of its image, whose preview is the static
// version. The settings are fields, so changing them cannot bring back an image that was replaced.
func Emoji(shortcode string) store.Key { return pair(FamilyEmoji, social.Operators, shortcode) }

// AllEmoji selects up to limit rows of Emoji, in the order of their shortcodes.
func AllEmoji(limit int) store.Range { return Of(FamilyEmoji, social.Operators, "", false, limit) }

// EmojiFields returns the fields of an emoji's row that a patch changes.
func EmojiFields(patch social.EmojiPatch) (fields []store.FieldValue) {
	if patch.Category != nil {
		fields = append(fields, Text(FieldEmojiCategory, *patch.Category))
	}
	if patch.Hidden != nil {
		fields = append(fields, Flag(FieldEmojiHidden, *patch.Hidden))
	}
	return fields
}

// PutEmoji returns the mutations that store an emoji, and keep its image as a public file.
func PutEmoji(e social.Emoji) []store.Mutation {
	file := social.MediaOf(e.URL)
	settings := EmojiFields(social.EmojiPatch{Category: &e.Category, Hidden: &e.Hidden})
	return []store.Mutation{{Key: Emoji(e.Shortcode), Op: store.Put, Value: []byte(file), Fields: settings}, keepMedia(file, social.Operators)}
}

// EndEmojiImages returns the mutations that delete the image of an emoji's row. There are several
// if admins have set it at the same time.
func EndEmojiImages(row crdt.Row) (ms []store.Mutation) {
	for _, birth := range row.Births {
		ms = append(ms, store.Mutation{Key: File(string(birth.Value)), Op: store.Remove})
	}
	return ms
}

// DecodeEmoji reads the row of an emoji.
func DecodeEmoji(shortcode string, row crdt.Row) social.Emoji {
	birth, _ := row.Last()
	file := string(birth.Value)
	return social.Emoji{
		Shortcode: shortcode, URL: social.MediaURL(file, false), StaticURL: social.MediaURL(file, true),
		Category: TextOf(row, FieldEmojiCategory), Hidden: IsSet(row, FieldEmojiHidden),
	}
}
