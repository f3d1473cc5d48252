package rules

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A notification policy is applied once, when a notification is first derived, and the outcome is
// stored in its row. So a change of policy affects only later notifications. One that is dropped is
// stored as dismissed, which keeps it from being derived again under another policy.

// screening is a derivation that decides such an outcome. Nothing corrects that later, so its rows are those of a majority.
type screening struct {
	*derivation
	rows consistency.Reader
}

func (d *derivation) screen() screening { return screening{d, consistency.LatestOf(d.rows)} }

// addNotification adds a new notification, with the outcome of the user's policy.
func (d *derivation) addNotification(ctx context.Context, user string, n schema.StoredNotification, cause schema.Cause, p social.NotificationPolicy) error {
	flags, err := d.screen().applyPolicy(user, n, cause, p)
	if err == nil && isAddressing(n.Kind) && social.IsRemote(n.Actor) {
		var more []uint8
		more, err = d.screen().screenStranger(ctx, user, n, cause.At.Time())
		flags = append(flags, more...)
	}
	if err != nil {
		return err
	}
	put := schema.PutNotification(user, n.ID(user, cause.At), n)
	slices.Sort(flags)
	for _, flag := range slices.Compact(flags) {
		put.Fields = append(put.Fields, schema.Flag(flag, true))
	}
	return d.add(ctx, put)
}

// isAddressing reports whether a kind of notification comes with a post of its actor for the user.
func isAddressing(kind social.NotificationKind) bool {
	return kind == social.NotifyMention || kind == social.NotifyReply || kind == social.NotifyQuote
}

// applyPolicy returns the flags that the user's policy sets on a notification.
func (d screening) applyPolicy(user string, n schema.StoredNotification, cause schema.Cause, p social.NotificationPolicy) (flags []uint8, _ error) {
	if p == social.DefaultNotificationPolicy() || social.NotificationInfo(n.Kind).Solicited {
		return nil, nil
	}
	s, err := d.senderOf(user, n, cause.At.Time())
	if err == nil && isAddressing(n.Kind) {
		err = d.describeDirect(&s, user, n, cause)
	}
	if s.silenced && p.LimitedAccounts != social.PolicyDrop {
		flags = append(flags, schema.FieldAdmitted)
	}
	switch actions := s.actions(p); {
	case slices.Contains(actions, social.PolicyDrop):
		flags = append(flags, schema.FieldDismissed)
	case slices.Contains(actions, social.PolicyFilter):
		flags = append(flags, schema.FieldFiltered)
	}
	return flags, err
}

// newDirect returns the mutation that lists a direct post for a recipient. The row says from the start
// whether the recipient's policy keeps it out of the conversations, since streams send it at once.
func (d screening) newDirect(user, id, author string, readers []string, listed crdt.Row) (store.Mutation, error) {
	put := schema.NewDirect(user, id, author, readers)
	rows, err := d.rows.GetMany(d.reads, schema.NotificationPolicy(user), put.Key)
	if err != nil {
		return put, err
	}
	if schema.IsSet(rows[1], schema.FieldFiltered) { // the post is derived again, and the put replaces the row
		put.Fields = append(put.Fields, schema.Flag(schema.FieldFiltered, true))
	}
	p, made := schema.DecodeNotificationPolicy(rows[0]), social.TimeOf(id)
	if p == social.DefaultNotificationPolicy() || rows[1].Exists() || d.isHistory(made) {
		return put, nil
	}
	s, err := d.senderOf(user, schema.StoredNotification{Kind: social.NotifyMention, Actor: author}, made)
	if s.direct = true; err == nil && schema.IsSet(listed, schema.FieldReplyTo) {
		s.answers, err = d.wroteIn(user, schema.ConversationID(author, readers), schema.TextOf(listed, schema.FieldReplyTo))
	}
	if actions := s.actions(p); slices.Contains(actions, social.PolicyDrop) || slices.Contains(actions, social.PolicyFilter) {
		put.Fields = append(put.Fields, schema.Flag(schema.FieldFiltered, true))
	}
	return put, err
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

// senderOf describes the actor of a notification at a time.
func (d screening) senderOf(user string, n schema.StoredNotification, at time.Time) (s sender, _ error) {
	rows, err := d.rows.GetMany(d.reads,
		schema.User(n.Actor), schema.AcceptedSender(user, n.Actor), schema.Following(user, n.Actor), schema.Follower(user, n.Actor))
	if err != nil {
		return s, err
	}
	account, accepted, following, follower := rows[0], rows[1], rows[2], rows[3]
	mentions := n.Kind == social.NotifyMention || n.Kind == social.NotifyReply
	s = sender{
		exempt:   accepted.Exists() || mentions && schema.IsSet(account, schema.FieldRole),
		followed: following.Exists(),
		isNew:    at.Sub(schema.Joined(n.Actor, account)) < social.NewAccountAge,
		silenced: schema.StandingOf(account) == social.Silenced,
	}
	if !follower.Exists() {
		return s, nil
	}
	follow, err := schema.DecodeCause(follower) // an imported one has no time, and counts as old
	s.follower = at.Sub(follow.At.Time()) >= social.NewFollowAge
	return s, err
}

// describeDirect completes a sender if the post of its notification is direct. The row of a direct post
// is written before the cause of its notification, so it has arrived.
func (d screening) describeDirect(s *sender, user string, n schema.StoredNotification, cause schema.Cause) error {
	rows, err := d.rows.GetMany(d.reads, schema.Direct(user, n.Post))
	if err != nil || !rows[0].Exists() {
		return err
	}
	received, err := schema.DecodeDirect(rows[0])
	if s.direct = true; err == nil && cause.Answers != "" {
		s.answers, err = d.wroteIn(user, received.Conversation, n.Answers)
	}
	return err
}

// wroteIn reports whether a user's recent direct posts include the parent of a direct reply, or one
// in its conversation.
func (d screening) wroteIn(user, conversation, parent string) (bool, error) {
	recent, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyDirect, user, "", true, pageRows))
	return slices.ContainsFunc(recent, func(e store.Entry) bool {
		post, err := schema.DecodeDirect(e.Row)
		return err == nil && post.By == user && (post.Conversation == conversation || schema.Other(e.Key) == parent)
	}), err
}
