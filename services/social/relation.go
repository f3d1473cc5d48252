package social

import "time"

// Friendship is the state between two accounts after one asked the other to be friends.
type Friendship string

// The possible results of asking to be friends.
const (
	Requested Friendship = "requested" // the other has not agreed
	Friends   Friendship = "friends"   // both have agreed
)

// RequestDirection selects friend requests by who made them.
type RequestDirection string

// The directions of friend requests.
const (
	Incoming RequestDirection = "in"  // from others, waiting for the account's answer
	Outgoing RequestDirection = "out" // from the account, waiting for others' answers
)

// RelationCounts are the numbers of an account's relations.
type RelationCounts struct {
	Following int `json:"following_count" doc:"How many accounts it follows. For an account of another server, this and followers_count are what that server reports."`
	Followers int `json:"followers_count" doc:"How many accounts follow it."`
	Friends   int `json:"friends_count" doc:"How many friends it has."`
}

// Relation describes how an account relates to another.
type Relation struct {
	Following  bool `json:"following"`
	FollowedBy bool `json:"followed_by"`
	Friends    bool `json:"friends" doc:"Both have accepted a friendship. The list of friends also includes mutual follows."`
	Requested  bool `json:"requested" doc:"The account has sent the other a friend request."`
	Asked      bool `json:"asked" doc:"The other has sent the account a friend request."`
	Blocking   bool `json:"blocking"`
	Muting     bool `json:"muting"`

	DomainBlocking  bool `json:"domain_blocking,omitempty" doc:"The account blocks the other's domain."`
	FollowRequested bool `json:"follow_requested,omitempty" doc:"The account has requested to follow the other."`
	FollowAsked     bool `json:"follow_asked,omitempty" doc:"The other has requested to follow the account."`

	Notify      bool      `json:"notify,omitempty" doc:"The account is notified of the other's new posts."`
	HideReposts bool      `json:"hide_reposts,omitempty" doc:"The other's reposts are left out of the account's home timeline and lists."`
	Languages   *[]string `json:"languages,omitempty" doc:"The other's posts in other languages are left out of the account's home timeline and lists."`
	Featured    bool      `json:"featured,omitempty" doc:"The account features the other on its profile."`

	Mute MuteOptions `json:"mute,omitzero" doc:"The options of the mute, if it has any."`
	Note string      `json:"note,omitempty" doc:"The account's private note about the other."`
}

// FollowPatch changes the options of a follow. Nil leaves an option unchanged.
type FollowPatch struct {
	Notify      *bool     `json:"notify,omitempty" doc:"Be notified of the account's new posts, except reposts, direct posts and replies to others."`
	HideReposts *bool     `json:"hide_reposts,omitempty" doc:"Leave the account's reposts out of your home timeline and lists."`
	Languages   *[]string `json:"languages,omitempty" maxItems:"300" doc:"Receive only the posts in these languages, and those without a language. pt includes pt-BR. An empty list means all."`
}

// MuteOptions limit a mute. The zero value hides everything until the mute is removed.
type MuteOptions struct {
	ExpiresAt         *time.Time `json:"expires_at,omitempty" doc:"When the mute ends."`
	KeepNotifications bool       `json:"keep_notifications,omitempty" doc:"Still receive notifications and mentions from the account."`
}

// Expired reports whether the mute has ended.
func (m MuteOptions) Expired(now time.Time) bool {
	return m.ExpiresAt != nil && !now.Before(*m.ExpiresAt)
}

// AccountNote is a private note about another account.
type AccountNote struct {
	Text string `json:"text" maxLength:"2000" doc:"An empty text removes the note."`
}

// Limits of an account's settings for another.
const (
	MaxFollowLanguages = 300  // languages that a follow is limited to
	MaxAccountNote     = 2000 // characters
)

// Related is another account with the relation to it.
type Related struct {
	User User `json:"user"`
	Relation
}

// Suggestion is an account that another might want to follow, and why.
type Suggestion struct {
	User   User            `json:"user"`
	Reason SuggestionCause `json:"reason"`
}

// SuggestionCause is why an account is suggested: accounts that the user follows follow
// it.
type SuggestionCause struct {
	Common []string `json:"common" doc:"Usernames of up to three accounts that you follow and that follow the suggested one."`
	Count  int      `json:"count" doc:"How many of the accounts you follow, among those examined, follow the suggested one."`
}

// Limits of graph query results.
const (
	MaxSuggestionNames = 3 // accounts that a suggestion names as its reason
	MaxPathSteps       = 6 // follows on a path
)
