package node

import (
	"context"

	"grapevine/services/content/emoji"
	"grapevine/services/content/media"
	"grapevine/services/moderation"
	"grapevine/services/social"
)

// makeEmoji creates the service for custom emoji. It announces their changes on the login topic,
// under the id of the operators, who have no logins.
func (n *Node) makeEmoji(uploads *media.Service, moderators *moderation.Service) {
	n.emoji = emoji.New(emoji.Config{
		Rows: n.store, Upload: uploads.UploadEmoji, Admins: moderators,
		Announce: func(ctx context.Context) {
			n.emoji.Reload()
			n.logInEnded(ctx, social.Operators)
		},
	})
	n.periodic = append(n.periodic, n.emoji.Task())
}
