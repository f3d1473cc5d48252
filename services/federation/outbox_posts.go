package federation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// sendPost sends a new post or repost, or the current version of a post.
func (c outbox) sendPost(ctx context.Context, j job) error {
	p, err := c.posts.Inspect(ctx, j.Subject)
	switch {
	case (isRefusal(err) || err == nil && p.ID != j.Subject) && j.Kind == schema.SendPost: // deleted, or a duplicate
		return c.undo(ctx, j) // if it was a repost
	case err != nil || p.LocalOnly || p.ImportedAt != nil && j.Kind == schema.SendPost:
		return err
	case p.RepostOf != "":
		return c.sendRepost(ctx, j, p)
	}
	// The servers of addresses that are not resolved yet get the post later, with their mentions.
	var pending []string
	if j.Kind != schema.SendTally {
		pending = c.posts.Unresolved(p)
	}
	if len(pending) > 0 {
		if err := c.queue(ctx, job{Actor: j.Actor, Kind: schema.SendMentions, Subject: p.ID, To: pending}); err != nil {
			return err
		}
	}
	if len(pending) == 0 || j.Kind != schema.SendPost { // or a relay could bring it to those servers without
		if err := c.relayPost(ctx, p, j.Kind != schema.SendPost); err != nil {
			return err
		}
	}
	group, err := c.accounts.groupOf(ctx, p)
	if isUnreachable(err) && j.Kind == schema.SendPost {
		err = c.queue(ctx, job{Actor: j.Actor, Kind: schema.SendToGroup, Subject: p.ID})
	}
	if skipped(err) != nil {
		return err
	}
	to, err := c.audienceOf(ctx, p, j.Kind, group)
	if err != nil {
		return err
	}
	to.wants = func(a account) bool { return !isOnHostOf(a, pending) }
	if j.Kind != schema.SendPost {
		return c.broadcastUpdate(ctx, to, p)
	}
	if err := c.broadcastCreate(ctx, to, p); err != nil || p.Quote == "" {
		return err
	}
	return c.requestQuote(ctx, p)
}

func (c outbox) broadcastCreate(ctx context.Context, to audience, p social.Post) error {
	create := schema.ActivityDelivery{Actor: p.Author, Post: p.ID, Edited: p.UpdatedAt()}
	return c.broadcaster.broadcast(ctx, to, p.ID, create)
}

func (c outbox) broadcastUpdate(ctx context.Context, to audience, p social.Post) error {
	update := schema.ActivityDelivery{Actor: p.Author, Post: p.ID, IsUpdate: true, Edited: p.UpdatedAt()}
	return c.broadcaster.broadcast(ctx, to, "update "+p.ID, update)
}

func isOnHostOf(a account, addresses []string) bool {
	return slices.ContainsFunc(addresses, func(address string) bool {
		_, host, _ := strings.Cut(address, "@")
		return strings.HasSuffix(a.Username, "@"+host)
	})
}

// sendMentions turns addresses in a post into mentions, and sends the post to their servers. If only some
// servers answer, the other addresses get a job of their own.
func (c outbox) sendMentions(ctx context.Context, j job, a attempt) error {
	found, failure := c.accounts.accountsAt(ctx, j.To, 2*delivery.Timeout)
	if failure != nil && len(found) == 0 && !a.isLast {
		return failure
	}
	rest := job{Actor: j.Actor, Kind: j.Kind, Subject: j.Subject}
	if failure != nil && !a.isLast {
		rest.To = slices.DeleteFunc(slices.Clone(j.To), func(address string) bool { return found[address] != "" })
		if err := c.queue(ctx, rest); err != nil {
			return err
		}
	}
	if err := c.posts.AddMentions(ctx, j.Subject, found); err != nil {
		return err
	}
	p, err := c.posts.Inspect(ctx, j.Subject)
	if err == nil && len(rest.To) == 0 {
		err = c.relayPost(ctx, p, false)
	}
	if err != nil {
		return err
	}
	group, err := c.accounts.groupOf(ctx, p)
	if skipped(err) != nil {
		return err
	}
	to, err := c.audienceOf(ctx, p, j.Kind, group)
	if err != nil {
		return err
	}
	late := slices.Collect(maps.Values(found))
	to.wants = func(a account) bool {
		return slices.Contains(late, a.ID) || isOnHostOf(a, j.To) && !isOnHostOf(a, rest.To)
	}
	if err := c.broadcastCreate(ctx, to, p); err != nil || p.UpdatedAt().IsZero() {
		return err
	}
	return c.broadcastUpdate(ctx, to, p) // a server that has the post ignores the Create
}

