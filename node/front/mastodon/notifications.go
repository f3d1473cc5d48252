package mastodon

import (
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
		n, err := f.Notifications.Get(c.ctx, c.who, c.id())
		if err != nil {
			return nil, err
		}
		return c.notification(n)
	})
	f.handle("GET /api/v1/notifications/unread_count", member, "read:notifications", func(c *call) (any, error) { return c.unreadCount(false) })
	f.handle("POST /api/v1/notifications/{id}/dismiss", member, "write:notifications", func(c *call) (any, error) {
		return nil, f.Notifications.Dismiss(c.ctx, c.who, c.id())
	})
	f.handle("POST /api/v1/notifications/clear", member, "write:notifications", func(c *call) (any, error) {
		return nil, f.Notifications.Clear(c.ctx, c.who, "")
	})
	f.notificationGroupRoutes()
	f.notificationPolicyRoutes()
}

// notificationQuery reads the parameters that select and, if grouped is set, group notifications.
func (c *call) notificationQuery(grouped bool) (q social.NotificationQuery, _ error) {
	var in struct {
		Types    []string `param:"types"`
		Excluded []string `param:"exclude_types"`
		Grouped  []string `param:"grouped_types"`
		Account  string   `param:"account_id"`
	}
	err := c.bind(&in)
	q.Actor = in.Account
	q.Kinds = kindsOf(func(name string) bool {
		return (len(in.Types) == 0 || slices.Contains(in.Types, name)) && !slices.Contains(in.Excluded, name)
	})
	if grouped {
		q.Grouped = kindsOf(func(name string) bool { return len(in.Grouped) == 0 || slices.Contains(in.Grouped, name) })
	}
	return q, err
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
	n, err := c.f.Notifications.CountUnread(c.ctx, c.who, q)
	if in.Limit > 0 {
		n = min(n, in.Limit)
	}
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
	people, err := c.peopleOf(items)
	if err != nil {
		return nil, err
	}
	var all []*notification
	for _, e := range items {
		if n := c.renderNotification(e, people); n != nil {
			all = append(all, n)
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
	return c.people(ids)
}

func (c *call) renderNotification(e inboxItem, people map[string]person) *notification {
	n := &notification{
		ID: e.ID, Type: social.NotificationInfo(e.Kind).MastodonType, GroupKey: groupKey(e), CreatedAt: e.CreatedAt,
		Account: c.renderAccount(people[e.Actors[0].ID]), Status: c.renderStatus(e.Post, people),
	}
	if n.Type == "" || n.Account == nil || e.Post != nil && n.Status == nil {
		return nil
	}
	return n
}
