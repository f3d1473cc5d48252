package mastodon

import "grapevine/services/social"

// notificationPolicy is Mastodon's NotificationPolicy.
type notificationPolicy struct {
	social.NotificationPolicy
	Summary social.PendingNotifications `json:"summary"`
}

// notificationPolicyV1 is Mastodon's V1::NotificationPolicy, which the official apps use.
type notificationPolicyV1 struct {
	NotFollowing    bool                        `json:"filter_not_following"`
	NotFollowers    bool                        `json:"filter_not_followers"`
	NewAccounts     bool                        `json:"filter_new_accounts"`
	PrivateMentions bool                        `json:"filter_private_mentions"`
	Summary         social.PendingNotifications `json:"summary"`
}

func (f *Front) notificationPolicyRoutes() {
	const v1, v2 = " /api/v1/notifications/policy", " /api/v2/notifications/policy"
	f.handle("GET"+v1, member, "read:notifications", func(c *call) (any, error) { return c.policyV1(f.Notifications.Policy(c.ctx, c.who)) })
	f.handle("GET"+v2, member, "read:notifications", func(c *call) (any, error) { return c.policy(f.Notifications.Policy(c.ctx, c.who)) })
	for _, method := range updates {
		f.handle(method+v1, member, "write:notifications", (*call).changePolicyV1)
		f.handle(method+v2, member, "write:notifications", (*call).changePolicy)
	}
}

func (c *call) changePolicy() (any, error) {
	var in struct {
		NotFollowing    social.PolicyAction `param:"for_not_following"`
		NotFollowers    social.PolicyAction `param:"for_not_followers"`
		NewAccounts     social.PolicyAction `param:"for_new_accounts"`
		PrivateMentions social.PolicyAction `param:"for_private_mentions"`
		LimitedAccounts social.PolicyAction `param:"for_limited_accounts"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	return c.policy(c.f.Notifications.SetPolicy(c.ctx, c.who, social.NotificationPolicy(in)))
}

func (c *call) changePolicyV1() (any, error) {
	var in struct {
		NotFollowing    *bool `param:"filter_not_following"`
		NotFollowers    *bool `param:"filter_not_followers"`
		NewAccounts     *bool `param:"filter_new_accounts"`
		PrivateMentions *bool `param:"filter_private_mentions"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	p, err := c.f.Notifications.Policy(c.ctx, c.who)
	if err != nil {
		return nil, err
	}
	action := func(filter *bool, current social.PolicyAction) social.PolicyAction {
		switch {
		case filter == nil, *filter && current == social.PolicyDrop: // apps send back what they were shown
			return ""
		case *filter:
			return social.PolicyFilter
		}
		return social.PolicyAccept
	}
	return c.policyV1(c.f.Notifications.SetPolicy(c.ctx, c.who, social.NotificationPolicy{
		NotFollowing: action(in.NotFollowing, p.NotFollowing), NotFollowers: action(in.NotFollowers, p.NotFollowers),
		NewAccounts: action(in.NewAccounts, p.NewAccounts), PrivateMentions: action(in.PrivateMentions, p.PrivateMentions),
	}))
}

func (c *call) policy(p social.NotificationPolicy, err error) (notificationPolicy, error) {
	rendered := notificationPolicy{NotificationPolicy: p}
	if err == nil {
		rendered.Summary, err = c.f.Notifications.Pending(c.ctx, c.who)
	}
	return rendered, err
}

func (c *call) policyV1(p social.NotificationPolicy, err error) (notificationPolicyV1, error) {
	v2, err := c.policy(p, err)
	return notificationPolicyV1{
		NotFollowing: p.NotFollowing != social.PolicyAccept, NotFollowers: p.NotFollowers != social.PolicyAccept,
		NewAccounts: p.NewAccounts != social.PolicyAccept, PrivateMentions: p.PrivateMentions != social.PolicyAccept, Summary: v2.Summary,
	}, err
}
