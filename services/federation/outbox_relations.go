package federation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Likes, follows, blocks and reposts can be undone. What was sent is kept, because the Undo must repeat it.

// since returns when a row was put, or 0 if it does not exist.
func (c outbox) since(ctx context.Context, k store.Key) (hlc.Timestamp, error) {
	rows, err := c.rows.GetMany(ctx, []store.Key{k})
	if err != nil || !rows[0].Exists() {
		return 0, err
	}
	first, _ := rows[0].First()
	return first.Time, nil
}

// relationTo returns a member's activity whose object is a remote account or its post. Its URI has the
// timestamp, because other servers drop an activity that they have seen before. Milliseconds would not do:
// they stand still after a clock is set back.
func (u uris) relationTo(j job, kind string, at hlc.Timestamp, object, account string) doc {
	id := fmt.Sprintf("%s/%s/%s/%d", u.actorURI(j.Actor), pathOf(kind), j.Subject, at)
	return u.activity(kind, j.Actor, id, object, account)
}

func (c outbox) sendLike(ctx context.Context, j job) error {
	at, err := c.since(ctx, schema.Liked(j.Actor, j.Subject))
	if err != nil || at == 0 {
		return c.undoUnless(ctx, j, err)
	}
	p, author, err := c.remotePost(ctx, j.Subject)
	if err != nil {
		return err
	}
	to, like := []string{author.ID}, c.relationTo(j, "Like", at, p.Origin.URI, author.Origin.URI)
	group, err := c.accounts.groupOf(ctx, p)
	if skipped(err) != nil {
		return err
	}
	if group != "" { // it counts the votes
		to, like["audience"] = append(to, group), p.Group
	}
	return c.begin(ctx, j, sent{To: to}, like)
}

// remotePost returns a stored remote post and its author.
func (c outbox) remotePost(ctx context.Context, id string) (social.Post, account, error) {
	p, err := c.posts.Inspect(ctx, id)
	if err != nil {
		return p, account{}, err
	}
	author, err := c.stored(ctx, p.Author)
	return p, author, err
}

func (c outbox) sendFollow(ctx context.Context, j job) error {
	if j.Undone != "" {
		return c.completeUndo(ctx, j)
	}
	follows, asked, err := c.followState(ctx, j.Actor, j.Subject)
	if follows {
		switch s, err := c.broadcaster.sent(ctx, j.Actor, j.Kind, j.Subject); {
		case err == nil && s.Pending:
			return c.queueSent(ctx, j, s)
		case !isRefusal(err):
			return err
		}
		// One side of a split has undone the request that the other got accepted.
		asked, err = c.since(ctx, schema.Following(j.Actor, j.Subject))
	}
	if err != nil || asked == 0 {
		return c.undoUnless(ctx, j, err)
	}
	return c.sendRelation(ctx, j, "Follow", asked)
}

// completeUndo undoes a Follow whenever it finds its record, until all nodes are reachable. The first attempt may
// have failed, or the other side of a split may have recorded the Follow too. Fan-out notices that a follow has
// outlived its Undo only when the record is removed.
func (c outbox) completeUndo(ctx context.Context, j job) error {
	wasSteady := c.cfg.Steady()
	s, err := c.broadcaster.sent(ctx, j.Actor, j.Kind, j.Subject)
	isSteady := wasSteady && c.cfg.Steady() // the read itself may have met a fault
	if err == nil && s.ID == j.Undone {
		err = c.sendUndo(ctx, j, s)
	}
	if err = unlessRefused(err); err != nil || isSteady {
		return err
	}
	return missing{errMayBeElsewhere}
}

func (c outbox) sendBlock(ctx context.Context, j job) error {
	at, err := c.since(ctx, schema.Block(j.Actor, j.Subject))
	if err != nil || at == 0 {
		return c.undoUnless(ctx, j, err)
	}
	return c.sendRelation(ctx, j, "Block", at)
}

func (c outbox) sendRelation(ctx context.Context, j job, kind string, at hlc.Timestamp) error {
	other, err := c.stored(ctx, j.Subject)
	if err != nil {
		return err
	}
	return c.begin(ctx, j, sent{To: []string{other.ID}}, c.relationTo(j, kind, at, other.Origin.URI, other.Origin.URI))
}

type sent = schema.SentActivity

// sent returns the activity that a member's job has sent, or NotFound.
func (c broadcaster) sent(ctx context.Context, member string, kind schema.JobKind, subject string) (sent, error) {
	rows, err := c.rows.GetMany(consistency.Everyone(ctx), []store.Key{schema.Sent(member, kind, subject)})
	switch {
	case err != nil:
		return sent{}, fmt.Errorf("read a sent activity: %w", err)
	case !rows[0].Exists():
		return sent{}, social.Errorf(social.NotFound, "no such activity was sent")
	}
	return schema.DecodeDocument[sent](rows[0])
}

