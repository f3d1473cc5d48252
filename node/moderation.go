package node

import (
	"context"
	"time"

	"grapevine/services/content/media"
	"grapevine/services/content/previews"
	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/timers"
	"grapevine/store"
)

// startModeration starts the background work of moderation, and the timers of all services.
func (n *Node) startModeration(moderators *moderation.Service, pages *previews.Service) {
	n.checkBlocklists(moderators)
	n.sweep(moderators.Retention(n.clock.Earliest))
	n.parts.add("the recount after an upgrade", n.onceServing(moderators.Recount))
	n.parts.add("the list of staff after an upgrade", n.onceServing(moderators.ListStaff))
	n.parts.add("the mailbox blocks after an upgrade", n.onceServing(moderators.BlockMailboxes))
	n.parts.add("the watch for absent moderators", n.onceSureOfTime(func(ctx context.Context) { moderators.WatchAttendance(ctx, n.leadsSlot) }))

	runner := timers.Runner{Rows: n.store, Held: n.store.ScanIndexHeld, Leads: n.leadsSlot, Now: n.clock.Earliest, Handlers: moderators.Timers(), Log: n.log}
	runner.Handlers[schema.ConfirmationEnds], runner.Handlers[schema.OldPostsDue] = moderators.Users.DeleteUnconfirmed, moderators.Posts.DeleteOld
	runner.Handlers[schema.LinksChanged], runner.Handlers[schema.VideoUploaded] = pages.VerifyLinks, n.media.Convert
	runner.Slow = map[schema.TimerKind]timers.Slow{schema.LinksChanged: {Timeout: previews.VerifyTime, AtOnce: 16}, schema.VideoUploaded: {Timeout: media.ConversionTime, AtOnce: 1}}
	n.parts.add("timers", n.onceSureOfTime(runner.Run))
}

// backupsHolding implements moderation.Service.Backups.
func (n *Node) backupsHolding(ctx context.Context, blocks []store.BlockID, since time.Time) ([]string, error) {
	return n.scheduled.Holding(ctx, blocks, since)
}
