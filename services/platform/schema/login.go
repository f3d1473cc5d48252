package schema

import (
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/store"
)

// LogIn is the key of a login, by the id that all its tokens share. The row is only for the list
// that the account's owner sees; tokens do not depend on it.
func LogIn(user, token string) store.Key { return pair(FamilyLogIn, user, token) }

// CodeAttempts is the prefix of the keys of a user's attempts at a second-factor code for one
// purpose; a number follows. Like used codes, they are rows of FamilyRevoked, which every
// release can write and removes with the account. Their value is a Document of the time.
func CodeAttempts(user, purpose string) store.Key { return Revoked(user, "attempt."+purpose+".") }

type logInRecord struct {
	_          struct{} `cbor:",toarray"`
	Version    uint8
	Device     string
	Generation string
}

// LogInRecord is the stored form of a login. Renewed and Expires are the times at which its latest
// token was issued and expires.
type LogInRecord struct {
	Device     string
	Generation string // of its tokens
	Renewed    time.Time
	Expires    time.Time
}

// EncodeLogIn returns the birth value of a login's row, which also needs FieldExpires.
func EncodeLogIn(device, generation string) []byte {
	return encode(logInRecord{Version: logInVersion, Device: device, Generation: generation})
}

// DecodeLogIn reads the row of a login.
func DecodeLogIn(row crdt.Row) (LogInRecord, error) {
	value, err := birthValue(row)
	if err != nil {
		return LogInRecord{}, err
	}
	var rec logInRecord
	if err := decode(value, &rec, &rec.Version, logInVersion); err != nil {
		return LogInRecord{}, fmt.Errorf("log-in: %w", err)
	}
	f, _ := row.Field(FieldExpires)
	expires, err := decodeTime(f.Value)
	if err != nil {
		return LogInRecord{}, fmt.Errorf("login expiry: %w", err)
	}
	return LogInRecord{Device: rec.Device, Generation: rec.Generation, Renewed: f.Time.Time(), Expires: expires}, nil
}

// IsAuthorized reports whether the owner of an account has created or enabled a row since the account's latest
// password reset. It compares no times, so a reset also disables what the other side of a split creates later.
func IsAuthorized(row, credential crdt.Row) bool {
	return TextOf(row, FieldAuthorized) == TextOf(credential, FieldReset)
}

// ResetAddress returns the email address of a credential if it may get reset codes, and otherwise "".
func ResetAddress(credential crdt.Row) string {
	if !IsAuthorized(credential, credential) {
		return ""
	}
	return TextOf(credential, FieldEmail)
}
