package social

import "time"

// PolicyAction says what happens to a notification that a rule of a NotificationPolicy matches.
type PolicyAction string

// The actions of a policy. If several rules match, drop prevails over filter, and filter over accept.
const (
	PolicyAccept PolicyAction = "accept"
	PolicyFilter PolicyAction = "filter" // it is set aside until the user accepts its sender
	PolicyDrop   PolicyAction = "drop"   // it is never shown
)

// NotificationPolicy protects a user from unwanted notifications. It is applied once, when a
// notification arrives. In an update, an empty value leaves that rule unchanged.
type NotificationPolicy struct {
	NotFollowing    PolicyAction `json:"for_not_following,omitempty" enum:"accept,filter,drop" doc:"For accounts that you do not follow."`
	NotFollowers    PolicyAction `json:"for_not_followers,omitempty" enum:"accept,filter,drop" doc:"For accounts that have not followed you for three days."`
	NewAccounts     PolicyAction `json:"for_new_accounts,omitempty" enum:"accept,filter,drop" doc:"For accounts that are less than 30 days old, unless you follow them."`
	PrivateMentions PolicyAction `json:"for_private_mentions,omitempty" enum:"accept,filter,drop" doc:"For direct posts, unless you follow the author or they are replies in a conversation that you wrote in."`
	LimitedAccounts PolicyAction `json:"for_limited_accounts,omitempty" enum:"accept,filter,drop" doc:"For accounts that moderators have silenced, unless you follow them."`
}

// DefaultNotificationPolicy returns the policy of an account that has set none.
func DefaultNotificationPolicy() NotificationPolicy {
	return NotificationPolicy{PolicyAccept, PolicyAccept, PolicyAccept, PolicyAccept, PolicyDrop}
}

// The ages below which a NotificationPolicy treats an account or a follow as new.
const (
	NewAccountAge = 30 * 24 * time.Hour
	NewFollowAge  = 3 * 24 * time.Hour
)

// NotificationRequest stands for the filtered mentions, replies and quotes of one account.
type NotificationRequest struct {
	ID        string    `json:"id"`
	From      User      `json:"from"`
	Count     int       `json:"count" doc:"The number of filtered mentions, replies and quotes."`
	LastPost  *Post     `json:"last_post" doc:"The newest of them."`
	CreatedAt time.Time `json:"created_at"`
	UpdatedAt time.Time `json:"updated_at"`
}

// PendingNotifications counts what awaits a user's decision.
type PendingNotifications struct {
	Requests      int `json:"pending_requests_count" doc:"The number of notification requests."`
	Notifications int `json:"pending_notifications_count" doc:"The number of notifications in them."`
}

// FilteredSelection says whether a NotificationQuery selects the notifications that a policy has filtered.
type FilteredSelection uint8

// The selections of filtered notifications.
const (
	WithoutFiltered FilteredSelection = iota
	WithFiltered
	OnlyFiltered
)

// Selects reports whether a notification, filtered or not, is selected.
func (s FilteredSelection) Selects(filtered bool) bool {
	return s == WithFiltered || filtered == (s == OnlyFiltered)
}
