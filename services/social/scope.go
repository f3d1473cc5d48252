package social

import (
	"slices"
	"strings"
)

// Scope is a permission that an app's token may have. The names are Mastodon's. A scope includes
// those that extend its name: read includes read:statuses.
type Scope string

// Scopes is a set of scopes, separated by single spaces.
type Scopes string

// AllScopes returns the scopes that exist.
func AllScopes() []Scope {
	all := []Scope{"profile", "follow", "push"}
	const admin = "accounts reports domain_allows domain_blocks ip_blocks email_domain_blocks canonical_email_blocks"
	for _, group := range [][2]string{
		{"read", "accounts blocks bookmarks collections favourites filters follows lists mutes notifications search statuses"},
		{"write", "accounts blocks bookmarks collections conversations favourites filters follows lists media mutes notifications reports statuses"},
		{"admin:read", admin},
		{"admin:write", admin},
	} {
		all = append(all, Scope(group[0]))
		for name := range strings.FieldsSeq(group[1]) {
			all = append(all, Scope(group[0]+":"+name))
		}
	}
	return all
}

// ParseScopes reads scopes that are separated by spaces, plus signs or commas. The error is
// Invalid, for the given field.
func ParseScopes(field, list string) (Scopes, error) {
	known := AllScopes()
	var names []string
	for name := range strings.FieldsSeq(strings.NewReplacer("+", " ", ",", " ").Replace(list)) {
		if !slices.Contains(known, Scope(name)) {
			return "", InvalidField(field, "there is no scope %.40q; /.well-known/oauth-authorization-server lists them", name)
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return Scopes(strings.Join(names, " ")), nil
}

// List returns the names of the scopes.
func (s Scopes) List() []string { return strings.Fields(string(s)) }

// Include reports whether a scope is one of s, or is included in one.
func (s Scopes) Include(need Scope) bool {
	for have := range strings.FieldsSeq(string(s)) {
		if Scope(have).includes(need) {
			return true
		}
	}
	return false
}

func (s Scope) includes(need Scope) bool {
	if rest, ok := strings.CutPrefix(string(need), string(s)); ok && (rest == "" || rest[0] == ':') {
		return true
	}
	switch need {
	case "profile":
		return s.includes("read:accounts")
	case "read:follows", "write:follows", "read:blocks", "write:blocks", "read:mutes", "write:mutes":
		return s == "follow"
	}
	return false
}

// Meaning says what a scope allows, to the user who grants it.
func (s Scope) Meaning() string {
	if whole, ok := map[Scope]string{
		"read":           "Read everything in your account, including direct messages",
		"write":          "Post, follow and change your profile in your name",
		"follow":         "See and change whom you follow, mute and block",
		"push":           "Send you push notifications",
		"profile":        "See your profile",
		"admin:read":     "Read what you can read as a moderator or admin",
		"admin:write":    "Act with your rights as a moderator or admin",
		"read:search":    "Search in your name",
		"read:accounts":  "See your profile and those of others",
		"read:statuses":  "Read posts and timelines, including direct messages",
		"write:accounts": "Change your profile",
		"write:statuses": "Write, edit and delete your posts",
		"write:media":    "Upload images, video and audio",
		"write:reports":  "Report posts and accounts",
	}[s]; ok {
		return whole
	}
	return strings.NewReplacer("admin:read:", "As a moderator, read ", "admin:write:", "As a moderator, manage ", "read:", "See your ", "write:", "Change your ", "_", " ").Replace(string(s))
}

// Allows reports whether the token has a scope. Only tokens of apps are limited by scopes.
func (i Identity) Allows(need Scope) bool { return i.App == "" || i.Scopes.Include(need) }

// Need fails with Forbidden unless the token has a scope.
func (i Identity) Need(need Scope) error {
	if i.Allows(need) {
		return nil
	}
	return Errorf(Forbidden,
		"this action is outside the authorized scopes; authorize the app again with the scope %s", need).
		WithCode(CodeScopeMissing)
}

// ClientTokenPrefix is the prefix of an app's own token, which has no account.
const ClientTokenPrefix = "gvc1."

// IsClientToken reports whether a token claims to be that of an app without an account.
func IsClientToken(token string) bool { return strings.HasPrefix(token, ClientTokenPrefix) }

// AuthorizedApp is an app that an account has given access.
type AuthorizedApp struct {
	ID      string   `json:"id" doc:"Its client_id."`
	Name    string   `json:"name" doc:"Chosen by whoever registered the app, and not verified."`
	Website string   `json:"website,omitempty"`
	Scopes  []string `json:"scopes" nullable:"false" doc:"What its token may do."`
	// Permissions is not stored.
	Permissions []string `json:"permissions,omitempty" nullable:"false" doc:"The scopes, worded for people."`
}
