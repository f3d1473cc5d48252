package issuers

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// Ended returns the event that has ended the access in a row of an account with a credential, or "" if it works.
func (s Service) Ended(
	ctx context.Context, kind social.AccessKind, credential crdt.Row, e store.Entry,
) (social.AccessEvent, error) {
	ended, err := s.EndedEach(ctx, kind, credential, []store.Entry{e})
	if err != nil {
		return "", err
	}
	return ended[0], nil
}

// EndedEach is Ended for several rows.
func (s Service) EndedEach(
	ctx context.Context, kind social.AccessKind, credential crdt.Row, entries []store.Entry,
) ([]social.AccessEvent, error) {
	all := make([]history, len(entries))
	for i, e := range entries {
		by, err := schema.IssuerOf(e.Row)
		if err != nil {
			return nil, err
		}
		if all[i].by = by; schema.First(e.Key) == social.Operators {
			all[i].events, err = s.ofOperator(by.Secret, schema.Last(e.Key), social.TimeOf(schema.Last(e.Key)))
		} else {
			all[i].events = ofAccount(by, credential, !isAuthorized(e, credential))
		}
		if err != nil {
			return nil, err
		}
	}
	return s.firstEndings(ctx, kind, all)
}

func isAuthorized(e store.Entry, credential crdt.Row) bool {
	if e.Key.Family == schema.FamilyAutoDelete {
		return schema.IsAutoDeleteEnabled(e.Row, credential)
	}
	return schema.IsAuthorized(e.Row, credential)
}

// Issued is access that an account or the operator has issued for others.
type Issued struct {
	ID string
	By schema.Issuer
}

// EndedForOthers is EndedEach for such access.
func (s Service) EndedForOthers(
	ctx context.Context, kind social.AccessKind, issued ...Issued,
) ([]social.AccessEvent, error) {
	var keys []store.Key
	for _, x := range issued {
		if x.By.Account != "" {
			keys = append(keys, schema.User(x.By.Account), schema.Credential(x.By.Account))
		}
	}
	rows, err := s.read(ctx, keys)
	if err != nil {
		return nil, err
	}
	all := make([]history, len(issued))
	for i, x := range issued {
		if all[i].by = x.By; x.By.Account != "" {
			all[i].events = append(ofStanding(x.By, rows[0]), ofAccount(x.By, rows[1], false)...)
			rows = rows[2:]
		} else if all[i].events, err = s.ofOperator(x.By.Secret, x.ID, social.TimeOf(x.ID)); err != nil {
			return nil, err
		}
	}
	return s.firstEndings(ctx, kind, all)
}

// KeyEnded returns the event that has ended an application key, or "" if only its expiry can have.
func (s Service) KeyEnded(ctx context.Context, key *social.ApplicationKey) (social.AccessEvent, error) {
	ended, err := s.firstEndings(ctx, social.AccessApplicationKey, []history{{by: schema.Issuer{Key: key}}})
	if err != nil {
		return "", err
	}
	return ended[0], nil
}

// IsKeyRotated reports whether an application key has ended with the secret that signed it.
func (s Service) IsKeyRotated(key social.ApplicationKey) (bool, error) {
	created := *cmp.Or(key.CreatedAt, new(time.Time))
	events, err := s.ofOperator(key.SecretID, key.ID, created)
	if err != nil {
		return false, err
	}
	return len(events) > 0 || !s.Secrets.Load().KeepsSince(key.SecretID, created, secrets.APIKeys), nil
}

// history is an issuer with the events that are known to have happened to it.
type history struct {
	by     schema.Issuer
	events []social.AccessEvent
}

func ofAccount(by schema.Issuer, credential crdt.Row, isReset bool) (events []social.AccessEvent) {
	if isReset {
		events = append(events, social.EventReset)
	}
	return append(events, by.EventsSince(credential)...)
}

// ofStanding covers the events that have left no mark, because they came before the upgrade or overtook the request.
func ofStanding(by schema.Issuer, user crdt.Row) []social.AccessEvent {
	switch {
	case !user.Exists():
		return []social.AccessEvent{social.EventDeletion}
	case schema.IsLockedOut(user):
		return []social.AccessEvent{social.EventSuspension}
	case by.IsStaff && !schema.IsSet(user, schema.FieldRole):
		return []social.AccessEvent{social.EventDemotion}
	}
	return nil
}

// ofOperator returns the rotation, if one has ended what the operator token of a secret has created at a time.
func (s Service) ofOperator(secret, id string, created time.Time) ([]social.AccessEvent, error) {
	switch set := s.Secrets.Load(); {
	case set.Incomplete && secret != set.Current().ID():
		return nil, fmt.Errorf("check %s: the node has not joined its cluster: %w", id, store.ErrUnavailable)
	case set.KeepsSince(secret, created, secrets.OfOperator), set.Spares(id):
		return nil, nil
	}
	return []social.AccessEvent{social.EventRotation}, nil
}

// firstEndings adds what has happened to the issuers' logins and keys, and picks for each an event that ends a kind.
func (s Service) firstEndings(
	ctx context.Context, kind social.AccessKind, all []history,
) ([]social.AccessEvent, error) {
	var keys []store.Key
	for _, h := range all {
		keys = append(keys, revocations(h.by)...)
	}
	rows, err := s.read(ctx, keys)
	if err != nil {
		return nil, err
	}
	ended := make([]social.AccessEvent, len(all))
	for i, h := range all {
		n := len(revocations(h.by))
		revoked, err := s.ofLogIn(h.by, rows[:n])
		if err != nil {
			return nil, err
		}
		h.events = append(h.events, revoked)
		if at := slices.IndexFunc(h.events, kind.EndsWith); at >= 0 {
			ended[i] = h.events[at]
		}
		rows = rows[n:]
	}
	return ended, nil
}

// revocations returns the rows that may revoke an issuer's logins, and then those for its key.
func revocations(by schema.Issuer) (keys []store.Key) {
	for _, login := range by.LogIns {
		keys = append(keys, schema.Distrusted(by.Account, login))
	}
	if by.Key != nil {
		for _, k := range schema.KeyRevocations(*by.Key) {
			keys = append(keys, schema.RevocationCopy(k))
		}
	}
	return keys
}

func (s Service) ofLogIn(by schema.Issuer, revocations []crdt.Row) (social.AccessEvent, error) {
	ofLogIns, ofKey := revocations[:len(by.LogIns)], revocations[len(by.LogIns):]
	switch {
	case slices.ContainsFunc(ofLogIns, crdt.Row.Exists):
		return social.EventLogInRevoked, nil
	case by.Key == nil:
		return "", nil
	case schema.IsKeyDistrusted(*by.Key, ofKey):
		return social.EventKeyRevoked, nil
	}
	switch isRotated, err := s.IsKeyRotated(*by.Key); {
	case err != nil:
		return "", err
	case isRotated:
		return social.EventRotation, nil
	case schema.IsKeyRevoked(*by.Key, ofKey):
		return social.EventKeyReplaced, nil
	}
	return "", nil
}

func (s Service) read(ctx context.Context, keys []store.Key) ([]crdt.Row, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	rows, err := s.Rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("check who has issued some access: %w", err)
	}
	return rows, nil
}
