package apitypes

import "grapevine/services/social"

// NewFriend is the body of POST /v1/users/{user}/friends.
type NewFriend struct {
	Friend string `json:"friend" minLength:"1" maxLength:"321" doc:"A user ID or @name."`
}

// Befriended is the reply of POST /v1/users/{user}/friends.
type Befriended struct {
	State social.Friendship `json:"state" enum:"requested,friends" doc:"requested: waiting for the other user to accept. friends: the other user had already asked, or was a friend already."`
}

// Path is the reply of GET /v1/users/{user}/path/{other}.
type Path struct {
	Path []social.User `json:"path" nullable:"false" doc:"From the first account to the second, both included. Each follows the next."`
}

// MutedWords is the body and the reply of /v1/users/{user}/muted-words.
type MutedWords struct {
	Words []string `json:"words" maxItems:"100" nullable:"false" doc:"Words, phrases, #hashtags or URLs, each up to 100 characters. Case and accents are ignored."`
}
