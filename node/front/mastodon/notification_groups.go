package mastodon

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"grapevine/services/social"
	"grapevine/services/transfer/takeover/oldids"
)

// groupedNotifications is Mastodon's GroupedNotificationsResults.
type groupedNotifications struct {
	Accounts []*account          `json:"accounts"`
	Partial  []partialAccount    `json:"partial_accounts"`
	Statuses []*status           `json:"statuses"`
	Groups   []notificationGroup `json:"notification_groups"`
}

// partialAccount is Mastodon's PartialAccountWithAvatar.
type partialAccount struct {
	ID           string `json:"id"`
	Acct         string `json:"acct"`
	URL          string `json:"url"`
	Avatar       string `json:"avatar"`
	AvatarStatic string `json:"avatar_static"`
	Locked       bool   `json:"locked"`
	Bot          bool   `json:"bot"`
}

// shortenAccounts moves the accounts that are not the first of any group to Partial.
func (all *groupedNotifications) shortenAccounts() {
	all.Accounts = slices.DeleteFunc(all.Accounts, func(a *account) bool {
		partial := !slices.ContainsFunc(all.Groups, func(g notificationGroup) bool { return g.AccountIDs[0] == a.ID })
		if partial {
			all.Partial = append(all.Partial, partialAccount{a.ID, a.Acct, a.URL, a.Avatar, a.AvatarStatic, a.Locked, a.Bot})
		}
		return partial
	})
}

// notificationGroup is Mastodon's NotificationGroup. A group is never split across pages: it has
// the position of its newest notification, which is both of its page bounds.
type notificationGroup struct {
	Key        string    `json:"group_key"`
	Count      int       `json:"notifications_count"`
	Type       string    `json:"type"`
	MostRecent uint64    `json:"most_recent_notification_id"`
	PageMinID  string    `json:"page_min_id"`
	PageMaxID  string    `json:"page_max_id"`
	Latest     time.Time `json:"latest_page_notification_at"`
	AccountIDs []string  `json:"sample_account_ids"`
	StatusID   string    `json:"status_id,omitzero"`
	Fallback   *fallback `json:"fallback,omitzero"`
	moderationDetails
}

// ungrouped is the prefix of the group key of an ungrouped notification. The notification's id
// follows.
const ungrouped = "ungrouped-"

// groupKey returns a key that needs no escaping in a path.
func groupKey(e inboxItem) string {
	if e.GroupKey == "" {
		return ungrouped + oldids.Numbered(e.ID)
	}
	return strings.Replace(e.GroupKey, ":", "-", 1)
}

// group returns the service's key for the group in the path or, if that is a single notification,
// its id.
func (c *call) group() (key, id string) {
	if id, alone := strings.CutPrefix(c.id(), ungrouped); alone {
		return "", id
	}
	return strings.Replace(c.id(), "-", ":", 1), ""
}

func (f *Front) notificationGroupRoutes() {
	f.handle("GET /api/v2/notifications", member, "read:notifications", func(c *call) (any, error) {
		q, err := c.notificationQuery(true)
		if err != nil {
			return nil, err
		}
		page, err := c.findNotifications(q)
		if err != nil {
			return nil, err
		}
		for i, e := range page {
			if !slices.Contains(q.Grouped, e.Kind) {
				page[i].GroupKey = ""
			}
		}
		expand, err := c.text("expand_accounts")
		if err != nil {
			return nil, err
		}
		all, err := c.notificationGroups(page)
		switch expand {
		case "", "full":
		case "partial_avatars":
			all.shortenAccounts()
		default:
			return nil, social.InvalidField("expand_accounts", "must be full or partial_avatars")
		}
		return all, err
	})
	f.handle("GET /api/v2/notifications/unread_count", member, "read:notifications", func(c *call) (any, error) { return c.unreadCount(true) })
	f.handle("GET /api/v2/notifications/{id}", member, "read:notifications", func(c *call) (any, error) {
		found, err := c.findGroup(social.NotificationKinds())
		if err != nil {
			return nil, err
		}
		if len(found) == 0 {
			return nil, social.Errorf(social.NotFound, "you have no group of notifications %.60q", c.id())
		}
		return c.notificationGroups(found)
	})
	f.handle("GET /api/v2/notifications/{id}/accounts", member, "read:notifications", func(c *call) (any, error) {
		found, err := c.findGroup(nil)
		if err != nil {
			return nil, err
		}
		actors := make([]social.User, len(found))
		for i, e := range found {
			actors[i] = e.Actors[0]
		}
		return c.accounts(actors)
	})
	f.handle("POST /api/v2/notifications/{id}/dismiss", member, "write:notifications", func(c *call) (any, error) {
		key, id := c.group()
		if key == "" {
			return nil, c.dismissNotification(id)
		}
		return nil, f.Notifications.Clear(c.ctx, c.who, key)
	})
}

