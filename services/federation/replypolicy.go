package federation

import (
	"context"

	"grapevine/services/federation/activitypub"
	"grapevine/services/social"
)

// GoToSocial asks for an authorization if a policy allows a reply only because its author is a follower, since other
// servers cannot check that. It works like that of a quote.

// replyPrefix precedes the ID of a reply in the URI of its authorization.
const replyPrefix = "reply-"

// checkReplyPolicy refuses a new remote reply that its parent does not allow. Who follows a remote author is not known here.
func (c remotePosts) checkReplyPolicy(
	ctx context.Context, o *activitypub.Object, author account, parent social.Post,
) error {
	if parent.Origin != nil {
		return nil
	}
	err := c.posts.MayReply(ctx, as(author.ID), parent)
	if isRefusal(err) {
		if stored, _ := c.posts.ByURI(ctx, o.ID); stored.ReplyTo == parent.ID { // it is older than the policy
			return nil
		}
	}
	return err
}

// acceptReply authorizes a reply that came without a request. GoToSocial 0.20 sends none, but hides the reply until then.
func (c remotePosts) acceptReply(
	ctx context.Context, author account, parent social.Post, id string, o *activitypub.Object,
) error {
	if parent.Origin != nil || parent.ReplyPolicy != social.ReplyFollowers {
		return nil
	}
	approval := c.approvalURI(parent.ID, replyPrefix+id)
	accept := c.activity("Accept", parent.Author, approval+"/accept", doc{"id": o.ID, "type": o.Type}, author.Origin.URI)
	accept["result"] = approval
	return c.broadcaster.deliverTo(ctx, author, parent.Author, "reply "+id, accept)
}

// replyRequest answers a request to reply to a member's post.
func (in inbound) replyRequest(ctx context.Context) error {
	return in.answerRequest(ctx, replyPrefix, func(p social.Post) string { return p.ReplyTo })
}

func (r Reader) replyApproval(ctx context.Context, parent social.Post, id string) (Document, error) {
	reply, err := r.posts.Inspect(ctx, id)
	isDetached := false
	if err == nil {
		isDetached, err = r.posts.IsDetached(ctx, reply)
	}
	if isRefusal(err) || err == nil && (reply.ReplyTo != parent.ID || reply.Origin == nil || isDetached) {
		err = social.Errorf(social.NotFound, "there is no such reply")
	}
	d := r.renderer.approval(parent, reply)
	d["id"], d["type"] = r.approvalURI(parent.ID, replyPrefix+id), "ReplyAuthorization"
	document, err := public(d, err)
	document.Private = !parent.Visibility.Open() || !reply.Visibility.Open()
	return document, err
}
