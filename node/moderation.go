package node

import (
	"context"
	"time"

	"grapevine/services/content/media"
	"grapevine/services/content/previews"
	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/platform/timers"
	"grapevine/store"
)

// timers returns the task that fires the timers of all services.
func (n *Node) timers(moderators *moderation.Service, pages *previews.Service) tasks.Task {
	handlers := moderators.Timers()
	handlers[schema.ConfirmationEnds] = moderators.Users.DeleteUnconfirmed
	handlers[schema.OldPostsDue] = moderators.Posts.DeleteOld
	handlers[schema.LinksChanged] = pages.VerifyLinks
	handlers[schema.VideoUploaded] = n.media.Convert
	slow := map[schema.TimerKind]timers.Slow{
		schema.LinksChanged:  {Timeout: previews.VerifyTime, AtOnce: 16},
		schema.VideoUploaded: {Timeout: media.ConversionTime, AtOnce: 1},
	}
	return timers.Timers{Rows: n.store, Now: n.deps.Now, Handlers: handlers, Slow: slow}.Task()
}

// backupsHolding implements moderation.Service.Backups.
func (n *Node) backupsHolding(ctx context.Context, blocks []store.BlockID, since time.Time) ([]string, error) {
	return n.scheduled.Holding(ctx, blocks, since)
}
