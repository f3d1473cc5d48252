package social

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
	Following int `json:"following_count" doc:"How many accounts it follows."`
	Followers int `json:"followers_count" doc:"How many accounts follow it, up to 1,000,000. With thousands of followers, the count can be a few seconds old."`
	Friends   int `json:"friends_count" doc:"How many friends it has, counted among its first 10000 friendships and requests."`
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

	FollowRequested bool `json:"follow_requested,omitempty" doc:"The account has requested to follow the other."`
	FollowAsked     bool `json:"follow_asked,omitempty" doc:"The other has requested to follow the account."`
}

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
	MaxSuggestionNames = 3
	MaxPathSteps       = 6 // follows on a path
)
