package federation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A server gets a member's post because somebody there follows the member, but its replies are sent to the followers of
// their own authors. So a reply that anyone may read is passed on to the followers of the member whom it answers.

// maxSharers is the maximum number of reposts, and of quotes, among which members are looked for.
const maxSharers = 100

// isAnswered reports whether the followers of a parent's author get a reply.
func isAnswered(reply, parent social.Post) bool {
	return reply.Visibility.Open() && parent.ID != "" && parent.Origin == nil && parent.Author != reply.Author && parent.Visibility != social.Direct
}

// bystanders returns, for each inbox of the followers of the member whom a member's reply answers, an account that may read it.
func (c outbox) bystanders(ctx context.Context, reply, parent social.Post) (accounts []string, _ error) {
	if !isAnswered(reply, parent) {
		return nil, nil
	}
	if author, err := c.users.Get(ctx, reply.Author); err != nil || author.Standing == social.Silenced {
		return nil, err
	}
	found, err := c.broadcaster.inboxesOf(ctx, audience{followersOf: []string{parent.Author}}, toVisible)
	if err != nil {
		return nil, err
	}
	for _, named := range found.named {
		blocked, err := c.graph.Blocked(ctx, reply.Author, named)
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(named, func(id string) bool { return !blocked[id] }); i >= 0 {
			accounts = append(accounts, named[i])
		}
	}
	return accounts, nil
}

// mayBeForwarded reports whether an activity that its actor has signed may have to be passed on.
func (c inbox) mayBeForwarded(a *activitypub.Object) bool {
	return isForwardable(a) && (!a.Is("Create") || a.Object.Type == "" || c.ownPost(a.Object.InReplyTo) != "")
}

// forward passes on the Create, Update or Delete of a post, if that is a reply to a member or members have shared it. Each
// version is passed on once, however often it arrives.
func (in inbound) forward(ctx context.Context, p social.Post) error {
	isDelete := in.activity.Is("Delete")
	if in.activity.Original == nil || p.Author != in.actor.ID || !p.Visibility.Open() || !isDelete && in.actor.Standing == social.Silenced {
		return nil
	}
	members, err := in.concerned(ctx, p, isDelete)
	if err != nil || len(members) == 0 {
		return err
	}
	// A pending Create is replaced by the Delete, which then cannot overtake it.
	topic, version := "forward "+p.ID, in.activity.Type
	if in.activity.Is("Update") {
		p, err = in.posts.Inspect(consistency.Majority(ctx), p.ID)
		if err != nil || p.EditedAt == nil || in.object.Type != "" && p.EditedAt.UnixMilli() != in.object.Updated.UnixMilli() {
			return err // it is no edit, or was not applied
		}
		topic, version = topic+" update", strconv.FormatInt(p.EditedAt.UnixMilli(), 10)
	}
	done := schema.Received(in.actor.ID, topic+" "+version)
	if rows, err := in.rows.GetMany(ctx, []store.Key{done}); err != nil || rows[0].Exists() {
		return err
	}
	hasRecipients := false
	to := audience{followersOf: members, wants: func(a account) bool {
		isElsewhere := a.Origin.Domain != in.actor.Origin.Domain
		hasRecipients = hasRecipients || isElsewhere
		return isElsewhere
	}}
	// A newer follower was not sent the parent either. But all who may have got the reply must get its changes.
	to.mayLag = in.activity.Is("Create")
	d := schema.ActivityDelivery{Actor: members[0], Activity: in.activity.Original, Forwards: p.ID}
	if err := in.broadcaster.broadcast(ctx, to, topic, d); err != nil || !hasRecipients {
		return err
	}
	return in.write(ctx, store.Mutation{Key: done, Op: store.Put, Value: schema.Document(received{})})
}

// concerned returns the members whose followers may have a remote post: the one whom it answers, and those who have reposted
// or quoted it. Of a detached reply, the first passes on only the deletion.
func (in inbound) concerned(ctx context.Context, p social.Post, isDelete bool) (members []string, _ error) {
	isDetached, err := in.posts.IsDetached(ctx, p)
	if err != nil {
		return nil, err
	}
	if p.ReplyTo != "" && (isDelete || !isDetached) {
		parent, err := in.posts.Inspect(ctx, p.ReplyTo)
		if unlessRefused(err) != nil {
			return nil, err
		}
		if isAnswered(p, parent) {
			members = append(members, parent.Author)
		}
	}
	reposts := schema.Of(schema.FamilyRepost, p.ID, "", false, maxSharers)
	quotes := schema.Of(schema.FamilyCountedQuote, p.ID, "", false, maxSharers)
	found, err := in.rows.ScanMany(ctx, reposts, quotes)
	if err != nil {
		return nil, fmt.Errorf("read who has shared post %s: %w", p.ID, err)
	}
	for _, e := range slices.Concat(found...) {
		if sharer := actorIn(e); isMember(sharer) && !slices.Contains(members, sharer) {
			members = append(members, sharer)
		}
	}
	return members, nil
}

// retractAndForward deletes one of the actor's posts, even if the Delete cannot be passed on.
func (in inbound) retractAndForward(ctx context.Context, uri string) error {
	p, err := in.posts.ByURI(ctx, uri)
	if err == nil {
		err = in.forward(ctx, p)
	}
	return errors.Join(in.posts.Retract(ctx, in.actor.ID, uri), unlessRefused(err))
}

// forwardedBody returns another actor's activity, unless it shows a post that is no longer here, or is hidden.
func (c deliverer) forwardedBody(ctx context.Context, d schema.ActivityDelivery) ([]byte, error) {
	if reachOf(d) != toVisible {
		return d.Activity, nil
	}
	_, err := c.posts.Get(c.cached(ctx), as(d.Actor), d.Forwards)
	if err != nil {
		_, err = c.posts.Get(ctx, as(d.Actor), d.Forwards)
	}
	if isRefusal(err) {
		err = missing{err}
	}
	return d.Activity, cmp.Or(err, c.checkNotDeleted(ctx, d.Actor))
}
