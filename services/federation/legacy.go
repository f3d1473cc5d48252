package federation

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Up to data format 5, a reply whose parent is missing was listed under schema.AwaitedByHash, whatever the
// parent's URI.

// adoptLegacyReplies is adoptReplies for those. No release that lists them only there runs beside this one, so a post
// that was published after this node started has none, and is spared the read.
func (c remotePosts) adoptLegacyReplies(ctx context.Context, parent social.Post, published time.Time) error {
	if schema.AuthorIn(parent.Origin.URI) == "" || published.UnixMilli() >= c.started.UnixMilli() {
		return nil
	}
	return c.adopt(ctx, parent, schema.AwaitedByHash(parent.Author, parent.Origin.URI))
}