// findGroup returns the notifications of the group in the path, combined if their kind is in
// grouped.
func (c *call) findGroup(grouped []social.NotificationKind) ([]inboxItem, error) {
	key, id := c.group()
	if key != "" {
		return c.findNotifications(social.NotificationQuery{Group: key, Grouped: grouped})
	}
	e, err := c.findNotification(id)
	if err != nil {
		return nil, err
	}
	e.GroupKey = ""
	return []inboxItem{*e}, nil
}

func (c *call) notificationGroups(items []inboxItem) (all groupedNotifications, _ error) {
	var supported supportedTypes
	people, err := c.peopleOf(items)
	if err = cmp.Or(err, c.bind(&supported)); err != nil {
		return all, err
	}
	for _, e := range items {
		n := c.renderNotification(e, people)
		if n == nil {
			continue
		}
		g := notificationGroup{
			Key: n.GroupKey, Count: e.Count, Type: n.Type, MostRecent: notificationNumber(e.ID), PageMinID: e.ID, PageMaxID: e.ID, Latest: e.CreatedAt,
			Fallback:          supported.fallback(e),
			moderationDetails: n.moderationDetails,
		}
		for _, u := range e.Actors {
			a := c.renderAccount(people[u.ID])
			if a == nil {
				continue
			}
			if g.AccountIDs = append(g.AccountIDs, a.ID); !slices.ContainsFunc(all.Accounts, func(o *account) bool { return o.ID == a.ID }) {
				all.Accounts = append(all.Accounts, a)
			}
		}
		if n.Status != nil {
			if g.StatusID = n.Status.ID; !slices.ContainsFunc(all.Statuses, func(s *status) bool { return s.ID == g.StatusID }) {
				all.Statuses = append(all.Statuses, n.Status)
			}
		}
		all.Groups = append(all.Groups, g)
	}
	return all, nil
}

// Apps decode most_recent_notification_id and the notification_id of a push message as integers, and send
// them back in place of an id. So a notification also has a number: the time of its id, and the first
// numberBits bits after the slot. It sorts like the id within an inbox, and is exact in JavaScript.
const numberBits = 11

func notificationNumber(id string) uint64 {
	if number := social.NumberOf(id); number != 0 {
		return uint64(number)
	}
	u, _ := ulid.Parse(id) // it comes from the service
	return u.Time()<<numberBits | binary.BigEndian.Uint64(u[8:])>>(64-numberBits)
}

// notificationID turns the number of a notification into the first or the last id that has this number.
// It returns anything else unchanged.
func (c *call) notificationID(s string, last bool) string {
	number, err := strconv.ParseUint(s, 10, 48+numberBits) // a greater one becomes the greatest
	if errors.Is(err, strconv.ErrSyntax) || len(s) >= len(firstID) {
		return s
	}
	var u ulid.ULID
	_ = u.SetTime(number >> numberBits) // the time has at most 48 bits
	slot, _ := social.SlotOf(c.who.User)
	rest := number << (64 - numberBits)
	if last {
		rest |= 1<<(64-numberBits) - 1
	}
	binary.BigEndian.PutUint16(u[6:], slot)
	binary.BigEndian.PutUint64(u[8:], rest)
	return u.String()
}
