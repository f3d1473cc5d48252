package federation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"grapevine/services/content/posts"
	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// inbound applies the activities that their actors have signed.
type inbound struct {
	*scope
	posts       *posts.Service
	moderation  Moderation
	fetcher     fetcher
	accounts    remoteAccounts
	remotePosts remotePosts
	broadcaster broadcaster

	awaitedPosts *recent // the URIs that a job was queued to fetch

	// The activity, which process sets.
	actor    account
	activity *activitypub.Object
	object   *activitypub.Object // not nil

	trustsCoordinator bool // see whileSteady
}

func newInbound(cfg fullConfig, remote *Remote, p remotePosts) inbound {
	return inbound{
		posts: cfg.Posts, moderation: cfg.Moderation,
		fetcher: remote.fetcher, accounts: remote.accounts, remotePosts: p, awaitedPosts: new(recent),
	}
}

func (in inbound) within(s *scope) inbound {
	in.scope, in.fetcher, in.broadcaster = s, in.fetcher.within(s), broadcaster{s}
	in.accounts, in.remotePosts = in.accounts.within(s), in.remotePosts.within(s)
	return in
}

// handlerOf returns what processes a type of activity, or nil if it is ignored.
func handlerOf(kind string) func(inbound, context.Context) error {
	switch kind {
	case "Create", "Update":
		return inbound.createOrUpdate
	case "Delete":
		return inbound.remove
	case "Follow", "Like", "Announce", "Block":
		return inbound.relate
	case "Undo":
		return inbound.undo
	case "Accept", "Reject":
		return inbound.answered
	case "Add", "Remove":
		return inbound.feature
	case "Flag":
		return inbound.flag
	case "Move":
		return inbound.move
	case "ReplyRequest":
		return inbound.replyRequest
	case "QuoteRequest":
		return inbound.quoteRequest
	}
	return nil
}

// process applies a stored activity. It may be called more than once.
func (in inbound) process(ctx context.Context, actor account, stored []byte) error {
	var a activitypub.Object
	if err := json.Unmarshal(stored, &a); err != nil || handlerOf(a.Type) == nil || a.Object == nil {
		return fmt.Errorf("%w: activity of %s", schema.ErrMalformed, actor.ID)
	}
	if err := in.synchronizeBriefly(ctx, actor, a.Sync); err != nil {
		return err
	}
	in.actor, in.activity, in.object = actor, &a, a.Object
	return handlerOf(a.Type)(in, ctx)
}

// owns reports whether the actor may speak for an embedded post.
func (in inbound) owns(o *activitypub.Object) bool {
	return o.IsPost() && o.Author == in.actor.Origin.URI && activitypub.SameOrigin(o.ID, o.Author)
}

func (in inbound) createOrUpdate(ctx context.Context) error {
	switch o := in.object; {
	case o.ID == in.actor.Origin.URI:
		return in.updateActor(ctx)
	case in.owns(o) && o.Name != "" && in.ownPost(o.InReplyTo) != "" && activitypub.Text(o.Content, activitypub.TextOptions{}) == "":
		return in.vote(ctx)
	case in.owns(o):
		if len(o.To)+len(o.CC) == 0 {
			o.To, o.CC = in.activity.To, in.activity.CC
		}
		// The edit of an old post that is new here must not put it at the top of timelines.
		isCreate := in.activity.Is("Create")
		how := arrival{created: isCreate, fetched: !isCreate && in.cfg.Now().Sub(o.Published) > editedAge}
		p, err := in.remotePosts.storePost(ctx, o, how)
		if err != nil {
			return err
		}
		return in.forward(ctx, p)
	case (o.Type == "" || o.IsPost()) && activitypub.SameOrigin(o.ID, in.actor.Origin.URI):
		p, _, err := in.remotePosts.fetchPost(ctx, o.ID, arrival{fetched: in.activity.Is("Update")})
		if err != nil {
			return err
		}
		return in.forward(ctx, p)
	}
	return nil
}

// vote applies a post that has only a name, which is an option of the member's poll that it replies to.
func (in inbound) vote(ctx context.Context) error {
	p, err := in.remotePosts.knownPost(ctx, in.object.InReplyTo)
	if err == nil {
		err = in.posts.AddChoice(ctx, as(in.actor.ID), p.ID, in.object.Name)
	}
	if err != nil {
		return err
	}
	return in.broadcaster.addReaderOf(ctx, p, in.actor.ID)
}

