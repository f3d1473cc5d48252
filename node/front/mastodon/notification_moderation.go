package mastodon

import (
	"cmp"
	"strings"
	"time"

	"grapevine/services/moderation"
	"grapevine/services/social"
)

// moderationDetails is what notifications of moderation add to Mastodon's Notification and NotificationGroup.
type moderationDetails struct {
	Report  *report         `json:"report,omitzero"`
	Warning *accountWarning `json:"moderation_warning,omitzero"`
}

// accountWarning is Mastodon's AccountWarning.
type accountWarning struct {
	ID            string    `json:"id"`
	Action        string    `json:"action"`
	Text          string    `json:"text"`
	StatusIDs     []string  `json:"status_ids"`
	TargetAccount *account  `json:"target_account"`
	Appeal        *struct{} `json:"appeal"`
	CreatedAt     time.Time `json:"created_at"`
}

// The iOS app cannot decode the actions delete_statuses and mark_statuses_as_sensitive, and then shows no
// notifications at all. So these are plain warnings, whose text says what was done.
var (
	warningActions = map[social.Act]string{social.ActSilence: "silence", social.ActSuspend: "suspend", social.ActDisable: "disable", social.ActSensitive: "sensitive"}
	warningTexts   = map[social.Act]string{social.ActRemove: "Your post was removed.", social.ActPurge: "Your post was removed.", social.ActMarkSensitive: "Your post was marked as sensitive."}
)

func warningText(n *social.Notice) string {
	return strings.TrimSpace(warningTexts[n.Action] + " " + n.Reason)
}

func (c *call) renderModeration(e inboxItem, people map[string]person) (d moderationDetails) {
	if e.Report != nil {
		d.Report = renderReport(*e.Report, c.renderAccount(people[e.Reported.ID]))
	}
	if n := e.Notice; n != nil {
		d.Warning = &accountWarning{
			ID: n.ID, Action: cmp.Or(warningActions[n.Action], "none"), Text: warningText(n), StatusIDs: strings.Fields(n.Post),
			TargetAccount: c.renderAccount(people[e.Actors[0].ID]), CreatedAt: n.At,
		}
	}
	return d
}

// addModerated adds to people the accounts that notifications of moderation show, which may be hidden from members.
func (c *call) addModerated(people map[string]person, items []inboxItem) error {
	var users []social.User
	for _, e := range items {
		if social.NotificationInfo(e.Kind).Moderation {
			users = append(users, e.Actors...)
		}
		if e.Reported != nil {
			users = append(users, *e.Reported)
		}
	}
	return c.addPeople(people, users)
}

func (c *call) addPeople(people map[string]person, users []social.User) error {
	if len(users) == 0 {
		return nil
	}
	counts, err := c.countsOf(users)
	for i, u := range users {
		people[u.ID] = person{u, counts[i]}
	}
	return err
}

// moderationBody returns the body of the push message for a report or a warning, and otherwise the given one.
func moderationBody(n *inboxItem, otherwise string) string {
	switch {
	case n.Report != nil:
		return "@" + n.Reported.Username + ": " + cmp.Or(n.Report.Comment, moderation.DescribeCategory(n.Report.Reason))
	case n.Notice != nil:
		return warningText(n.Notice)
	}
	return otherwise
}
