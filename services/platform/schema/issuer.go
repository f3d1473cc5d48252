package schema

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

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
	// LoggedOut, Kept and Demoted are what the account had in FieldLoggedOut, FieldKeptAccess and FieldDemoted.
	LoggedOut string `json:"logged_out,omitempty"`
	Kept      string `json:"kept,omitempty"`
	Demoted   string `json:"demoted,omitempty"`
	// Secret is the ID of the cluster secret whose operator token was used.
	Secret string `json:"secret,omitempty"`
	// Unrecorded is when the row was written, if it has no issuer. The previous release may have, after a mark.
	Unrecorded time.Time `json:"-"`
}

// Field returns the field that records the issuer.
func (i Issuer) Field() store.FieldValue {
	return store.FieldValue{ID: FieldIssuer, Value: Document(i)}
}

// IssuerOf returns the issuer of a row.
func IssuerOf(row crdt.Row) (i Issuer, _ error) {
	f, _ := row.Field(FieldIssuer)
	if len(f.Value) == 0 {
		born, _ := row.Last()
		return Issuer{Unrecorded: born.Time.Time()}, nil
	}
	if err := json.Unmarshal(f.Value, &i); err != nil {
		return i, fmt.Errorf("issuer: %w", err)
	}
	return i, nil
}

// Distrusted is the key of a login that another has revoked. Unlike Revoked, it is kept for good.
func Distrusted(user, login string) store.Key { return pair(FamilyDistrusted, user, login) }

// Mark returns a value for FieldLoggedOut, FieldKeptAccess or FieldDemoted that it has never had.
func Mark(field uint8, e social.AccessEvent, now time.Time) store.FieldValue {
	return Text(field, string(e)+" "+social.NewID(0, now))
}

// logOuts returns a text that each logout everywhere changes, and that is empty before the first.
func logOuts(credential crdt.Row) string {
	return TextOf(credential, FieldLoggedOut) + TextOf(credential, FieldKeptAccess)
}

// EventsSince returns the latest events that have replaced the issuer's marks in its account's credential.
func (i Issuer) EventsSince(credential crdt.Row) (events []social.AccessEvent) {
	for _, m := range []struct{ was, is string }{
		{i.LoggedOut, TextOf(credential, FieldLoggedOut)},
		{i.Kept, TextOf(credential, FieldKeptAccess)},
		{i.Demoted, TextOf(credential, FieldDemoted)},
	} {
		switch event, id, isMark := strings.Cut(m.is, " "); {
		case m.is == m.was, i.Unrecorded.After(social.TimeOf(id)):
		case isMark:
			events = append(events, social.AccessEvent(event))
		default: // the credential is from a backup that is older than the issuer's mark
			events = append(events, social.EventReset)
		}
	}
	return events
}
