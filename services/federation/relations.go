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
func (in inbound) received(ctx context.Context, k store.Key) (received, hlc.Timestamp, error) {
	if !in.checksLater {
		ctx = consistency.Majority(ctx)
	}
	return in.readReceived(ctx, k)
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

// once applies the activity unless it is a duplicate, and then remembers it.
func (in inbound) once(ctx context.Context, apply func() (received, error)) error {
	return in.onceAs(ctx, in.activity.ID, apply)
}

// onceAs is once for an activity that is remembered under a name.
func (in inbound) onceAs(ctx context.Context, name string, apply func() (received, error)) error {
	r, key := describe(in.activity), schema.Received(in.actor.ID, name)
	last, ok, err := in.remembered(ctx, key)
	isDuplicate := last.Digest == "" || last.Digest == r.Digest || sameObject(last, r) && precedes(r.Published, last.Published)
	if err != nil || ok && hasIdentity(in.activity) && isDuplicate {
		return err
	}
	applied, err := apply()
	if err != nil {
		return err
	}
	r.Type, r.Target = applied.Type, applied.Target
	ms := []store.Mutation{{Key: key, Op: store.Put, Value: schema.Document(r)}}
	if r.Target != "" {
		ms = append(ms, store.Mutation{Key: r.LatestKey(in.actor.ID), Op: store.Put, Value: ms[0].Value})
	}
	if r.Type == "Follow" {
		ms = append(ms, job{Actor: in.actor.ID, Kind: schema.AnswerFollow, Subject: r.Target, Ended: applied.IsRefused}.Put())
	}
	return in.write(ctx, ms...)
}

// relate applies a Follow, Like, Announce or Block.
func (in inbound) relate(ctx context.Context) error {
	if in.activity.Is("Announce") && in.object.Is("Update", "Delete") {
		return in.passedOn(ctx)
	}
	first := in
	first.checksLater = in.cfg.Steady()
	isUndone, err := first.isUndone(ctx)
	if err == nil && !isUndone {
		if err = first.once(ctx, func() (received, error) { return in.begin(ctx) }); err == nil {
			isUndone, err = in.isUndone(ctx)
		}
	}
	if err != nil || !isUndone {
		return err
	}
	overtaken := store.Mutation{Key: schema.Received(in.actor.ID, in.activity.ID), Op: store.Put, If: store.IfAbsent}
	r := describe(in.activity)
	r.Overtaken = true
	overtaken.Value = schema.Document(r)
	if err := in.write(ctx, overtaken); !errors.Is(err, store.ErrExists) {
		return err
	}
	return in.revert(ctx, in.activity, in.activity.Published)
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
		r.IsRefused, err = true, nil // the answer is a Reject
	}
	return r, err
}

// mark likes or reposts a post, and returns its id.
func (in inbound) mark(ctx context.Context) (_ string, err error) {
	var p social.Post
	switch o := announced(in.object); {
	case in.activity.Is("Like"):
		p, err = in.remotePosts.knownPost(ctx, o.Ref())
	case in.owns(o):
		p, err = in.remotePosts.storePost(ctx, o, arrival{fetched: true})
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
	return p.ID, in.broadcaster.addReaderOf(ctx, p, in.actor.ID)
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
	return in.onceAs(ctx, name, func() (received, error) { return received{}, in.applyUndo(ctx) })
}

func (in inbound) applyUndo(ctx context.Context) error {
	key, undone := undoKey(in.actor.ID, in.object.ID), describe(in.object)
	begun, _, err := in.received(ctx, schema.Received(in.actor.ID, in.object.ID))
	if err != nil {
		return err
	}
	at := latestOf(in.activity.Published, undone.Published)
	mark := received{Object: cmp.Or(undone.Object, begun.Object), Published: cmp.Or(at, begun.Published)}
	if err := in.write(ctx, store.Mutation{Key: key, Op: store.Put, Value: schema.Document(mark)}); err != nil {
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
	if err := unlessRefused(in.end(ctx, r)); err != nil {
		return err
	}
	return in.write(ctx, store.Mutation{Key: r.LatestKey(in.actor.ID), Op: store.Remove})
}

// undone returns the type and target of an activity, and whether it is the latest with these.
func (in inbound) undone(ctx context.Context, a *activitypub.Object, at time.Time) (r received, isCurrent bool, err error) {
	if hasIdentity(a) || a.ID != "" && a.Object == nil {
		if r, _, err = in.received(ctx, schema.Received(in.actor.ID, a.ID)); err != nil {
			return r, false, err
		}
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
	case "Like":
		return in.posts.Unlike(ctx, who, r.Target)
	case "Announce":
		return in.posts.Unrepost(ctx, who, r.Target)
	}
	return nil
}
