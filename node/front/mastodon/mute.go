package mastodon

import (
	"context"

	"grapevine/services/social"
)

func (f *Front) threadMuteRoutes() {
	for verb, action := range map[string]func(context.Context, social.Identity, string) error{"mute": f.Posts.MuteThread, "unmute": f.Posts.UnmuteThread} {
		f.handle("POST /api/v1/statuses/{id}/"+verb, member, "write:mutes", func(c *call) (any, error) {
			if err := action(c.ctx, c.who, c.id()); err != nil {
				return nil, err
			}
			p, err := f.Posts.View(c.ctx, c.who, c.id())
			if err != nil {
				return nil, err
			}
			return c.status(p)
		}).idempotent()
	}
}
