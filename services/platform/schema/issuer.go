package schema

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Issuer says where some access came from. It is the Document in FieldIssuer: see services/platform/issuers.
type Issuer struct {
	// Account is empty for the operator, and in a row from a release that did not record issuers.
	Account string `json:"account,omitempty"`
	// IsStaff means that it took a role to issue the access.
	IsStaff bool `json:"staff,omitempty"`
	// LogIns has the login or app, and then the login that authorized that app.
	LogIns []string `json:"logins,omitempty"`
	// Key has made the login.
	Key *social.ApplicationKey `json:"key,omitempty"`
	// LoggedOut and Demoted are what the account had in FieldLoggedOut and FieldDemoted.
	LoggedOut string `json:"logged_out,omitempty"`
	Demoted   string `json:"demoted,omitempty"`
	// Secret is the ID of the cluster secret whose operator token was used.
	Secret string `json:"secret,omitempty"`
}

// Field returns the field that records the issuer.
func (i Issuer) Field() store.FieldValue {
	return store.FieldValue{ID: FieldIssuer, Value: Document(i)}
}

// IssuerOf returns the issuer of a row, which is zero if it has none.
func IssuerOf(row crdt.Row) (i Issuer, _ error) {
	if f, _ := row.Field(FieldIssuer); len(f.Value) > 0 {
		if err := json.Unmarshal(f.Value, &i); err != nil {
			return i, fmt.Errorf("issuer: %w", err)
		}
	}
	return i, nil
}

// Distrusted is the key of a login that another has revoked. Unlike Revoked, it is kept for good.
func Distrusted(user, login string) store.Key { return pair(FamilyDistrusted, user, login) }

// Mark returns a value for FieldLoggedOut or FieldDemoted that it has never had.
func Mark(field uint8, e social.AccessEvent) store.FieldValue {
	return Text(field, string(e)+" "+rand.Text())
}

// EventSince returns the latest event that has replaced a mark in a field of a credential, or "" if none has.
func EventSince(credential crdt.Row, field uint8, mark string) social.AccessEvent {
	now := TextOf(credential, field)
	if now == mark {
		return ""
	}
	if event, _, isMark := strings.Cut(now, " "); isMark {
		return social.AccessEvent(event)
	}
	return social.EventReset // the credential is from a backup that is older than the mark
}