// audienceOf returns who gets a version of a member's post. It first records those who are not followers,
// so that they learn of its deletion.
func (c outbox) audienceOf(ctx context.Context, p social.Post, kind schema.JobKind, group string) (audience, error) {
	parent, err := c.renderer.related(ctx, p, p.ReplyTo)
	if err != nil {
		return audience{}, err
	}
	quoted, err := c.renderer.related(ctx, p, p.Quote)
	if err != nil {
		return audience{}, err
	}
	// A detached reply no longer goes to those who have it only because they follow its parent's author.
	isDetached, err := c.posts.IsDetached(ctx, p)
	if err != nil {
		return audience{}, err
	}
	named := slices.Clone(addressees(p, parent))
	if p.Visibility.Open() {
		named = append(named, quoted.Author, group)
	}
	if !isDetached && (kind == schema.SendPost || kind == schema.SendMentions) { // later versions go to its readers
		bystanders, err := c.bystanders(ctx, p, parent)
		if named = append(named, bystanders...); err != nil {
			return audience{}, err
		}
	}
	if p.Visibility.Open() && kind == schema.SendEdit {
		_, former, err := c.broadcaster.formerFollowers(ctx, p.Author, p.ID)
		if named = append(named, former...); err != nil {
			return audience{}, err
		}
	}
	named = slices.DeleteFunc(named, func(id string) bool { return !social.IsRemote(id) })
	blocked, err := c.graph.Blocked(ctx, p.Author, named)
	if err != nil {
		return audience{}, err
	}
	to := audience{accounts: slices.DeleteFunc(named, func(id string) bool { return blocked[id] })}
	if p.Visibility == social.Followers || p.Visibility.Open() && kind != schema.SendTally {
		to.followersOf = []string{p.Author}
	}
	if p.Visibility.Open() && kind != schema.SendPost && !isDetached { // the reader of a private post may no longer be a follower
		to.readersOf = p.ID
	}
	return to, c.broadcaster.addReaders(ctx, p.ID, to.accounts)
}

func (c outbox) sendRepost(ctx context.Context, j job, p social.Post) error {
	activity, author, err := c.renderer.announce(ctx, p)
	if err != nil {
		return err
	}
	s := sent{Followers: true}
	if p.Visibility.Open() && social.IsRemote(author) {
		s.To = []string{author}
	}
	if err := c.broadcaster.addReaders(ctx, p.ID, s.To); err != nil {
		return err
	}
	return c.begin(ctx, j, s, activity)
}

// sendDeletion deletes a post on other servers.
func (c outbox) sendDeletion(ctx context.Context, j job) error {
	switch _, err := c.broadcaster.sent(ctx, j.Actor, schema.SendPost, j.Subject); {
	case err == nil: // a repost through a node that did not know yet that the community federates
		return c.undo(ctx, job{Actor: j.Actor, Kind: schema.SendPost, Subject: j.Subject, Ended: true})
	case !isRefusal(err):
		return err
	}
	id := c.postURI(j.Subject)
	deletion := c.activity("Delete", j.Actor, id+"#delete", doc{"id": id, "type": "Tombstone"}, activitypub.Public)
	if j.Relays {
		return c.broadcaster.toRelays(ctx, "delete "+j.Subject, literal(j.Actor, deletion))
	}
	return c.retract(ctx, j, sent{To: j.To, Followers: j.Followers}, "delete "+j.Subject, deletion)
}

// sendVote sends a member's choices to the author of a remote poll, one activity each.
func (c outbox) sendVote(ctx context.Context, j job) error {
	p, author, err := c.remotePost(ctx, j.Subject)
	if err != nil || p.Poll == nil {
		return err
	}
	rows, err := c.rows.GetMany(ctx, []store.Key{schema.Vote(p.ID, j.Actor)})
	if err != nil {
		return fmt.Errorf("read a vote on post %s: %w", p.ID, err)
	}
	for _, choice := range schema.Choices(rows[0], p.Poll.Revision) {
		id := fmt.Sprintf("%s/votes/%s/%s%d", c.actorURI(j.Actor), p.ID, p.Poll.Revision, choice)
		vote := doc{"id": id, "type": "Note", "name": p.Poll.Options[choice].Text, "attributedTo": c.actorURI(j.Actor), "inReplyTo": p.Origin.URI, "to": []string{author.Origin.URI}}
		create := c.activity("Create", j.Actor, id+"/activity", vote, author.Origin.URI)
		if err := c.broadcaster.deliverTo(ctx, author, j.Actor, id, create); err != nil {
			return err
		}
	}
	return nil
}
