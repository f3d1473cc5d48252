package schema

import (
	"context"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// NotificationPolicy is the key of a user's notification policy. Each rule is a field, so that
// concurrent changes to different rules all take effect.
func NotificationPolicy(user string) store.Key { return pair(FamilyNotificationPolicy, user, "policy") }

// AcceptedSender is the key that exempts a sender from a user's notification policy. While it
// exists, FieldFiltered has no effect on the sender's notifications and direct posts.
func AcceptedSender(user, sender string) store.Key { return pair(FamilyAcceptedSender, user, sender) }

// PolicyRule is a rule of a notification policy.
type PolicyRule struct {
	Field  uint8
	Name   string // in the API
	Action *social.PolicyAction
}

// PolicyRules returns the rules of p, which point into it.
func PolicyRules(p *social.NotificationPolicy) [5]PolicyRule {
	return [...]PolicyRule{
		{FieldNotFollowing, "for_not_following", &p.NotFollowing},
		{FieldNotFollowers, "for_not_followers", &p.NotFollowers},
		{FieldNewAccounts, "for_new_accounts", &p.NewAccounts},
		{FieldPrivateMentions, "for_private_mentions", &p.PrivateMentions},
		{FieldLimitedAccounts, "for_limited_accounts", &p.LimitedAccounts},
	}
}

// DecodeNotificationPolicy reads a NotificationPolicy row, which need not exist.
func DecodeNotificationPolicy(row crdt.Row) social.NotificationPolicy {
	p := social.DefaultNotificationPolicy()
	for _, rule := range PolicyRules(&p) {
		if action := TextOf(row, rule.Field); action != "" {
			*rule.Action = social.PolicyAction(action)
		}
	}
	return p
}

// Dismissal returns the mutation that hides a notification. Its row stays, since fan-out would
// derive it again.
func Dismissal(notification store.Key) store.Mutation {
	return store.Mutation{Key: notification, Op: store.Update, Fields: []store.FieldValue{Flag(FieldDismissed, true)}}
}

// ForgetSender returns the mutations that make a user's notification policy treat a sender as
// unknown again: they end its acceptance, and dismiss the notifications that were filtered.
func ForgetSender(ctx context.Context, rows store.Rows, user, sender string) (ms []store.Mutation, _ error) {
	found, err := rows.GetMany(ctx, []store.Key{NotificationPolicy(user), AcceptedSender(user, sender)})
	if err != nil {
		return nil, fmt.Errorf("read the notification policy of %s: %w", user, err)
	}
	if found[1].Exists() {
		ms = append(ms, store.Mutation{Key: AcceptedSender(user, sender), Op: store.Remove})
	}
	if !found[0].Exists() {
		return ms, nil
	}
	inbox, err := rows.Scan(ctx, Of(FamilyNotification, user, "", true, social.MaxNotifications))
	if err != nil {
		return nil, fmt.Errorf("read notifications of %s: %w", user, err)
	}
	for _, e := range inbox {
		if n, err := DecodeNotification(e.Row); err == nil && n.Actor == sender && IsSet(e.Row, FieldFiltered) && !IsSet(e.Row, FieldDismissed) {
			ms = append(ms, Dismissal(e.Key))
		}
	}
	return ms, nil
}

// AcceptedSenders returns those of the senders that a user has accepted. It reads nothing if there are none.
func AcceptedSenders(ctx context.Context, rows store.Rows, user string, senders []string) (map[string]bool, error) {
	if len(senders) == 0 {
		return nil, nil
	}
	keys := make([]store.Key, len(senders))
	for i, sender := range senders {
		keys[i] = AcceptedSender(user, sender)
	}
	found, err := rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the accepted senders of %s: %w", user, err)
	}
	accepted := map[string]bool{}
	for i, sender := range senders {
		accepted[sender] = found[i].Exists()
	}
	return accepted, nil
}
