package schema

import (
	"grapevine/services/social"
	"grapevine/store"
)

// App is the key of an OAuth app that is in use. Its value is a Document.
func App(id string) store.Key { return appIn("used", id) }

// NewApp is the key of an app that has only been registered. In the family's index these come
// first, oldest first.
func NewApp(id string) store.Key { return appIn("new", id) }

func appIn(state, id string) store.Key {
	return store.Key{Slot: slot(id), Family: FamilyApp, Sort: state + separator + id}
}

// AppRevoked is the key that marks an app's own token as revoked.
func AppRevoked(app, token string) store.Key { return pair(FamilyAppRevoked, app, token) }

// Grant is the key of the access that a user gave to an app, by the id of its token. The token is
// valid only while the row exists. Its value is the Document of a GrantRecord.
func Grant(user, token string) store.Key { return pair(FamilyGrant, user, token) }

// GrantRecord is the stored form of a grant.
type GrantRecord struct {
	App        social.AuthorizedApp `json:"app"`
	Generation string               `json:"generation,omitempty"` // of its token
	// AuthorizedBy is that of its token.
	AuthorizedBy string `json:"authorized_by,omitempty"`
}
