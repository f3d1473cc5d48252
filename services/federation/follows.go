package federation

import (
	"context"
	"fmt"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// followState reports whether one account follows another, or else since when it asks to.
func (c *scope) followState(
	ctx context.Context, follower, followee string,
) (follows bool, asked hlc.Timestamp, _ error) {
	for range 2 { // one may become the other between two reads
		rows, err := c.rows.GetMany(consistency.Everyone(ctx), []store.Key{schema.Following(follower, followee), schema.Applied(follower, followee)})
		if err != nil {
			return false, asked, fmt.Errorf("read a follow: %w", err)
		}
		if request, ok := rows[1].Last(); rows[0].Exists() || ok {
			return rows[0].Exists(), request.Time, nil
		}
	}
	return false, 0, nil
}

// answerFollow tells a remote account that its Follow of a member was accepted, or that it was rejected
// or has been ended.
func (c outbox) answerFollow(ctx context.Context, j job, a attempt) error {
	member := j.Subject
	follower, err := c.recipient(ctx, j.Actor)
	switch {
	case isUnknown(err):
		return missing{err}
	case err != nil || follower.isDeleted && j.Activity == nil:
		return err
	case j.Activity != nil: // the account is deleted, and its rows with it
		follow, err := schema.DecodeDocumentValue[received](j.Activity)
		if err != nil {
			return err
		}
		return c.answer(ctx, follower, follow, a.created, false)
	}
	key := received{Type: "Follow", Target: member}.LatestKey(follower.ID)
	follow, at, err := c.readReceived(consistency.Majority(ctx), key)
	if err != nil {
		return err
	}
	if at == 0 {
		return c.awaitActivity(ctx, follower.ID, member)
	}
	if err := c.endIfForbidden(ctx, follower, member); err != nil {
		return err
	}
	follows, asked, err := c.followState(ctx, follower.ID, member)
	if follows {
		err = c.awaitListed(ctx, follower.ID, member, a)
	}
	if err != nil || !follows && asked != 0 {
		return err
	}
	if !follows {
		if ended, err := c.followHasEnded(ctx, j, a); err != nil || !ended {
			return err
		}
	}
	if err := c.answer(ctx, follower, follow, at, follows); err != nil || follows {
		return err
	}
	return c.write(ctx, store.Mutation{Key: key, Op: store.Remove})
}

// awaitActivity postpones the answer to a follow whose activity may be on a node that reads do not reach. The job
// that was written with the activity cannot be relied on, since fan-out may have replaced it with this one.
func (c outbox) awaitActivity(ctx context.Context, follower, member string) error {
	if c.cfg.Steady() {
		return nil
	}
	follows, asked, err := c.followState(ctx, follower, member)
	if err != nil || !follows && asked == 0 {
		return err
	}
	return missing{social.Errorf(social.NotFound, "the activity of the follow has not arrived")}
}

// followHasEnded is hasEnded for a Reject, which is final. A node that is down may have the follow although it is no
// longer an owner.
func (c outbox) followHasEnded(ctx context.Context, j job, a attempt) (bool, error) {
	switch {
	case j.Ended || a.isLast:
		return true, nil
	case !c.cfg.Steady():
		return false, errActionUnreachable()
	}
	return c.hasEnded(ctx, j)
}

// endIfForbidden ends a follow that was made just as the account was suspended, or the member blocked its domain.
func (c outbox) endIfForbidden(ctx context.Context, follower account, member string) error {
	blocked, err := c.graph.DomainBlocked(ctx, member, []string{follower.ID})
	if err != nil || len(blocked) == 0 && !c.losesFollows(follower) {
		return err
	}
	return c.graph.EndFollow(ctx, follower.ID, member)
}

// awaitListed postpones an attempt until a follower is in the member's list. A server that has accepted a follow
// would end it again if it synchronized with a list that lacks it.
func (c outbox) awaitListed(ctx context.Context, follower, member string, a attempt) error {
	at, err := c.since(ctx, schema.Follower(member, follower))
	if age := c.cfg.Now().Sub(a.created.Time()); err == nil && at == 0 && age < maxPending {
		return notBefore{c.cfg.Now().Add(max(50*time.Millisecond, min(age/4, time.Minute)))}
	}
	return err
}

func (c outbox) answer(ctx context.Context, follower account, follow received, at hlc.Timestamp, accepted bool) error {
	kind, member := decision(accepted), follow.Target
	answer := c.activity(kind, member, fmt.Sprintf("%s/%s/%s/%d", c.actorURI(member), pathOf(kind), follower.ID, at),
		doc{"id": follow.ID, "type": "Follow", "actor": follower.Origin.URI, "object": c.actorURI(member)}, follower.Origin.URI)
	return c.broadcaster.deliverTo(ctx, follower, member, "answer "+follower.ID, answer)
}

// decision returns the type of the activity that answers a request.
func decision(accepted bool) string {
	if accepted {
		return "Accept"
	}
	return "Reject"
}
