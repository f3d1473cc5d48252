// Package social defines the terms of the domain: users, posts, follows, their ids, and
// the kinds of errors that services return. It is independent of storage and of the API.
package social

import "time"

// Page is one page of a list. Next is the cursor of the following page, empty at the end.
// In lists of posts, Prev is the cursor of newer posts, including future ones; it is
// empty if nothing was ever shown.
type Page[T any] struct {
	Items []T    `json:"items"`
	Next  string `json:"next,omitempty"`
	Prev  string `json:"prev,omitempty" doc:"In lists of posts: the cursor for newer items, including future ones."`
	// Partial is set by the API.
	Partial bool `json:"partial,omitempty" doc:"Some data could not be reached, so items or their counts may be missing. Read the page again later."`
}

// MaxPage and DefaultPage are the maximum and default number of items per page.
const (
	MaxPage     = 100
	DefaultPage = 40
)

// PageRequest describes which page of a list is wanted. Limit is 1 to MaxPage.
type PageRequest struct {
	Cursor string
	Limit  int
	// NewestFirst reverses a list of accounts, and gives it cursors like those of a list of posts.
	NewestFirst bool
	// AuthorFirst orders a thread as Mastodon does: the replies with which its author continues it come
	// first, and a muted post does not hide the replies below it.
	AuthorFirst bool
}

// Identity is the account that a request acts for. The zero Identity is an
// anonymous visitor.
type Identity struct {
	User string // user id
	// TokenID is the id of the login, which all its tokens share.
	TokenID string
	Expires time.Time
	// Generation is the generation of the account's tokens. A token of an earlier generation is not
	// valid.
	Generation string
	// Queue is set for a worker token, and names the only queue on which it may work.
	Queue string
	// App is set for the token of an OAuth app, which may do only what Scopes allow. An app's own
	// token has no User.
	App    string
	Scopes Scopes
	// AuthorizedBy is the id of the login that has authorized the app, unless the password has.
	AuthorizedBy string
	// Key is set for a login that an application has made for one of its users. The login ends with the key.
	Key *ApplicationKey
	// Reviewing is set for a moderator who requests an account's posts or a single post. These are
	// shown even if their author is silenced or suspended.
	Reviewing bool
	// Admitted holds the ids, separated by spaces, of silenced accounts that are shown as if the user followed
	// them. It is set while notifications are read that the user's policy let through.
	Admitted string
}

// Anonymous reports whether nobody is logged in.
func (i Identity) Anonymous() bool { return i.User == "" }

// IsLocal reports whether the viewer belongs to this community, and so may read its local-only posts.
func (i Identity) IsLocal() bool { return !i.Anonymous() && !IsRemote(i.User) }

// Session is a login.
type Session struct {
	Token     string    `json:"token" doc:"Send it as Authorization: Bearer TOKEN, to any node."`
	ExpiresAt time.Time `json:"expires_at"`
	User      User      `json:"user"`
}

// LogIn is a login as the account's owner sees it.
type LogIn struct {
	ID        string    `json:"id"`
	Device    string    `json:"device" doc:"The name given at login, or a description of the User-Agent, such as Firefox on Linux. Empty if unknown."`
	CreatedAt time.Time `json:"created_at"`
	RenewedAt time.Time `json:"renewed_at" doc:"When its latest token was issued."`
	ExpiresAt time.Time `json:"expires_at" doc:"In the year 9999 for an app, whose token lasts until it is revoked."`
	Current   bool      `json:"current" doc:"Whether this is the login that made the request."`

	App *AuthorizedApp `json:"app,omitempty" doc:"Set for the token of an OAuth app. The device is then the app's name."`

	AuthorizedBy string `json:"authorized_by,omitempty" doc:"The login that authorized the app. Revoking it ends the app."`
}

// MaxDevice is the maximum length of a device name, in characters.
const MaxDevice = 64