// topicOf returns the topic of a job's activity, and of its Undo. Either replaces the other, if that is still pending.
func topicOf(j job) string { return string(j.Kind) + " " + j.Subject }

func audienceOfSent(member string, s sent) audience {
	to := audience{accounts: s.To}
	if s.Followers {
		to.followersOf = []string{member}
	}
	return to
}

// retract delivers the Delete or Undo of what was sent. If that went to followers, it is the job's post, and
// former ones may have it too.
func (c outbox) retract(ctx context.Context, j job, s sent, topic string, activity doc) (err error) {
	to := audienceOfSent(j.Actor, s)
	if s.Followers {
		if to.inboxes, _, err = c.broadcaster.formerFollowers(ctx, j.Actor, j.Subject); err != nil {
			return err
		}
	}
	return c.broadcaster.broadcast(ctx, to, topic, literal(j.Actor, activity))
}

// begin sends an activity that can be undone. It is recorded first, so that it is never sent without an Undo.
func (c outbox) begin(ctx context.Context, j job, s sent, activity doc) error {
	s.ID, s.Activity = fmt.Sprint(activity["id"]), schema.Document(activity)
	s.Pending = j.Kind == schema.SendFollow // only that job may find a record and send nothing
	last, err := c.broadcaster.sent(ctx, j.Actor, j.Kind, j.Subject)
	if unlessRefused(err) != nil {
		return err
	}
	if last.ID != s.ID {
		last = s
	}
	// A repeat is recorded too, since it can replace the pending Undo of a node that has removed the first record.
	if err := c.recordSent(ctx, j, last); err != nil {
		return err
	}
	return c.queueSent(ctx, j, s)
}

func (c outbox) recordSent(ctx context.Context, j job, s sent) error {
	key := schema.Sent(j.Actor, j.Kind, j.Subject)
	return c.write(ctx, store.Mutation{Key: key, Op: store.Put, Value: schema.Document(s)})
}

// queueSent queues the deliveries of a recorded activity, which is then no longer pending.
func (c outbox) queueSent(ctx context.Context, j job, s sent) error {
	d := schema.ActivityDelivery{Actor: j.Actor, Activity: s.Activity}
	if j.Kind == schema.SendPost {
		d.Shows = j.Subject
	}
	if err := c.broadcaster.broadcast(ctx, audienceOfSent(j.Actor, s), topicOf(j), d); err != nil || !s.Pending {
		return err
	}
	s.Pending = false
	return c.recordSent(ctx, j, s)
}

// undoUnless is undo, unless reading the state has failed.
func (c outbox) undoUnless(ctx context.Context, j job, err error) error {
	if err != nil {
		return err
	}
	return c.undo(ctx, j)
}

// undo sends the Undo of what begin has sent for a job, if anything.
func (c outbox) undo(ctx context.Context, j job) error {
	s, err := c.broadcaster.sent(ctx, j.Actor, j.Kind, j.Subject)
	if err != nil {
		return unlessRefused(err)
	}
	if ended, err := c.hasEnded(ctx, j); err != nil || !ended {
		return err
	}
	if j.Kind == schema.SendFollow { // an Accept can bring the follow back before this job is repeated
		if err := c.write(ctx, job{Actor: j.Actor, Kind: j.Kind, Subject: j.Subject, Undone: s.ID}.Put()); err != nil {
			return err
		}
	}
	return c.sendUndo(ctx, j, s)
}

// sendUndo delivers the Undo of a sent activity, and then removes its record.
func (c outbox) sendUndo(ctx context.Context, j job, s sent) error {
	original, err := schema.DecodeDocumentValue[doc](s.Activity)
	if err != nil {
		return err
	}
	suffix := "#undo"
	if strings.Contains(s.ID, "#") { // Mastodon has sent it
		suffix = "/undo"
	}
	undo := c.activity("Undo", j.Actor, s.ID+suffix, original)
	undo["to"] = original["to"]
	if err := c.retract(ctx, j, s, topicOf(j), undo); err != nil {
		return err
	}
	return c.write(ctx, store.Mutation{Key: schema.Sent(j.Actor, j.Kind, j.Subject), Op: store.Remove})
}

// hasEnded reports whether the missing action of a job was removed. Unless fan-out has seen that, it may
// only be late, and an Undo cannot be taken back. Then all owners must lack it.
func (c outbox) hasEnded(ctx context.Context, j job) (bool, error) {
	if j.Ended {
		return true, nil
	}
	everyone := consistency.Everyone(ctx)
	rows, err := c.rows.GetMany(everyone, j.Action())
	switch {
	case err != nil || slices.ContainsFunc(rows, crdt.Row.Exists):
		return false, err
	case store.RequestOf(everyone).Missed():
		return false, errActionUnreachable()
	}
	return true, nil
}

func errActionUnreachable() error {
	return &social.RetryError{Reason: "a node that may have the action is unreachable"}
}
