package social

import "time"

// List is a user's list of accounts, with a timeline of their posts. Only that user can see it.
type List struct {
	ID        string    `json:"id"`
	Title     string    `json:"title"`
	CreatedAt time.Time `json:"created_at"`
}

// NewList is the input for making a list, and the body of POST /v1/lists and PATCH /v1/lists/{id}.
// Key, when not empty, is the Idempotency-Key of the POST.
type NewList struct {
	Title string `json:"title" minLength:"1" maxLength:"100"`
	Key   string `json:"-"`
}

// Limits of lists. Concurrent requests can exceed the limits on counts.
const (
	MaxListTitle   = 100 // characters
	MaxLists       = 100 // of an account
	MaxListMembers = 200
)
