package mastodon

import (
	"cmp"
	"html"
	"slices"
	"time"

	"grapevine/services/social"
)

// notificationPage is the default number of notifications on a page.
const notificationPage pageSize = 40

// inboxItem is a notification as the service returns it.
type inboxItem = social.Notification[*social.Post]

// kindsOf returns the kinds of notification whose types are wanted. The result is never nil.
func kindsOf(wanted func(name string) bool) []social.NotificationKind {
	return social.NotificationKindsWhere(func(k social.NotificationKindInfo) bool { return k.MastodonType != "" && wanted(k.MastodonType) })
}

// notification is Mastodon's Notification.
type notification struct {
	ID        string    `json:"id"`
	Type      string    `json:"type"`
	GroupKey  string    `json:"group_key"`
	CreatedAt time.Time `json:"created_at"`
	Account   *account  `json:"account"`
	Status    *status   `json:"status,omitzero"`
	Filtered  bool      `json:"filtered,omitzero"`
	Fallback  *fallback `json:"fallback,omitzero"`
	moderationDetails
}

// fallback is Mastodon's NotificationFallback: HTML that an app shows for a type that it does not support.
type fallback struct {
	Title   string  `json:"title"`
	Summary string  `json:"summary"`
	Details *string `json:"details"`
}

// supportedTypes are the types of notification that an app can show. If it names none, it gets no fallbacks.
type supportedTypes struct {
	Types []string `param:"supported_types"`
}

func (s supportedTypes) fallback(e inboxItem) *fallback {
	if len(s.Types) == 0 || slices.Contains(s.Types, social.NotificationInfo(e.Kind).MastodonType) {
		return nil
	}
	return &fallback{Title: html.EscapeString(notificationTitle(e)), Summary: "This app cannot show more. Open the website to see it."}
}

func (f *Front) notificationRoutes() {
	f.handle("GET /api/v1/notifications", member, "read:notifications", func(c *call) (any, error) {
		q, err := c.notificationQuery(false)
		if err != nil {
			return nil, err
		}
		page, err := c.findNotifications(q)
		if err != nil {
			return nil, err
		}
		return c.notifications(page)
	})
	f.handle("GET /api/v1/notifications/{id}", member, "read:notifications", func(c *call) (any, error) {
		n, err := c.findNotification(c.id())
		if err != nil {
			return nil, err
		}
		return c.notification(n)
	})
	f.handle("GET /api/v1/notifications/unread_count", member, "read:notifications", func(c *call) (any, error) { return c.unreadCount(false) })
	f.handle("POST /api/v1/notifications/{id}/dismiss", member, "write:notifications", func(c *call) (any, error) {
		return nil, c.dismissNotification(c.id())
	})
	for _, route := range []string{"POST /api/v1/notifications/clear", "POST /api/v2/notifications/clear"} {
		f.handle(route, member, "write:notifications", func(c *call) (any, error) {
			return nil, f.Notifications.Clear(c.ctx, c.who, "")
		}).idempotent()
	}
	f.notificationGroupRoutes()
	f.notificationPolicyRoutes()
	f.notificationRequestRoutes()
}

// notificationQuery reads the parameters that select and, if grouped is set, group notifications.
func (c *call) notificationQuery(grouped bool) (q social.NotificationQuery, _ error) {
	var in struct {
		Types    []string `param:"types"`
		Excluded []string `param:"exclude_types"`
		Grouped  []string `param:"grouped_types"`
		Account  string   `param:"account_id"`
		Filtered bool     `param:"include_filtered"`
	}
	err := c.bind(&in)
	if q.Actor = in.Account; in.Filtered || q.Actor != "" { // apps open a request with account_id alone
		q.Filtered = social.WithFiltered
	}
	q.Kinds = kindsOf(func(name string) bool {
		return (len(in.Types) == 0 || slices.Contains(in.Types, name)) && !slices.Contains(in.Excluded, name)
	})
	if grouped {
		q.Grouped = kindsOf(func(name string) bool { return len(in.Grouped) == 0 || slices.Contains(in.Grouped, name) })
	}
	return q, err
}

// findNotification returns the notification with an id or a number.
func (c *call) findNotification(ref string) (*inboxItem, error) {
	return c.f.Notifications.GetBetween(c.ctx, c.who, c.notificationID(ref, false), c.notificationID(ref, true))
}

func (c *call) dismissNotification(ref string) error {
	n, err := c.findNotification(ref)
	if err != nil {
		return err
	}
	return c.f.Notifications.Dismiss(c.ctx, c.who, n.ID)
}

// findNotifications returns the requested page.
func (c *call) findNotifications(q social.NotificationQuery) ([]inboxItem, error) {
	for name, last := range map[string]bool{"max_id": false, "min_id": true, "since_id": true} {
		if bound := c.param(name); bound != "" {
			c.params[name] = c.notificationID(bound, last)
		}
	}
	return pageByID(c, notificationPage, func(n inboxItem) string { return n.ID }, func(pageReq social.PageRequest) (social.Page[inboxItem], error) {
		page, err := c.f.Notifications.Find(c.ctx, c.who, q, pageReq)
		return page.Page, err
	})
}

func (c *call) unreadCount(grouped bool) (any, error) {
	q, err := c.notificationQuery(grouped)
	if err != nil {
		return nil, err
	}
	var in struct {
		Limit int `param:"limit"`
	}
	if err := c.bind(&in); err != nil {
		return nil, err
	}
	q.Filtered = social.WithoutFiltered
	n, err := c.f.Notifications.CountUnread(c.ctx, c.who, q, cmp.Or(max(in.Limit, -in.Limit), social.MaxUnread))
	return map[string]int{"count": n}, err
}

// notification renders one notification. It returns NotFound for a kind that Mastodon lacks, or if its
// account is gone.
func (c *call) notification(n *inboxItem) (*notification, error) {
	all, err := c.notifications([]inboxItem{*n})
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, social.Errorf(social.NotFound, "you have no notification %q", n.ID)
	}
	return all[0], nil
}

// notifications renders notifications in order, omitting those that cannot be shown.
func (c *call) notifications(items []inboxItem) ([]*notification, error) {
	var supported supportedTypes
	people, err := c.peopleOf(items)
	if err = cmp.Or(err, c.bind(&supported)); err != nil {
		return nil, err
	}
	var all []*notification
	for _, e := range items {
		if n := c.renderNotification(e, people); n != nil {
			n.Fallback, all = supported.fallback(e), append(all, n)
		}
	}
	return all, nil
}

// peopleOf reads the accounts that notifications and their posts show.
func (c *call) peopleOf(items []inboxItem) (map[string]person, error) {
	var ids []string
	for _, e := range items {
		ids = appendPeople(ids, e.Post)
		for _, u := range e.Actors {
			ids = append(ids, u.ID)
		}
	}
	people, err := c.people(ids)
	if err != nil {
		return nil, err
	}
	return people, c.addModerated(people, items)
}

func (c *call) renderNotification(e inboxItem, people map[string]person) *notification {
	n := &notification{
		ID: e.ID, Type: social.NotificationInfo(e.Kind).MastodonType, GroupKey: groupKey(e), CreatedAt: e.CreatedAt,
		Account: c.renderAccount(people[e.Actors[0].ID]), Status: c.renderStatus(e.Post, people), Filtered: e.Filtered,
		moderationDetails: c.renderModeration(e, people),
	}
	if n.Type == "" || n.Account == nil || e.Post != nil && n.Status == nil {
		return nil
	}
	return n
}
