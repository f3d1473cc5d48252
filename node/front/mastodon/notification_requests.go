package mastodon

import (
	"context"
	"strconv"
	"time"

	"grapevine/services/social"
)

// notificationRequest is Mastodon's NotificationRequest.
type notificationRequest struct {
	ID         string    `json:"id"`
	CreatedAt  time.Time `json:"created_at"`
	UpdatedAt  time.Time `json:"updated_at"`
	Count      string    `json:"notifications_count"`
	Account    *account  `json:"account"`
	LastStatus *status   `json:"last_status"`
}

func (f *Front) notificationRequestRoutes() {
	const path = " /api/v1/notifications/requests"
	f.handle("GET"+path, member, "read:notifications", func(c *call) (any, error) {
		id := func(r social.NotificationRequest) string { return r.ID }
		page, err := pageByID(c, notificationPage, id, func(pageReq social.PageRequest) (social.Page[social.NotificationRequest], error) {
			return f.Notifications.Requests(c.ctx, c.who, pageReq)
		})
		if err != nil {
			return nil, err
		}
		return c.notificationRequests(page...)
	})
	f.handle("GET"+path+"/{id}", member, "read:notifications", func(c *call) (any, error) {
		r, err := f.Notifications.Request(c.ctx, c.who, c.id())
		if err != nil {
			return nil, err
		}
		all, err := c.notificationRequests(r)
		if err != nil {
			return nil, err
		}
		return all[0], nil
	})
	f.handle("GET"+path+"/merged", member, "read:notifications", func(*call) (any, error) {
		return map[string]bool{"merged": true}, nil // accepting takes effect at once
	})
	for verb, answer := range map[string]func(context.Context, social.Identity, ...string) error{
		"accept": f.Notifications.AcceptRequests, "dismiss": f.Notifications.DismissRequests,
	} {
		f.handle("POST"+path+"/{id}/"+verb, member, "write:notifications", func(c *call) (any, error) { return nil, answer(c.ctx, c.who, c.id()) })
		f.handle("POST"+path+"/"+verb, member, "write:notifications", func(c *call) (any, error) {
			ids, err := c.ids()
			if err == nil {
				err = answer(c.ctx, c.who, ids...)
			}
			if social.KindOf(err) == social.NotFound { // none is left to answer
				return nil, nil
			}
			return nil, err
		})
	}
}

// notificationRequests renders requests in their order.
func (c *call) notificationRequests(requests ...social.NotificationRequest) ([]notificationRequest, error) {
	var ids []string
	for _, r := range requests {
		ids = appendPeople(ids, r.LastPost) // its author is the sender
	}
	people, err := c.people(ids)
	if err != nil {
		return nil, err
	}
	all := make([]notificationRequest, len(requests))
	for i, r := range requests {
		all[i] = notificationRequest{
			ID: r.ID, CreatedAt: r.CreatedAt, UpdatedAt: r.UpdatedAt, Count: strconv.Itoa(r.Count),
			Account: c.renderAccount(person{r.From, people[r.From.ID].counts}), LastStatus: c.renderStatus(r.LastPost, people),
		}
	}
	return all, nil
}
