package federation

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"grapevine/crdt/hlc"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// Follows, likes, reposts and blocks can be undone, and an Undo may overtake its activity or arrive twice.
// So each activity is remembered by its URI, and the latest also by its type and target. While a partition's
// leader changes, an activity and its Undo may run at once. So each writes its row before it reads the other's.
//
// Some servers use an ID again. An activity with a known ID is a new one if its object or its date differs.

// memory is how long an activity counts as a duplicate. Servers give up on a delivery sooner, and some use an ID again.
const memory = 4 * 24 * time.Hour

type received = schema.ReceivedActivity

func undoKey(actor, activity string) store.Key { return schema.Received(actor, "Undo "+activity) }

// readReceived reads such a row. at is zero if there is none.
func (c *scope) readReceived(ctx context.Context, k store.Key) (r received, at hlc.Timestamp, err error) {
	row, err := c.rows.Get(ctx, k)
	if errors.Is(err, store.ErrNotFound) {
		return r, at, nil
	} else if err != nil {
		return r, at, fmt.Errorf("read a received activity: %w", err)
	}
	r, err = schema.DecodeDocument[received](row)
	return r, row.Time(), err
}

// received is readReceived from a majority, so that the sides of a split do not decide differently.
func (in inbound) received(ctx context.Context, k store.Key) (r received, at hlc.Timestamp, err error) {
	if !in.trustsCoordinator {
		return in.readReceived(consistency.Majority(ctx), k)
	}
	err = txn.RunSerial(ctx, in.actor.ID, func(tx context.Context) (err error) {
		r, at, err = in.readReceived(tx, k)
		return err
	})
	return r, at, err
}

// whileSteady returns a copy that reads received rows from their coordinator alone, if all nodes have been reachable
// for a while. Another node can then have begun to coordinate only if it sees a failure. There an activity reads from
// a majority, and an Undo is repeated until the failure is over.
func (in inbound) whileSteady() inbound {
	in.trustsCoordinator = in.cfg.Steady()
	return in
}

// constantID matches the IDs that follow from an activity's actor and object alone: of a Follow on Misskey and its
// forks, and of a Like or an Announce on NodeBB.
var constantID = regexp.MustCompile(`^https://[^/]+/follows/\w+/\w+$|#activity/(like/[^/]+|announce/uid/\d+)$`)

// hasIdentity reports whether an activity's ID says anything about which one it is.
func hasIdentity(a *activitypub.Object) bool { return a.ID != "" && !constantID.MatchString(a.ID) }

// describe returns what is remembered of any activity.
func describe(a *activitypub.Object) received {
	content := *a
	content.Sync, content.SignerKeys = activitypub.Sync{}, ""
	sum := sha256.Sum256(schema.Document(content))
	return received{ID: a.ID, Object: announced(a.Object).Ref(), Digest: hex.EncodeToString(sum[:12]), Published: a.Published}
}

// sameObject reports whether two activities with one ID have the same object, as far as that is known.
func sameObject(a, b received) bool { return a.Object == "" || b.Object == "" || a.Object == b.Object }

// precedes reports whether one activity is known to be older than another.
func precedes(a, b time.Time) bool { return !a.IsZero() && a.Before(b) }

