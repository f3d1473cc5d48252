package federation

import (
	"context"
	"fmt"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A quote needs the consent of the quoted author (FEP-044f). The quoting server sends a QuoteRequest, and
// gets the URI of an authorization, which third parties fetch. Deleting that revokes the quote.

// quoteRequestSuffix follows the URI of a member's post in that of its QuoteRequest.
const quoteRequestSuffix = "/quote-request"

// quotedBy returns the post that a remote post quotes with consent, or the zero post. revoked says that
// it has no consent, as opposed to one that cannot be checked now.
func (c remotePosts) quotedBy(
	ctx context.Context, o *activitypub.Object, p social.Post, depth int,
) (quoted social.Post, revoked bool, err error) {
	if o.Quote.Of == "" || o.Quote.Of == o.ID {
		return quoted, false, nil
	}
	quoted, err = c.referred(ctx, o.Quote.Of, max(depth+1, maxDepth-1))
	switch {
	case err != nil:
		return social.Post{}, false, skipped(err)
	case quoted.Origin == nil:
		err = c.posts.MayQuote(ctx, as(p.Author), quoted.ID, p.Visibility)
	case quoted.Author == p.Author:
	case o.Quote.Authorization != "":
		err = c.briefly(ctx, referenceTimeout).checkApproval(ctx, o.Quote.Authorization, o.ID, quoted)
		revoked = isRefusal(err)
	case o.Quote.AsksConsent || quoted.QuotePolicy != "" || !quoted.Visibility.Open():
		return social.Post{}, false, nil
	}
	if err != nil {
		return social.Post{}, revoked, skipped(err)
	}
	return quoted, false, nil
}

// quoteLinks returns the URLs under which a remote post may link to the post that it quotes, with consent or not.
// They are unknown if that post is not stored.
func (c remotePosts) quoteLinks(ctx context.Context, o *activitypub.Object, quoted social.Post) []string {
	if o.Quote.Of != "" && quoted.ID == "" {
		quoted, _ = c.knownPost(ctx, o.Quote.Of) // without it, the link is recognized by its host
	}
	if quoted.Origin != nil {
		return []string{quoted.Origin.URI, quoted.Origin.URL}
	}
	if quoted.ID != "" {
		if author, err := c.users.Get(ctx, quoted.Author); err == nil {
			return []string{c.postURI(quoted.ID), c.profileURL(author.Username) + "/" + quoted.ID}
		}
	}
	return nil
}

// checkApproval fails unless the author of a remote post has authorized a quote of it.
func (c remotePosts) checkApproval(ctx context.Context, approval, quote string, quoted social.Post) error {
	if activitypub.SameOrigin(approval, quoted.Origin.URI) {
		o, err := c.fetcher.fetch(ctx, approval)
		if err != nil || o.Is("QuoteAuthorization") && schema.IsAccountAt(quoted.Author, o.Author) && o.Quoting == quote && o.Quoted == quoted.Origin.URI {
			return err
		}
	}
	return social.Errorf(social.Forbidden, "the authorization is not for this quote")
}

// quoteRequest answers a request to quote a member's post. The member's quote policy decides.
func (in inbound) quoteRequest(ctx context.Context) error {
	if o := in.activity.Instrument; o != nil {
		o.Quote.Of = in.object.ID
	}
	return in.answerRequest(ctx, "", func(p social.Post) string { return p.Quote })
}

// answerRequest stores the post that asks to quote or answer a member's, and accepts if it then refers to that.
// prefix tells the URIs of the two kinds of authorization apart.
func (in inbound) answerRequest(ctx context.Context, prefix string, refersTo func(social.Post) string) error {
	target, err := in.remotePosts.knownPost(ctx, in.object.ID)
	if err != nil || target.Origin != nil || !activitypub.SameOrigin(in.activity.Instrument.Ref(), in.actor.Origin.URI) {
		return err
	}
	if _, err := in.posts.Subject(ctx, as(in.actor.ID), target.ID); err != nil {
		return err // even a Reject would show that the post exists
	}
	var p social.Post
	if o := in.activity.Instrument; in.owns(o) {
		p, err = in.remotePosts.storePost(ctx, o, arrival{})
	} else {
		p, _, err = in.remotePosts.refreshPost(ctx, o.ID, 0)
	}
	if err == nil {
		p, err = in.posts.Inspect(ctx, p.ID)
	}
	if unlessRefused(err) != nil {
		return err
	}
	kind := decision(err == nil && refersTo(p) == target.ID && p.Author == in.actor.ID)
	id := fmt.Sprintf("%s/%s/%s", in.postURI(target.ID), pathOf(kind), social.RemoteID(in.activity.Instrument.ID))
	answer := in.uris.activity(kind, target.Author, id, doc{
		"id": in.activity.ID, "type": in.activity.Type, "actor": in.actor.Origin.URI, "object": in.object.ID, "instrument": in.activity.Instrument.ID,
	}, in.actor.Origin.URI)
	if kind == "Accept" {
		answer["result"] = in.approvalURI(target.ID, prefix+p.ID)
	}
	return in.broadcaster.deliverTo(ctx, in.actor, target.Author, prefix+"quote "+in.activity.Instrument.ID, answer)
}

// approvalOf returns the identifier under which a quote is listed by its authorization.
func approvalOf(uri string) string { return "approval " + uri }

// listApproved lists a quote under the authorization that a remote account has given, whose deletion revokes it.
func (c remotePosts) listApproved(ctx context.Context, author, approval, quote string) error {
	return c.write(ctx, store.Mutation{Key: schema.Alias(author, approvalOf(approval)), Op: store.Put, Value: []byte(quote)})
}

// quoteAnswered applies the actor's decision on a member's post that quotes one of the actor's.
func (in inbound) quoteAnswered(ctx context.Context, id string) error {
	quote, err := in.posts.Inspect(ctx, id)
	if err != nil {
		return err
	}
	quoted, err := in.posts.Inspect(ctx, quote.Quote)
	approval := in.activity.Result
	switch {
	case err != nil || quoted.Author != in.actor.ID:
		return err
	case in.activity.Is("Reject"):
		return in.posts.DetachQuote(ctx, id, quoted.ID)
	case !activitypub.SameOrigin(approval, in.actor.Origin.URI):
		return nil
	}
	rows, err := in.rows.GetMany(consistency.Majority(ctx), []store.Key{schema.Alias(in.actor.ID, approval)})
	if err != nil {
		return fmt.Errorf("read an authorization: %w", err)
	}
	if rows[0].Exists() { // its Delete came first
		return in.posts.DetachQuote(ctx, id, quoted.ID)
	}
	if err := in.remotePosts.listApproved(ctx, in.actor.ID, approval, id); err != nil {
		return err
	}
	if err := in.posts.ApproveQuote(ctx, id, approval); err != nil {
		return err
	}
	return in.queue(ctx, job{Actor: quote.Author, Kind: schema.SendEdit, Subject: id})
}

// withdrawApproval detaches the quote that a remote account had authorized with a URI, if there is one.
func (c remotePosts) withdrawApproval(ctx context.Context, author, uri string) error {
	rows, err := consistency.GetConfirmed(ctx, c.rows, schema.Alias(author, approvalOf(uri)))
	if err != nil || !rows[0].Exists() {
		return err
	}
	id, _ := rows[0].Last()
	quote, err := c.posts.Inspect(ctx, string(id.Value))
	if err != nil || quote.Quote == "" {
		return unlessRefused(err)
	}
	return c.posts.DetachQuote(ctx, quote.ID, quote.Quote)
}

// requestQuote asks the author of the remote post that a member's post quotes for an authorization.
func (c outbox) requestQuote(ctx context.Context, p social.Post) error {
	quoted, err := c.posts.Inspect(ctx, p.Quote)
	if err != nil || quoted.Origin == nil || p.QuoteApproval != "" {
		return err
	}
	author, err := c.stored(ctx, quoted.Author)
	if err != nil {
		return err
	}
	if _, err := c.posts.Get(ctx, as(author.ID), p.ID); err != nil {
		return err // the request would show the post to someone who may not see it
	}
	note, err := c.renderer.note(ctx, p)
	if err != nil {
		return err
	}
	request := c.activity("QuoteRequest", p.Author, c.postURI(p.ID)+quoteRequestSuffix, quoted.Origin.URI, author.Origin.URI)
	request["instrument"] = note
	d := literal(p.Author, request)
	d.Shows = p.ID
	if err := c.broadcaster.addReaders(ctx, p.ID, []string{author.ID}); err != nil {
		return err
	}
	return c.broadcaster.broadcast(ctx, audience{accounts: []string{author.ID}}, "quote "+p.ID, d)
}

// approval returns the authorization to quote a member's post in another.
func (c renderer) approval(quoted, quote social.Post) doc {
	return doc{
		"id": c.approvalURI(quoted.ID, quote.ID), "type": "QuoteAuthorization", "attributedTo": c.actorURI(quoted.Author),
		"interactingObject": c.objectURI(quote), "interactionTarget": c.postURI(quoted.ID),
	}
}

// sendRevocation deletes an authorization on the servers that have the quote.
func (c outbox) sendRevocation(ctx context.Context, j job) error {
	quotedID, quoteID, _ := strings.Cut(j.Subject, " ")
	quote, err := c.posts.Inspect(ctx, quoteID)
	if err != nil {
		return err
	}
	approval := c.renderer.approval(social.Post{ID: quotedID, Author: j.Actor}, quote)
	deletion := c.activity("Delete", j.Actor, c.approvalURI(quotedID, quoteID)+"#delete", approval)
	to := audience{accounts: []string{quote.Author}}
	if quote.Visibility.Open() {
		deletion["to"], to.followersOf = []string{activitypub.Public}, []string{j.Actor, quote.Author}
	}
	return c.broadcaster.broadcast(ctx, to, "revocation "+quoteID, literal(j.Actor, deletion))
}