// passedOn applies the Update or Delete of a post that a group or another server has passed on. Only the
// post's own server is believed. Some answer for a deleted post as for one that they never had.
func (in inbound) passedOn(ctx context.Context) error {
	uri := in.object.Object.Ref()
	p, err := in.posts.ByURI(ctx, uri)
	if err != nil {
		return err
	}
	_, _, err = in.remotePosts.briefly(ctx, referenceTimeout).refreshPost(ctx, uri, 0)
	if errors.Is(err, errMissing) && in.object.Is("Delete") && p.Visibility.Open() {
		return in.posts.Retract(ctx, p.Author, uri)
	}
	return err
}

// updateActor applies a change of the actor's profile, unless it is known to be outdated.
func (in inbound) updateActor(ctx context.Context) error {
	if !in.object.IsActor() {
		return in.accounts.refreshAccount(ctx, in.actor)
	}
	if in.object.Updated.IsZero() {
		in.object.Updated = in.activity.Published
	}
	if !in.object.Updated.IsZero() && in.object.Updated.Before(in.actor.Updated) {
		return nil
	}
	return in.once(ctx, in.activity.ID, func() error {
		_, err := in.accounts.storeAccount(ctx, in.object)
		return err
	})
}

func (in inbound) remove(ctx context.Context) error {
	switch uri := in.object.ID; {
	case uri == in.actor.Origin.URI:
		return in.removeActor(ctx)
	case !activitypub.SameOrigin(uri, in.actor.Origin.URI):
		return nil
	default:
		return errors.Join(in.remotePosts.withdrawApproval(ctx, in.actor.ID, uri), in.retractAndForward(ctx, uri))
	}
}

// feature pins or unpins one of the actor's posts.
func (in inbound) feature(ctx context.Context) error {
	if in.activity.Target == "" || in.activity.Target != in.actor.Featured || !activitypub.SameOrigin(in.object.ID, in.actor.Origin.URI) {
		return nil
	}
	if in.activity.Is("Remove") {
		p, err := in.posts.ByURI(ctx, in.object.ID)
		if err != nil {
			return err
		}
		return in.posts.Unpin(ctx, as(in.actor.ID), p.ID)
	}
	p, err := in.awaited(ctx, in.object.ID)
	if err != nil {
		return err
	}
	return in.posts.Pin(ctx, as(in.actor.ID), p.ID)
}

// awaited returns a post without which the activity cannot be applied. If its server is slow, a job
// fetches it, so that the actor's other activities need not wait. This one is then retried.
func (in inbound) awaited(ctx context.Context, uri string) (social.Post, error) {
	p, err := in.remotePosts.referred(ctx, uri, 0)
	if errors.Is(err, errSlow) && in.awaitedPosts.add(uri, in.cfg.Now(), time.Hour) {
		err = cmp.Or(in.queue(ctx, job{Actor: in.actor.ID, Kind: schema.FetchPost, Subject: uri}), err)
	}
	return p, err
}

// answered applies the actor's decision on a member's follow request or quote.
func (in inbound) answered(ctx context.Context) error {
	if quote, rest := in.ownID(in.object.ID, PostsPath); rest == quoteRequestSuffix {
		return in.quoteAnswered(ctx, quote)
	}
	if reply := in.ownPost(in.object.ID); reply != "" && in.activity.Is("Reject") {
		return in.posts.HideReply(ctx, as(in.actor.ID), reply)
	}
	member, _ := in.ownID(in.object.ID, UsersPath)
	isOurs := member != ""
	if !isOurs && in.object.Is("Follow") && in.object.Object.Ref() == in.actor.Origin.URI {
		member = in.memberOf(in.object.Actor)
	}
	if member == "" {
		return nil
	}
	follow, err := in.broadcaster.sent(ctx, member, schema.SendFollow, in.actor.ID)
	if err != nil || isOurs && follow.ID != in.object.ID { // it answers an earlier request
		return err
	}
	if in.activity.Is("Reject") {
		return in.graph.EndFollow(ctx, member, in.actor.ID)
	}
	who := as(in.actor.ID)
	if err := in.graph.Approve(ctx, who, who.User, member); err != nil {
		return err
	}
	return in.queue(ctx, job{Actor: in.actor.ID, Kind: schema.FetchOutbox})
}
