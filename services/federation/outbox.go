package federation

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/federation/activitypub"
	"grapevine/services/platform/delivery"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A member's job reads the rows as they are now, and queues the deliveries that make other servers agree
// with them. It reads from all owners, because fan-out may have added it before a majority had the change.

// send makes an attempt at a member's job.
func (c community) send(ctx context.Context, j job, a attempt) error {
	switch j.Kind {
	case schema.SendPost, schema.SendEdit, schema.SendTally, schema.SendMentions:
		return c.sendPost(ctx, j, a)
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
	case schema.SendAccountEnded:
		deletion := c.activity("Delete", j.Actor, c.actorURI(j.Actor)+"#delete", c.actorURI(j.Actor), activitypub.Public)
		return c.broadcast(ctx, audience{accounts: j.To}, "profile", literal(j.Actor, deletion))
	}
	return fmt.Errorf("%w: job of the kind %q", schema.ErrMalformed, j.Kind)
}

// sendPost sends a new post or repost, or the current version of a post.
func (c community) sendPost(ctx context.Context, j job, a attempt) error {
	p, err := c.posts.Inspect(schema.Everyone(ctx), j.Subject)
	switch {
	case err != nil || p.LocalOnly || p.ImportedAt != nil && j.Kind == schema.SendPost:
		return err
	case p.RepostOf != "":
		return c.sendRepost(ctx, j, p)
	}
	// The servers of addresses that are not resolved yet get the post later, with their mentions.
	pending := c.posts.Unresolved(p)
	var late []string
	if j.Kind == schema.SendMentions {
		if late, err = c.resolveMentions(ctx, p, pending, a); err == nil {
			p, err = c.posts.Inspect(ctx, p.ID)
		}
	} else if len(pending) > 0 && j.Kind != schema.SendTally {
		err = c.queue(ctx, job{Actor: j.Actor, Kind: schema.SendMentions, Subject: p.ID, To: pending})
	}
	if err != nil {
		return err
	}
	to, err := c.audienceOf(ctx, p, j.Kind)
	if err != nil {
		return err
	}
	to.wants = func(a account) bool {
		if j.Kind == schema.SendMentions {
			return slices.Contains(late, a.ID) || isOnHostOf(a, j.To)
		}
		return j.Kind == schema.SendTally || !isOnHostOf(a, pending)
	}
	d := schema.ActivityDelivery{Actor: p.Author, Post: p.ID}
	if j.Kind == schema.SendPost || j.Kind == schema.SendMentions {
		if err := c.broadcast(ctx, to, p.ID, d); err != nil {
			return err
		}
	}
	if j.Kind == schema.SendPost && p.Quote != "" {
		return c.requestQuote(ctx, p)
	}
	if d.IsUpdate = true; j.Kind == schema.SendPost || j.Kind == schema.SendMentions && p.EditedAt == nil {
		return nil
	}
	return c.broadcast(ctx, to, "update "+p.ID, d)
}

func isOnHostOf(a account, addresses []string) bool {
	return slices.ContainsFunc(addresses, func(address string) bool {
		_, host, _ := strings.Cut(address, "@")
		return strings.HasSuffix(a.Username, "@"+host)
	})
}

// resolveMentions turns addresses in a post into mentions, and returns the ids of their accounts.
func (c community) resolveMentions(ctx context.Context, p social.Post, addresses []string, a attempt) (ids []string, _ error) {
	found, failure := c.Accounts(ctx, addresses, 2*delivery.Timeout)
	if err := c.posts.AddMentions(ctx, p.ID, found); err != nil {
		return nil, err
	}
	if failure != nil && len(found) == 0 && !a.isLast {
		return nil, failure
	}
	for _, id := range found {
		ids = append(ids, id)
	}
	return ids, nil
}

// audienceOf returns who gets a version of a member's post. It first records those who are not followers,
// so that they learn of its deletion.
func (c community) audienceOf(ctx context.Context, p social.Post, kind schema.JobKind) (audience, error) {
	parent, err := c.related(ctx, p, p.ReplyTo)
	if err != nil {
		return audience{}, err
	}
	quoted, err := c.related(ctx, p, p.Quote)
	if err != nil {
		return audience{}, err
	}
	named := slices.Clone(addressees(p, parent))
	if p.Visibility.Open() {
		named = append(named, quoted.Author)
	}
	named = slices.DeleteFunc(named, func(id string) bool { return !social.IsRemote(id) })
	blocked, err := c.graph.Blocked(ctx, p.Author, named)
	if err != nil {
		return audience{}, err
	}
	to := audience{accounts: slices.DeleteFunc(named, func(id string) bool { return blocked[id] })}
	if p.Visibility != social.Direct && kind != schema.SendTally {
		to.followersOf = []string{p.Author}
	}
	if kind != schema.SendPost {
		to.readersOf = p.ID
	}
	return to, c.addReaders(ctx, p.ID, to.accounts)
}

