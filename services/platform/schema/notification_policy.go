package schema

import (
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
