package mastodon

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"grapevine/services/push"
	"grapevine/services/social"
)

// pushSubscription is Mastodon's WebPushSubscription.
type pushSubscription struct {
	ID        string          `json:"id"`
	Endpoint  string          `json:"endpoint"`
	Standard  bool            `json:"standard"`
	Alerts    map[string]bool `json:"alerts"`
	Policy    string          `json:"policy"`
	ServerKey string          `json:"server_key"`
}

// alertTypes returns the types that a subscription can ask for. Those that Grapevine lacks are kept, so that an
// app's settings stay as its user left them.
func alertTypes() []string {
	types := []string{"quoted_update", "admin.sign_up", "admin.report"}
	for _, kind := range kindsOf(func(string) bool { return true }) {
		types = append(types, social.NotificationInfo(kind).MastodonType)
	}
	return types
}

func (f *Front) pushRoutes() {
	const path, scope = " /api/v1/push/subscription", "push"
	f.handle("POST"+path, member, scope, (*call).subscribeToPush)
	f.handle("GET"+path, member, scope, func(c *call) (any, error) { return c.pushSubscription(f.Push.Get(c.ctx, c.who)) })
	for _, method := range updates {
		f.handle(method+path, member, scope, func(c *call) (any, error) {
			settings, err := c.pushSettings()
			if err != nil {
				return nil, err
			}
			return c.pushSubscription(f.Push.Update(c.ctx, c.who, settings))
		})
	}
	f.handle("DELETE"+path, member, scope, func(c *call) (any, error) { return nil, f.Push.Unsubscribe(c.ctx, c.who) })
}

func (c *call) subscribeToPush() (any, error) {
	var in struct {
		Subscription struct {
			Endpoint string `param:"endpoint"`
			Standard bool   `param:"standard"`
			Keys     struct {
				Public string `param:"p256dh"`
				Auth   string `param:"auth"`
			} `param:"keys"`
		} `param:"subscription"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	settings, err := c.pushSettings()
	if err != nil {
		return nil, err
	}
	token, err := c.Token()
	if err != nil {
		return nil, err
	}
	to := in.Subscription
	return c.pushSubscription(c.f.Push.Subscribe(c.ctx, c.who, token, social.PushSubscription{
		Endpoint: to.Endpoint, PublicKey: to.Keys.Public, Auth: to.Keys.Auth, Standard: to.Standard, Origin: c.base, PushSettings: settings,
	}))
}

// pushSettings reads the alerts and the policy. An alert that is left out is off.
func (c *call) pushSettings() (social.PushSettings, error) {
	data, _ := c.params["data"].(params)
	given, _ := data["alerts"].(params)
	policy, _ := scalar(data["policy"])
	s := social.PushSettings{Alerts: map[string]bool{}, Policy: cmp.Or(policy, c.param("policy"))}
	for _, name := range alertTypes() {
		var on bool
		if err := assign(reflect.ValueOf(&on).Elem(), "data[alerts]["+name+"]", given[name]); err != nil {
			return s, err
		}
		s.Alerts[name] = on
	}
	s.Kinds = kindsOf(func(name string) bool { return s.Alerts[name] })
	return s, nil
}

func (c *call) pushSubscription(s social.PushSubscription, err error) (any, error) {
	return pushSubscription{ID: s.ID, Endpoint: s.Endpoint, Standard: s.Standard, Alerts: s.Alerts, Policy: s.Policy, ServerKey: c.f.Push.PublicKey()}, err
}

// maxPushBody is the maximum length of a push message's body, in characters.
const maxPushBody = 140

// PushPayload returns the payload that Mastodon apps expect in a push message. They use its token
// to identify the account and to fetch the notification.
func PushPayload(m push.Message) any {
	n, actor := m.Notification, m.Notification.Actors[0]
	kind := social.NotificationInfo(n.Kind)
	title, body := kind.PushTitle, actor.Bio
	if p := n.Post; p != nil {
		if body = cmp.Or(p.ContentWarning, p.Text); p.Visibility == social.Direct && kind.MastodonType == "mention" {
			title = "%s sent you a message"
		}
	}
	body = strings.TrimSpace(body)
	if letters := []rune(body); len(letters) > maxPushBody {
		body = string(letters[:maxPushBody-1]) + "…"
	}
	payload := map[string]string{
		"access_token": m.Token, "preferred_locale": "en", "notification_id": n.ID, "notification_type": kind.MastodonType,
		"title": fmt.Sprintf(title, cmp.Or(actor.DisplayName, actor.Username)), "body": body,
	}
	// Everything else fits even if every character is escaped, but the icon's URL may not.
	c := &call{base: m.Origin}
	for _, icon := range []string{c.pictureURL(actor.Avatar, defaultAvatar), c.pictureURL("", defaultAvatar), ""} {
		if payload["icon"] = icon; push.Fits(payload) {
			break
		}
	}
	return payload
}