func (c community) sendRepost(ctx context.Context, j job, p social.Post) error {
	activity, author, err := c.announce(ctx, p)
	if err != nil {
		return err
	}
	s := sent{Followers: true}
	if p.Visibility.Open() && social.IsRemote(author) {
		s.To = []string{author}
	}
	if err := c.addReaders(ctx, p.ID, s.To); err != nil {
		return err
	}
	return c.begin(ctx, j, s, activity)
}

// sendDeletion deletes a post on other servers, or undoes a repost.
func (c community) sendDeletion(ctx context.Context, j job) error {
	repost := job{Actor: j.Actor, Kind: schema.SendPost, Subject: j.Subject}
	if s, err := c.sent(ctx, j.Actor, repost.Kind, j.Subject); err != nil || s.ID != "" {
		return errors.Join(err, c.undo(ctx, repost))
	}
	id := c.postURI(j.Subject)
	to := audience{accounts: j.To}
	if j.Followers {
		to.followersOf = []string{j.Actor}
	}
	return c.broadcast(ctx, to, j.Subject, literal(j.Actor, c.activity("Delete", j.Actor, id+"#delete", doc{"id": id, "type": "Tombstone"}, activitypub.Public)))
}

// since returns when a row was put, or the zero time if it does not exist.
func (c community) since(ctx context.Context, k store.Key) (time.Time, error) {
	rows, err := c.rows.GetMany(schema.Everyone(ctx), []store.Key{k})
	if err != nil || !rows[0].Exists() {
		return time.Time{}, err
	}
	first, _ := rows[0].First()
	return first.Time.Time(), nil
}

// relationTo returns a member's activity whose object is a remote account or its post. Its URI has the
// time, because other servers drop an activity that they have seen before.
func (c community) relationTo(j job, kind string, at time.Time, object, account string) doc {
	return c.activity(kind, j.Actor, fmt.Sprintf("%s/%s/%s/%d", c.actorURI(j.Actor), pathOf(kind), j.Subject, at.UnixMilli()), object, account)
}

func (c community) sendLike(ctx context.Context, j job) error {
	at, err := c.since(ctx, schema.Liked(j.Actor, j.Subject))
	if err != nil || at.IsZero() {
		return c.undoUnless(ctx, j, err)
	}
	p, author, err := c.remotePost(ctx, j.Subject)
	if err != nil {
		return err
	}
	return c.begin(ctx, j, sent{To: []string{author.ID}}, c.relationTo(j, "Like", at, p.Origin.URI, author.Origin.URI))
}

// remotePost returns a stored remote post and its author.
func (c community) remotePost(ctx context.Context, id string) (social.Post, account, error) {
	p, err := c.posts.Inspect(ctx, id)
	if err != nil {
		return p, account{}, err
	}
	author, err := c.stored(ctx, p.Author)
	return p, author, err
}

func (c community) sendFollow(ctx context.Context, j job) error {
	follows, asked, err := c.followState(ctx, j.Actor, j.Subject)
	switch {
	case follows:
		return nil
	case err != nil || asked.IsZero():
		return c.undoUnless(ctx, j, err)
	}
	return c.sendRelation(ctx, j, "Follow", asked)
}

func (c community) sendBlock(ctx context.Context, j job) error {
	at, err := c.since(ctx, schema.Block(j.Actor, j.Subject))
	if err != nil || at.IsZero() {
		return c.undoUnless(ctx, j, err)
	}
	return c.sendRelation(ctx, j, "Block", at)
}

func (c community) sendRelation(ctx context.Context, j job, kind string, at time.Time) error {
	other, err := c.stored(ctx, j.Subject)
	if err != nil {
		return err
	}
	return c.begin(ctx, j, sent{To: []string{other.ID}}, c.relationTo(j, kind, at, other.Origin.URI, other.Origin.URI))
}

// sendVote sends a member's choices to the author of a remote poll, one activity each.
func (c community) sendVote(ctx context.Context, j job) error {
	p, author, err := c.remotePost(ctx, j.Subject)
	if err != nil || p.Poll == nil {
		return err
	}
	rows, err := c.rows.GetMany(schema.Everyone(ctx), []store.Key{schema.Vote(p.ID, j.Actor)})
	if err != nil {
		return fmt.Errorf("read a vote on post %s: %w", p.ID, err)
	}
	for _, choice := range schema.Choices(rows[0], p.Poll.Revision) {
		id := fmt.Sprintf("%s/votes/%s/%s%d", c.actorURI(j.Actor), p.ID, p.Poll.Revision, choice)
		vote := doc{"id": id, "type": "Note", "name": p.Poll.Options[choice].Text, "attributedTo": c.actorURI(j.Actor), "inReplyTo": p.Origin.URI, "to": []string{author.Origin.URI}}
		if err := c.deliverTo(ctx, author, j.Actor, id, c.activity("Create", j.Actor, id+"/activity", vote, author.Origin.URI)); err != nil {
			return err
		}
	}
	return nil
}

