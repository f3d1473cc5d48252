package social

import "time"

// List is a user's list of accounts, with a timeline of their posts. Only that user can see it.
type List struct {
	ID            string        `json:"id"`
	Title         string        `json:"title"`
	CreatedAt     time.Time     `json:"created_at"`
	RepliesPolicy RepliesPolicy `json:"replies_policy,omitempty" enum:"all,followed,list,none" doc:"Which replies the timeline has, besides those to you and those that continue an author's own thread: all, those to accounts that you follow, those to members of the list, or none."`
	Exclusive     bool          `json:"exclusive,omitempty" doc:"The members' posts are left out of your home timeline, unless they have a hashtag that you follow."`
}

// RepliesPolicy says which replies a list shows, besides those to its owner and those that continue
// an author's own thread.
type RepliesPolicy string

// The replies policies.
const (
	RepliesAll      RepliesPolicy = "all"
	RepliesFollowed RepliesPolicy = "followed" // to accounts that the owner follows
	RepliesList     RepliesPolicy = "list"     // to members of the list
	RepliesNone     RepliesPolicy = "none"
)

// Validate returns an Invalid error unless p is one of the policies.
func (p RepliesPolicy) Validate() error {
	if p != RepliesAll && p != RepliesFollowed && p != RepliesList && p != RepliesNone {
		return InvalidField("replies_policy", "must be all, followed, list or none")
	}
	return nil
}

// NewList is the input for making a list, and the body of POST /v1/lists. Key, when not empty, is the
// Idempotency-Key.
type NewList struct {
	Title         string        `json:"title" minLength:"1" maxLength:"256"`
	Key           string        `json:"-"`
	RepliesPolicy RepliesPolicy `json:"replies_policy,omitempty" enum:"all,followed,list,none" doc:"Which replies the timeline has. Defaults to all."`
	Exclusive     bool          `json:"exclusive,omitempty" doc:"Leaves the members' posts out of your home timeline."`
}

// ListPatch changes the fields of a list that are not nil.
type ListPatch struct {
	Title         *string        `json:"title,omitempty" minLength:"1" maxLength:"256"`
	RepliesPolicy *RepliesPolicy `json:"replies_policy,omitempty" enum:"all,followed,list,none"`
	Exclusive     *bool          `json:"exclusive,omitempty"`
}

// Limits of lists.
const (
	MaxListTitle   = 256  // characters
	MaxLists       = 100  // of an account
	MaxListMembers = 1000 // of a list
)
