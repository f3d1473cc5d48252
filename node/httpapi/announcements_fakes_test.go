package httpapi

import (
	"context"

	"grapevine/services/social"
)

type fakeAnnouncements struct{ *fakeBackend }

var announced = social.Announcement{ID: postID, Text: "Tea at five."}

func (f fakeAnnouncements) List(ctx context.Context, who social.Identity) ([]social.Announcement, error) {
	return []social.Announcement{announced}, f.do(ctx, who, social.PageRequest{})
}
func (f fakeAnnouncements) All(ctx context.Context, who social.Identity) ([]social.Announcement, error) {
	return f.List(ctx, who)
}
func (f fakeAnnouncements) Dismiss(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
func (f fakeAnnouncements) React(ctx context.Context, who social.Identity, id, emoji string) error {
	return f.recordRefs(id, emoji).write(ctx, who)
}
func (f fakeAnnouncements) Unreact(ctx context.Context, who social.Identity, id, emoji string) error {
	return f.recordRefs(id, emoji).write(ctx, who)
}
func (f fakeAnnouncements) Create(ctx context.Context, who social.Identity, _ social.NewAnnouncement) (social.Announcement, error) {
	return announced, f.write(ctx, who)
}
func (f fakeAnnouncements) Replace(ctx context.Context, who social.Identity, id string, _ social.NewAnnouncement) (social.Announcement, error) {
	return announced, f.recordRefs(id).write(ctx, who)
}
func (f fakeAnnouncements) Remove(ctx context.Context, who social.Identity, id string) error {
	return f.recordRefs(id).write(ctx, who)
}
