package schema

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// The kinds of row about application keys. Each is a Document. Revocations are separate rows, so
// that no concurrent write can undo them.
const (
	KeyKnown    = "known"   // by the key's id: a social.ApplicationKey
	KeyRevoked  = "revoked" // by the key's id: the time of the revocation
	KeysRevoked = "name"    // by a hash of the application's name: the time up to which its keys are revoked
)

// ApplicationKey is the key of such a row.
func ApplicationKey(kind, id string) store.Key {
	return pair(FamilyApplicationKey, social.Operators, kind+separator+id)
}

// ShortHash returns the id of an application key's content, or of an application's name.
func ShortHash(s string) string {
	sum := sha256.Sum256([]byte(s))
	return hex.EncodeToString(sum[:10])
}

// KeyRevocations returns the rows that may revoke a key: its own, and that of its application.
func KeyRevocations(k social.ApplicationKey) []store.Key {
	return []store.Key{ApplicationKey(KeyRevoked, k.ID), ApplicationKey(KeysRevoked, ShortHash(k.Application))}
}

// RevocationCopy is the key of the copy that is written and removed with one of those rows.
func RevocationCopy(revocation store.Key) store.Key {
	revocation.Family = FamilyRevocationCopy
	return revocation
}

// IsKeyRevoked reports whether the rows named by KeyRevocations, or their copies, revoke the key.
func IsKeyRevoked(k social.ApplicationKey, rows []crdt.Row) bool {
	return rows[0].Exists() || slices.ContainsFunc(rows[1].Births, func(b crdt.Birth) bool {
		var upTo time.Time
		return k.CreatedAt == nil || upTo.UnmarshalJSON(b.Value) != nil || !k.CreatedAt.After(upTo)
	})
}

// KeyReplacement is the value of a key's own revocation if that keeps what its logins have created.
const KeyReplacement = "replaced"

// IsKeyDistrusted is IsKeyRevoked without such revocations.
func IsKeyDistrusted(k social.ApplicationKey, rows []crdt.Row) bool {
	return slices.ContainsFunc(rows[0].Births, func(b crdt.Birth) bool { return string(b.Value) != KeyReplacement }) ||
		IsKeyRevoked(k, []crdt.Row{{}, rows[1]})
}

// ApplicationIdentityID is IdentityID for one of an application's own users. No provider has an empty issuer.
func ApplicationIdentityID(application, externalID string) string {
	return IdentityID("", application, externalID)
}

// LogInKey returns the application key that made the login of a row, or nil.
func LogInKey(login crdt.Row) (k *social.ApplicationKey, _ error) {
	f, _ := login.Field(FieldLogInKey)
	if len(f.Value) == 0 {
		return nil, nil
	}
	err := json.Unmarshal(f.Value, &k)
	return k, err
}