func latestOf(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// remembered reads a row about the activity, and reports whether it is recent.
func (in inbound) remembered(ctx context.Context, k store.Key) (received, bool, error) {
	r, at, err := in.received(ctx, k)
	return r, in.cfg.Now().Sub(at.Time()) < memory, err
}

// isUndone reports whether the activity's Undo has arrived.
func (in inbound) isUndone(ctx context.Context) (bool, error) {
	undo, ok, err := in.remembered(ctx, undoKey(in.actor.ID, in.activity.ID))
	return ok && hasIdentity(in.activity) && sameObject(undo, describe(in.activity)) && !precedes(undo.Published, in.activity.Published), err
}

// once applies the activity unless it is a duplicate, and then remembers it under a name.
func (in inbound) once(ctx context.Context, name string, apply func() error) error {
	if isDuplicate, err := in.isDuplicate(ctx, name); err != nil || isDuplicate {
		return err
	}
	if err := apply(); err != nil {
		return err
	}
	return in.write(ctx, describe(in.activity).Put(schema.Received(in.actor.ID, name)))
}

// isDuplicate reports whether the activity is remembered under a name.
func (in inbound) isDuplicate(ctx context.Context, name string) (bool, error) {
	r := describe(in.activity)
	last, ok, err := in.remembered(ctx, schema.Received(in.actor.ID, name))
	isSame := last.Digest == "" || last.Digest == r.Digest || sameObject(last, r) && precedes(r.Published, last.Published)
	return ok && hasIdentity(in.activity) && isSame, err
}

// remember returns the mutations that record the activity, also as the latest for its target. author is as in received.
func (in inbound) remember(target, author string) []store.Mutation {
	r := describe(in.activity)
	r.Type, r.Target, r.Author = in.activity.Type, target, author
	ms := []store.Mutation{r.Put(schema.Received(in.actor.ID, r.ID))}
	if target != "" {
		ms = append(ms, r.Put(r.LatestKey(in.actor.ID)))
	}
	return ms
}

// relate applies a Follow, Like, Announce or Block.
func (in inbound) relate(ctx context.Context) error {
	if in.activity.Is("Announce") && in.object.Is("Update", "Delete") {
		return in.passedOn(ctx)
	}
	isUndone, err := in.whileSteady().isUndone(ctx)
	if err == nil && !isUndone {
		if err = in.begin(ctx); err == nil {
			isUndone, err = in.whileSteady().isUndone(ctx)
		}
	}
	if err != nil || !isUndone {
		return err
	}
	r := describe(in.activity)
	r.Overtaken = true
	overtaken := r.Put(schema.Received(in.actor.ID, in.activity.ID))
	overtaken.If = store.IfAbsent
	if err := in.write(ctx, overtaken); !errors.Is(err, store.ErrExists) {
		return err
	}
	return in.revert(ctx, in.activity, in.activity.Published)
}

// begin applies the activity and remembers it, unless it is a duplicate.
func (in inbound) begin(ctx context.Context) (err error) {
	if isDuplicate, err := in.whileSteady().isDuplicate(ctx, in.activity.ID); err != nil || isDuplicate {
		return err
	}
	if in.activity.Is("Like", "Announce") {
		return in.mark(ctx)
	}
	who, member := as(in.actor.ID), in.memberOf(in.object.ID)
	if member == "" {
		return social.Errorf(social.NotFound, "the object is not a member")
	}
	ms := in.remember(member, "")
	if in.activity.Is("Block") {
		err = in.graph.Block(ctx, who, who.User, member)
	} else {
		answer := job{Actor: in.actor.ID, Kind: schema.AnswerFollow, Subject: member}
		if err = in.graph.Follow(ctx, who, who.User, member); social.KindOf(err) == social.Forbidden {
			answer.Ended, err = true, nil // it is a Reject
		}
		ms = append(ms, answer.Put())
	}
	if err != nil {
		return err
	}
	return in.write(ctx, ms...)
}

// mark likes or reposts a post, and remembers the activity in the same write.
func (in inbound) mark(ctx context.Context) error {
	p, err := in.marked(ctx)
	if err != nil {
		return err
	}
	if in.activity.Is("Announce") && in.object.Is("Create") && p.ReplyTo != "" {
		return in.write(ctx, in.remember("", "")...) // a group passes on every comment; those belong in their threads
	}
	author := ""
	if isMember(p.Author) {
		author = p.Author // in place of addReaderOf, which writes to another partition
	}
	further := in.remember(p.ID, author)
	if in.activity.Is("Like") {
		return in.posts.LikeWith(ctx, as(in.actor.ID), p.ID, further...)
	}
	return in.posts.RepostWith(ctx, as(in.actor.ID), p.ID, in.activity.Visibility(in.actor.Followers), further...)
}

// marked returns the post that a Like or an Announce is about.
func (in inbound) marked(ctx context.Context) (social.Post, error) {
	switch o := announced(in.object); {
	case in.activity.Is("Like"):
		return in.remotePosts.knownPost(ctx, o.Ref())
	case in.owns(o):
		return in.remotePosts.storePost(ctx, o, arrival{fetched: true})
	case o != nil && (o.Type == "" || o.IsPost()):
		return in.awaited(ctx, o.ID)
	}
	return social.Post{}, social.Errorf(social.Invalid, "only posts can be reposted")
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
	if in.activity.Published.IsZero() { // a duplicate cannot be told from the next, so its object decides
		return in.applyUndo(ctx)
	}
	name := strings.Join([]string{in.activity.ID, in.object.ID, announced(in.object.Object).Ref()}, " ")
	return in.once(ctx, name, func() error { return in.applyUndo(ctx) })
}

func (in inbound) applyUndo(ctx context.Context) error {
	key, undone := undoKey(in.actor.ID, in.object.ID), describe(in.object)
	begun, _, err := in.whileSteady().received(ctx, schema.Received(in.actor.ID, in.object.ID))
	if err != nil {
		return err
	}
	at := latestOf(in.activity.Published, undone.Published)
	mark := received{Object: cmp.Or(undone.Object, begun.Object), Published: cmp.Or(at, begun.Published)}
	if err := in.write(ctx, mark.Put(key)); err != nil {
		return err
	}
	if err := in.revert(ctx, in.object, at); err != nil || in.cfg.Steady() || !hasIdentity(in.object) {
		return err
	}
	return missing{errMayBeElsewhere}
}

// errMayBeElsewhere repeats an Undo. Each side of a split can have a majority, if it has changed the ring.
var errMayBeElsewhere = errors.New("unreachable nodes may have applied the activity that is undone")

// revert ends what an activity has begun, unless the actor has repeated it since. at is the date of the Undo, if any.
func (in inbound) revert(ctx context.Context, a *activitypub.Object, at time.Time) error {
	r, isCurrent, err := in.undone(ctx, a, at)
	if err != nil || !isCurrent {
		return err
	}
	forget := store.Mutation{Key: r.LatestKey(in.actor.ID), Op: store.Remove}
	if r.Type == "Like" { // it is one row, and goes whether or not the actor may still see the post
		like, err := in.likeOf(ctx, r.Target)
		if err != nil {
			return err
		}
		return in.write(ctx, forget, schema.SwitchOff(like))
	}
	if err := unlessRefused(in.end(ctx, r)); err != nil {
		return err
	}
	return in.write(ctx, forget)
}

// likeOf returns the key of the actor's like of a post, which has moved if that post was merged into another.
func (in inbound) likeOf(ctx context.Context, post string) (store.Key, error) {
	like := schema.Liked(in.actor.ID, post)
	if _, err := in.rows.Get(ctx, like); !errors.Is(err, store.ErrNotFound) {
		return like, err
	}
	merged, err := in.posts.MergedInto(ctx, post)
	return schema.Liked(in.actor.ID, cmp.Or(merged, post)), err
}

// undone returns the type and target of an activity, and whether it is the latest with these.
func (in inbound) undone(ctx context.Context, a *activitypub.Object, at time.Time) (r received, isCurrent bool, err error) {
	if hasIdentity(a) || a.ID != "" && a.Object == nil {
		if r, _, err = in.received(ctx, schema.Received(in.actor.ID, a.ID)); err != nil {
			return r, false, err
		}
		in = in.whileSteady() // the coordinator has just fetched what a majority has
	}
	isSame := sameObject(r, describe(a))
	wasOvertaken := isSame && r.Overtaken
	if !isSame || r.Target == "" {
		if r, err = in.targetOf(ctx, a); err != nil {
			return r, false, unlessRefused(err)
		}
	}
	if r.Target == "" {
		return r, false, nil
	}
	latest, _, err := in.received(ctx, r.LatestKey(in.actor.ID))
	isCurrent = r.ID == "" || latest.ID == "" || latest.ID == r.ID
	if wasOvertaken { // so it began nothing, unless the other side of a split applied it
		isCurrent = latest.ID == a.ID
	}
	return r, isCurrent && !precedes(at, latest.Published), err
}

// targetOf returns the type and target of an activity that is not remembered.
func (in inbound) targetOf(ctx context.Context, a *activitypub.Object) (received, error) {
	target := announced(a.Object).Ref()
	if !a.Is("Like", "Announce") {
		return received{Type: a.Type, Target: in.memberOf(target)}, nil
	}
	p, err := in.remotePosts.knownPost(ctx, target)
	return received{Type: a.Type, Target: p.ID}, err
}

func (in inbound) end(ctx context.Context, r received) error {
	switch who := as(in.actor.ID); r.Type {
	case "Follow":
		return in.graph.EndFollow(ctx, who.User, r.Target)
	case "Block":
		return in.graph.Unblock(ctx, who, who.User, r.Target)
	case "Announce":
		return in.posts.Unrepost(ctx, who, r.Target)
	}
	return nil
}
