package schema

import (
	"slices"
	"strconv"
	"time"

	"grapevine/services/social"
	"grapevine/store"
)

// A server may delete an account, and later have another at the same URI. That one gets the next id of the
// URI, so nothing that refers to the old account applies to it, whenever and wherever it arrives.

// MaxGenerations is the maximum number of accounts that one URI can have, one after another.
const MaxGenerations = 16

// GenerationID returns the id of the account at a URI that has had n before it.
func GenerationID(uri string, n int) string {
	if n == 0 {
		return social.RemoteID(uri)
	}
	return social.RemoteID(uri + " " + strconv.Itoa(n)) // no URI has a space
}

// IsAccountAt reports whether an id is that of any generation of the accounts at a URI.
func IsAccountAt(id, uri string) bool {
	for n := range MaxGenerations {
		if GenerationID(uri, n) == id {
			return true
		}
	}
	return false
}

// Former is the Document of a FormerActor row: what the next account at the URI depends on.
type Former struct {
	// Keys are those that signed the deletion, in PEM, by their URIs. They are not accepted again.
	Keys map[string]string `json:"keys,omitempty"`
	// What moderators had decided applies to the next account too.
	Suspension string `json:"suspension,omitempty"` // as in FieldSuspended
	Silenced   bool   `json:"silenced,omitempty"`
	Sensitive  bool   `json:"sensitive,omitempty"`
}

// HasAny reports whether one of some keys is retired.
func (f Former) HasAny(keys map[string]string) bool {
	var retired []string
	for _, key := range f.Keys {
		retired = append(retired, key)
	}
	for _, key := range keys {
		if slices.Contains(retired, key) {
			return true
		}
	}
	return false
}

// FormerActor is the key that records that a remote account was deleted by its own server. It is written with the
// deletion, and outlives the account.
func FormerActor(user string) store.Key {
	return single(FamilyFormerActor, social.DerivedID(uint16(slot(user)), time.UnixMilli(0), "former", user))
}
