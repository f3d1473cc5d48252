package fanout

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A notification policy is applied once, when a notification is first derived, and the outcome is
// stored in its row. So a change of policy affects only later notifications. One that is dropped is
// stored as dismissed, which keeps it from being derived again under another policy.

// addNotification adds a new notification, with the outcome of the user's policy.
func (d *derivation) addNotification(ctx context.Context, user string, n schema.StoredNotification, cause schema.Cause, p social.NotificationPolicy) error {
	put := schema.PutNotification(user, n.ID(user, cause.At), n)
	if p == social.DefaultNotificationPolicy() || social.NotificationInfo(n.Kind).Solicited {
		return d.add(ctx, put)
	}
	s, err := d.senderOf(user, n, cause)
	if err != nil {
		return err
	}
	if s.silenced && p.LimitedAccounts != social.PolicyDrop {
		put.Fields = append(put.Fields, schema.Flag(schema.FieldAdmitted, true))
	}
	filtered := schema.Flag(schema.FieldFiltered, true)
	switch actions := s.actions(p); {
	case slices.Contains(actions, social.PolicyDrop):
		put.Fields = append(put.Fields, schema.Flag(schema.FieldDismissed, true))
	case slices.Contains(actions, social.PolicyFilter):
		put.Fields = append(put.Fields, filtered)
	default:
		return d.add(ctx, put)
	}
	if s.direct { // it is left out of the conversations too
		return d.add(ctx, store.Mutation{Key: schema.Direct(user, n.Post), Op: store.Update, Fields: []store.FieldValue{filtered}}, put)
	}
	return d.add(ctx, put)
}

// sender is what a policy needs to know of the actor of a notification, and of its post.
type sender struct {
	exempt   bool // the user has accepted it, or it is a moderator who mentions the user
	followed bool
	follower bool // for social.NewFollowAge
	isNew    bool
	silenced bool
	direct   bool // the post is direct
	answers  bool // and replies in a conversation that the user wrote in
}

// actions returns the actions of the rules that match.
func (s sender) actions(p social.NotificationPolicy) (all []social.PolicyAction) {
	rule := func(action social.PolicyAction, matches bool) {
		if matches && !s.exempt {
			all = append(all, action)
		}
	}
	rule(p.NotFollowing, !s.followed)
	rule(p.NotFollowers, !s.follower)
	rule(p.NewAccounts, !s.followed && s.isNew)
	rule(p.PrivateMentions, !s.followed && s.direct && !s.answers)
	rule(p.LimitedAccounts, !s.followed && s.silenced)
	return all
}

// senderOf describes the actor of a notification. The row of a direct post is written before the
// cause of its notification, so it has arrived.
func (d *derivation) senderOf(user string, n schema.StoredNotification, cause schema.Cause) (s sender, _ error) {
	rows, err := schema.GetConfirmed(d.reads, d.rows,
		schema.User(n.Actor), schema.AcceptedSender(user, n.Actor), schema.Following(user, n.Actor), schema.Follower(user, n.Actor), schema.Direct(user, n.Post))
	if err != nil {
		return s, err
	}
	account, accepted, following, follower, direct := rows[0], rows[1], rows[2], rows[3], rows[4]
	at, mentions := cause.At.Time(), n.Kind == social.NotifyMention || n.Kind == social.NotifyReply
	s = sender{
		exempt:   accepted.Exists() || mentions && schema.IsSet(account, schema.FieldRole),
		followed: following.Exists(),
		isNew:    at.Sub(social.TimeOf(n.Actor)) < social.NewAccountAge,
		silenced: schema.StandingOf(account) == social.Silenced,
		direct:   mentions && direct.Exists(),
	}
	if follower.Exists() {
		follow, err := schema.DecodeCause(follower) // an imported one has no time, and counts as old
		if err != nil {
			return s, err
		}
		s.follower = at.Sub(follow.At.Time()) >= social.NewFollowAge
	}
	if s.direct && cause.Answers != "" {
		s.answers, err = d.wroteIn(user, direct, n.Answers)
	}
	return s, err
}

// wroteIn reports whether a user's recent direct posts include the parent of a direct reply, or one
// in its conversation.
func (d *derivation) wroteIn(user string, reply crdt.Row, parent string) (bool, error) {
	received, err := schema.DecodeDirect(reply)
	if err != nil {
		return false, err
	}
	recent, err := schema.Latest(d.reads, func(ctx context.Context) ([]store.Entry, error) {
		return d.rows.Scan(ctx, schema.Of(schema.FamilyDirect, user, "", true, pageRows))
	})
	return slices.ContainsFunc(recent, func(e store.Entry) bool {
		post, err := schema.DecodeDirect(e.Row)
		return err == nil && post.By == user && (post.Conversation == received.Conversation || schema.Other(e.Key) == parent)
	}), err
}
