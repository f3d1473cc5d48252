package mastodon

import (
	"maps"
	"slices"

	"grapevine/services/social"
)

// In Mastodon's notification policy, for_not_following is derived from the preferences. The other
// members are fixed. Nothing is held for review, so there are never any notification requests.
const (
	policyAccept = "accept"
	policyDrop   = "drop"
)

var fixedPolicy = map[string]string{
	"for_not_followers": policyAccept, "for_new_accounts": policyAccept, "for_private_mentions": policyAccept, "for_limited_accounts": policyDrop,
}

// policyKinds are the kinds of notification that the policy applies to.
var policyKinds = social.NotificationKindsWhere(func(k social.NotificationKindInfo) bool { return k.MastodonType != "" && !k.Solicited })

func (f *Front) notificationPolicyRoutes() {
	f.handle("GET /api/v2/notifications/policy", member, "read:notifications", func(c *call) (any, error) {
		p, err := f.Notifications.Preferences(c.ctx, c.who)
		return renderPolicy(p), err
	})
	for _, method := range []string{"PATCH", "PUT"} {
		f.handle(method+" /api/v2/notifications/policy", member, "write:notifications", (*call).changePolicy)
	}
	f.handle("GET /api/v1/notifications/requests", member, "read:notifications", func(*call) (any, error) { return []struct{}{}, nil })
	f.handle("GET /api/v1/notifications/requests/merged", member, "read:notifications", func(*call) (any, error) {
		return map[string]bool{"merged": true}, nil
	})
	for _, verb := range []string{"accept", "dismiss"} {
		f.handle("POST /api/v1/notifications/requests/"+verb, member, "write:notifications", func(*call) (any, error) { return nil, nil })
	}
}

func renderPolicy(p social.NotificationPreferences) map[string]any {
	policy := map[string]any{
		"for_not_following": policyAccept, "summary": map[string]int{"pending_requests_count": 0, "pending_notifications_count": 0},
	}
	for name, value := range fixedPolicy {
		policy[name] = value
	}
	if !slices.ContainsFunc(policyKinds, func(kind social.NotificationKind) bool { return *p.Of(kind) == social.NotifyAll }) {
		policy["for_not_following"] = policyDrop
	}
	return policy
}

func (c *call) changePolicy() (any, error) {
	for _, name := range slices.Sorted(maps.Keys(fixedPolicy)) {
		if value := c.param(name); value != "" && (value == policyAccept) != (fixedPolicy[name] == policyAccept) {
			return nil, unsupported("changing " + name)
		}
	}
	p, err := c.f.Notifications.Preferences(c.ctx, c.who)
	if err != nil {
		return nil, err
	}
	from := social.NotifyFollowing
	switch value := c.param("for_not_following"); value {
	case "", renderPolicy(p)["for_not_following"]: // keep the finer-grained preferences
		return renderPolicy(p), nil
	case policyAccept:
		from = social.NotifyAll
	case policyDrop, "filter": // in both cases they reappear when the policy is set to accept
	default:
		return nil, social.InvalidField("for_not_following", "must be accept, filter or drop")
	}
	var change social.NotificationPreferences
	for _, kind := range policyKinds {
		if *p.Of(kind) != social.NotifyOff {
			*change.Of(kind) = from
		}
	}
	p, err = c.f.Notifications.Prefer(c.ctx, c.who, change)
	return renderPolicy(p), err
}
