package mastodon

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"math"
	"strings"

	"grapevine/services/content/media"
	"grapevine/services/feeds/push"
	"grapevine/services/social"
)

// pushSubscription is Mastodon's WebPushSubscription.
type pushSubscription struct {
	ID        int32           `json:"id"` // apps decode it so, although Mastodon documents a string
	Endpoint  string          `json:"endpoint"`
	Standard  bool            `json:"standard"`
	Alerts    map[string]bool `json:"alerts"`
	Policy    string          `json:"policy"`
	ServerKey string          `json:"server_key"`
}

// alertTypes returns the types that a subscription can ask for. Those that Grapevine lacks are kept, so that an
// app's settings stay as its user left them.
func alertTypes() []string {
	types := []string{"quoted_update", "severed_relationships"}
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
	var in struct {
		Data struct {
			Alerts map[string]bool `param:"alerts"`
			Policy string          `param:"policy"`
		} `param:"data"`
		Policy string `param:"policy"`
	}
	err := c.bind(&in)
	alerts := everyAlert(in.Data.Alerts)
	return social.PushSettings{Alerts: alerts, Kinds: kindsOf(func(name string) bool { return alerts[name] }), Policy: cmp.Or(in.Data.Policy, in.Policy)}, err
}

// everyAlert returns the setting of each of the alertTypes, since apps require them all.
func everyAlert(given map[string]bool) map[string]bool {
	alerts := map[string]bool{}
	for _, name := range alertTypes() {
		alerts[name] = given[name]
	}
	return alerts
}

func (c *call) pushSubscription(s social.PushSubscription, err error) (any, error) {
	return pushSubscription{
		ID:       subscriptionNumber(s.ID),
		Endpoint: s.Endpoint, Standard: s.Standard, Alerts: everyAlert(s.Alerts), Policy: s.Policy, ServerKey: c.f.Push.PublicKey(),
	}, err
}

// notificationTitle says in plain text what happened.
func notificationTitle(n inboxItem) string {
	kind, actor := social.NotificationInfo(n.Kind), n.Actors[0]
	title := kind.PushTitle
	if n.Post != nil && n.Post.Visibility == social.Direct && kind.MastodonType == "mention" {
		title = "%s sent you a message"
	}
	return fmt.Sprintf(title, cmp.Or(actor.DisplayName, actor.Username))
}

// maxPushBody is the maximum length of a push message's body, in characters.
const maxPushBody = 140

// PushPayload returns the payload that Mastodon apps expect in a push message. They use its token
// to identify the account and to fetch the notification.
func PushPayload(m push.Message, signer *media.Signer) any {
	n, actor := m.Notification, m.Notification.Actors[0]
	body := moderationBody(n, actor.Bio)
	if p := n.Post; p != nil {
		body = cmp.Or(p.ContentWarning, p.Text)
	}
	body = strings.TrimSpace(body)
	if letters := []rune(body); len(letters) > maxPushBody {
		body = string(letters[:maxPushBody-1]) + "…"
	}
	payload := map[string]any{
		"access_token": m.Token, "preferred_locale": "en", "notification_id": notificationNumber(n.ID),
		"notification_type": social.NotificationInfo(n.Kind).MastodonType, "title": notificationTitle(*n), "body": body,
	}
	// Everything else fits even if every character is escaped, but the icon's URL may not.
	c := &call{base: m.Origin}
	for _, icon := range []string{c.pictureURL(signer.Sign(actor.Avatar), defaultAvatar), c.pictureURL("", defaultAvatar), ""} {
		if payload["icon"] = icon; push.Fits(payload) {
			break
		}
	}
	return payload
}

// subscriptionNumber returns the id that apps see of a subscription. No route takes it.
func subscriptionNumber(id string) int32 {
	if n := social.NumberOf(id); n > 0 && n <= math.MaxInt32 {
		return int32(n)
	}
	return int32(crc32.ChecksumIEEE([]byte(id))%math.MaxInt32) + 1
}
