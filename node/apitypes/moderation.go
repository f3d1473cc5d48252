package apitypes

import (
	"grapevine/services/social"
	"grapevine/store"
)

// Gathered is a page of items from all partitions.
type Gathered[T any] struct {
	social.Page[T]
	Shards store.Coverage `json:"shards" doc:"How many partitions answered."`
}

// NewRole is the body of PUT /v1/users/{user}/role.
type NewRole struct {
	Role social.Role `json:"role" enum:"admin,moderator,member"`
}

// Appeal is the body of POST /v1/appeals.
type Appeal struct {
	Text     string `json:"text" minLength:"1" maxLength:"2000"`
	Action   string `json:"action,omitempty" maxLength:"26" doc:"The ID of the notice that you are appealing."`
	Username string `json:"username,omitempty" maxLength:"254" doc:"Only for a suspended account: its username or email address."`
	Password string `json:"password,omitempty" maxLength:"256"`
}