// sendPin adds a post to the member's featured collection on the followers' servers, or removes it.
func (c community) sendPin(ctx context.Context, j job, a attempt) error {
	p, err := c.posts.Inspect(schema.Everyone(ctx), j.Subject)
	if err != nil || p.LocalOnly || !p.Visibility.Open() {
		return err
	}
	kind := map[bool]string{true: "Add", false: "Remove"}[p.Pinned]
	activity := c.relationTo(j, kind, a.created, c.postURI(p.ID), c.followersURI(j.Actor))
	activity["target"] = c.featuredURI(j.Actor)
	return c.broadcast(ctx, audience{followersOf: []string{j.Actor}}, "pin "+p.ID, literal(j.Actor, activity))
}

// sendProfile sends a member's profile, unless it is the one that was sent last.
func (c community) sendProfile(ctx context.Context, j job, a attempt) error {
	u, err := c.users.Get(schema.Everyone(ctx), j.Actor)
	if err != nil {
		return err
	}
	actor, err := c.actor(ctx, u)
	if err != nil {
		return err
	}
	version := sent{ID: fmt.Sprintf("%x", sha256.Sum256(schema.Document(actor)))}
	if last, err := c.sent(ctx, j.Actor, j.Kind, ""); err != nil || last.ID == version.ID {
		return err
	}
	update := c.activity("Update", j.Actor, fmt.Sprintf("%s#updates/%d", c.actorURI(j.Actor), a.created.UnixMilli()), actor, activitypub.Public)
	update["published"], actor["updated"] = timestamp(a.created), timestamp(a.created)
	if err := c.broadcast(ctx, audience{followersOf: []string{j.Actor}, followeesOf: j.Actor}, "profile", literal(j.Actor, update)); err != nil {
		return err
	}
	return c.write(ctx, store.Mutation{Key: schema.Sent(j.Actor, j.Kind, ""), Op: store.Put, Value: schema.Document(version)})
}

// sent is the Document of a schema.Sent row: an activity, and who got it.
type sent struct {
	ID        string          `json:"id"`
	Activity  json.RawMessage `json:"activity,omitempty"`
	To        []string        `json:"to,omitempty"`
	Followers bool            `json:"followers,omitempty"`
}

// sent returns the activity that a member's job has sent, or the zero value.
func (c community) sent(ctx context.Context, member string, kind schema.JobKind, subject string) (sent, error) {
	rows, err := c.rows.GetMany(schema.Everyone(ctx), []store.Key{schema.Sent(member, kind, subject)})
	if err != nil || !rows[0].Exists() {
		return sent{}, err
	}
	return schema.DecodeDocument[sent](rows[0])
}

// tell delivers an activity or its Undo. Either replaces the other, if that is still pending.
func (c community) tell(ctx context.Context, j job, s sent, activity doc) error {
	to := audience{accounts: s.To}
	if s.Followers {
		to.followersOf = []string{j.Actor}
	}
	return c.broadcast(ctx, to, string(j.Kind)+" "+j.Subject, literal(j.Actor, activity))
}

// begin sends an activity that can be undone. It is recorded first, so that it is never sent without an Undo.
func (c community) begin(ctx context.Context, j job, s sent, activity doc) error {
	s.ID, s.Activity = fmt.Sprint(activity["id"]), schema.Document(activity)
	if err := c.write(ctx, store.Mutation{Key: schema.Sent(j.Actor, j.Kind, j.Subject), Op: store.Put, Value: schema.Document(s)}); err != nil {
		return err
	}
	return c.tell(ctx, j, s, activity)
}

// undoUnless is undo, unless reading the state has failed.
func (c community) undoUnless(ctx context.Context, j job, err error) error {
	if err != nil {
		return err
	}
	return c.undo(ctx, j)
}

// undo sends the Undo of what begin has sent for a job, if anything.
func (c community) undo(ctx context.Context, j job) error {
	s, err := c.sent(ctx, j.Actor, j.Kind, j.Subject)
	if err != nil || s.ID == "" {
		return err
	}
	original, err := schema.DecodeDocumentValue[doc](s.Activity)
	if err != nil {
		return err
	}
	undo := c.activity("Undo", j.Actor, s.ID+"#undo", original)
	undo["to"] = original["to"]
	if err := c.tell(ctx, j, s, undo); err != nil {
		return err
	}
	return c.write(ctx, store.Mutation{Key: schema.Sent(j.Actor, j.Kind, j.Subject), Op: store.Remove})
}
