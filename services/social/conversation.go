package social

// Conversation is the exchange of direct posts among a set of accounts. P is the type of a post.
type Conversation[P any] struct {
	ID       string `json:"id"`
	People   []User `json:"people" nullable:"false" doc:"The other participants, or only you in a conversation with yourself."`
	LastPost P      `json:"last_post" doc:"The newest post that you may see."`
	Unread   bool   `json:"unread" doc:"Whether the last post is by someone else and newer than your read marker."`
}

// MaxDirect is how many of an account's direct posts are read at most to list its conversations.
const MaxDirect = 10_000
