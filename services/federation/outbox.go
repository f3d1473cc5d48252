package federation

import (
	"context"
	"fmt"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
)

// A member's job reads the rows as they are now, and queues the deliveries that make other servers agree
// with them. Its context reads from all owners.

// outbox turns what members and moderators have done into deliveries.
type outbox struct {
	*scope
	posts       *posts.Service
	accounts    remoteAccounts
	renderer    renderer
	broadcaster broadcaster
}

func (c outbox) within(s *scope) outbox {
	c.scope, c.broadcaster = s, broadcaster{s}
	c.accounts, c.renderer = c.accounts.within(s), c.renderer.within(s)
	return c
}

// send makes an attempt at a member's job.
func (c outbox) send(ctx context.Context, j job, a attempt) error {
	switch j.Kind {
	case schema.SendPost, schema.SendEdit, schema.SendTally:
		return c.sendPost(ctx, j)
	case schema.SendMentions:
		return c.sendMentions(ctx, j, a)
	case schema.SendToGroup:
		return c.sendToGroup(ctx, j)
	case schema.SendDeletion:
		return c.sendDeletion(ctx, j)
	case schema.SendLike:
		return c.sendLike(ctx, j)
	case schema.SendVote:
		return c.sendVote(ctx, j)
	case schema.SendPin:
		return c.sendPin(ctx, j, a)
	case schema.SendFollow:
		return c.sendFollow(ctx, j)
	case schema.SendBlock:
		return c.sendBlock(ctx, j)
	case schema.SendRevocation:
		return c.sendRevocation(ctx, j)
	case schema.SendProfile:
		return c.sendProfile(ctx, j, a)
	case schema.SendMove:
		return c.sendMove(ctx, j, a)
	case schema.SendAccountEnded:
		deletion := c.activity("Delete", j.Actor, c.actorURI(j.Actor)+"#delete", c.actorURI(j.Actor), activitypub.Public)
		if j.Relays {
			return c.broadcaster.toRelays(ctx, "delete", literal(j.Actor, deletion))
		}
		to := audience{accounts: j.To, inboxes: j.Inboxes}
		return c.broadcaster.broadcast(ctx, to, "delete", literal(j.Actor, deletion))
	}
	return fmt.Errorf("%w: job of the kind %q", schema.ErrMalformed, j.Kind)
}
