package federation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Follows, likes, reposts and blocks can be undone, and an Undo may overtake its activity or arrive twice.
// So each activity is remembered by its URI, and the latest also by its type and target. While a partition's
// leader changes, an activity and its Undo may run at once. So each writes its row before it reads the other's.

// memory is how long an activity counts as a duplicate. Servers give up on a delivery sooner, and some use an ID again.
const memory = 4 * 24 * time.Hour

type received = schema.ReceivedActivity

func undoKey(actor, activity string) store.Key { return schema.Received(actor, "Undo "+activity) }

// received reads such a row from a majority, so that the sides of a split do not decide differently. at is
// zero if there is none.
func (c community) received(ctx context.Context, k store.Key) (r received, at hlc.Timestamp, err error) {
	row, err := c.rows.Get(consistency.Majority(ctx), k)
	if errors.Is(err, store.ErrNotFound) {
		return r, at, nil
	} else if err != nil {
		return r, at, fmt.Errorf("read a received activity: %w", err)
	}
	r, err = schema.DecodeDocument[received](row)
	return r, row.Time(), err
}

// remembers reports whether there is a recent row about the activity. One without an ID has none.
func (in inbound) remembers(ctx context.Context, key func(actor, activity string) store.Key) (bool, error) {
	_, at, err := in.received(ctx, key(in.actor.ID, in.activity.ID))
	return in.activity.ID != "" && in.cfg.Now().Sub(at.Time()) < memory, err
}

// once applies the activity unless it is a duplicate, and then remembers it.
func (in inbound) once(ctx context.Context, apply func() (received, error)) error {
	id := in.activity.ID
	if isDuplicate, err := in.remembers(ctx, schema.Received); err != nil || isDuplicate {
		return err
	}
	r, err := apply()
	if err != nil {
		return err
	}
	r.ID = id
	ms := []store.Mutation{{Key: schema.Received(in.actor.ID, id), Op: store.Put, Value: schema.Document(r)}}
	if r.Target != "" {
		ms = append(ms, store.Mutation{Key: r.LatestKey(in.actor.ID), Op: store.Put, Value: ms[0].Value})
	}
	if r.Type == "Follow" {
		ms = append(ms, job{Actor: in.actor.ID, Kind: schema.AnswerFollow, Subject: r.Target}.Put())
	}
	return in.write(ctx, ms...)
}

// relate applies a Follow, Like, Announce or Block.
func (in inbound) relate(ctx context.Context) error {
	if in.activity.Is("Announce") && in.object.Is("Update", "Delete") {
		return in.passedOn(ctx)
	}
	isUndone, err := in.remembers(ctx, undoKey)
	if err == nil && !isUndone {
		if err = in.once(ctx, func() (received, error) { return in.begin(ctx) }); err == nil {
			isUndone, err = in.remembers(ctx, undoKey)
		}
	}
	if err != nil || !isUndone {
		return err
	}
	return in.revert(ctx, &activitypub.Object{ID: in.activity.ID})
}

func (in inbound) begin(ctx context.Context) (r received, err error) {
	who := as(in.actor.ID)
	if r.Type = in.activity.Type; r.Type == "Like" || r.Type == "Announce" {
		r.Target, err = in.mark(ctx)
		return r, err
	}
	switch r.Target = in.memberOf(in.object.ID); {
	case r.Target == "":
		return r, social.Errorf(social.NotFound, "the object is not a member")
	case r.Type == "Block":
		return r, in.graph.Block(ctx, who, who.User, r.Target)
	}
	if err = in.graph.Follow(ctx, who, who.User, r.Target); social.KindOf(err) == social.Forbidden {
		err = nil // the answer is a Reject
	}
	return r, err
}

// mark likes or reposts a post, and returns its id.
func (in inbound) mark(ctx context.Context) (_ string, err error) {
	var p social.Post
	switch o := announced(in.object); {
	case in.activity.Is("Like"):
		p, err = in.knownPost(ctx, o.Ref())
	case in.owns(o):
		p, err = in.storePost(ctx, o, arrival{fetched: true})
	case o != nil && (o.Type == "" || o.IsPost()):
		p, err = in.awaited(ctx, o.ID)
	default:
		err = social.Errorf(social.Invalid, "only posts can be reposted")
	}
	switch {
	case err != nil:
	case in.activity.Is("Like"):
		err = in.posts.Like(ctx, as(in.actor.ID), p.ID)
	case in.object.Is("Create") && p.ReplyTo != "": // a group passes on every comment; those belong in their threads
		return "", nil
	default:
		err = in.posts.RepostAs(ctx, as(in.actor.ID), p.ID, in.activity.Visibility(in.actor.Followers))
	}
	if err != nil {
		return "", err
	}
	return p.ID, in.addReaderOf(ctx, p, in.actor.ID)
}

// announced returns the post in the object of an Announce, which a group wraps in its Create.
func announced(o *activitypub.Object) *activitypub.Object {
	if o.Is("Create") {
		return o.Object
	}
	return o
}

// undo ends a follow, like, repost or block. If that arrives later, it is ignored.
func (in inbound) undo(ctx context.Context) error {
	if in.object.Actor != "" && in.object.Actor != in.actor.Origin.URI {
		return nil
	}
	if in.object.Is("Accept") && in.object.Object != nil {
		in.activity, in.object = &activitypub.Object{Type: "Reject"}, in.object.Object
		return in.answered(ctx)
	}
	return in.once(ctx, func() (received, error) {
		if err := in.write(ctx, store.Mutation{Key: undoKey(in.actor.ID, in.object.ID), Op: store.Put, Value: schema.Document(received{})}); err != nil {
			return received{}, err
		}
		return received{}, in.revert(ctx, in.object)
	})
}

// revert ends what an activity has begun, unless the actor has repeated it since.
func (in inbound) revert(ctx context.Context, a *activitypub.Object) error {
	r, isCurrent, err := in.undone(ctx, a)
	if err != nil || !isCurrent {
		return err
	}
	if err := unlessRefused(in.end(ctx, r)); err != nil {
		return err
	}
	return in.write(ctx, store.Mutation{Key: r.LatestKey(in.actor.ID), Op: store.Remove})
}

// undone returns the type and target of an activity, and whether it is the latest with these.
func (in inbound) undone(ctx context.Context, a *activitypub.Object) (r received, isCurrent bool, err error) {
	if a.ID != "" {
		if r, _, err = in.received(ctx, schema.Received(in.actor.ID, a.ID)); err != nil {
			return r, false, err
		}
	}
	if r.Target != "" {
		latest, _, err := in.received(ctx, r.LatestKey(in.actor.ID))
		return r, latest.ID == "" || latest.ID == r.ID, err
	}
	target := announced(a.Object).Ref()
	if r = (received{Type: a.Type, Target: in.memberOf(target)}); a.Is("Like", "Announce") {
		p, err := in.knownPost(ctx, target)
		r.Target = p.ID
		return r, err == nil, unlessRefused(err)
	}
	return r, r.Target != "", nil
}

func (in inbound) end(ctx context.Context, r received) error {
	switch who := as(in.actor.ID); r.Type {
	case "Follow":
		return in.graph.EndFollow(ctx, who.User, r.Target)
	case "Block":
		return in.graph.Unblock(ctx, who, who.User, r.Target)
	case "Like":
		return in.posts.Unlike(ctx, who, r.Target)
	case "Announce":
		return in.posts.Unrepost(ctx, who, r.Target)
	}
	return nil
}
