package httpapi

import (
	"context"
	"io"

	"grapevine/services/social"
)

type fakeEmoji struct{ *fakeBackend }

func (f fakeEmoji) List(ctx context.Context) ([]social.Emoji, error) {
	return []social.Emoji{{Shortcode: "tea"}}, f.do(ctx, social.Identity{}, social.PageRequest{})
}
func (f fakeEmoji) Put(ctx context.Context, who social.Identity, shortcode string, _ io.Reader) (social.Emoji, error) {
	return social.Emoji{Shortcode: shortcode}, f.recordRefs(shortcode).write(ctx, who)
}
func (f fakeEmoji) Update(ctx context.Context, who social.Identity, shortcode string, _ social.EmojiPatch) (social.Emoji, error) {
	return social.Emoji{Shortcode: shortcode}, f.recordRefs(shortcode).write(ctx, who)
}
func (f fakeEmoji) Remove(ctx context.Context, who social.Identity, shortcode string) error {
	return f.recordRefs(shortcode).write(ctx, who)
}
