package users

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// This file links accounts to the people whom services/accounts/sso has authenticated.

// maxLinks limits the links that are read of an account or an identity. Normally there is one.
const maxLinks = 20

var errLinked = social.Errorf(social.Conflict, "your single sign-on already belongs to an account; log in to that one")

func (s *Service) provider(ctx context.Context) (schema.Provider, error) {
	if s.policy == nil {
		return schema.Provider{}, nil
	}
	return s.policy.Provider(ctx)
}

// checkMethod fails if single sign-on is the only way to log in, and an account has used another. A node that cannot tell refuses only accounts with a link,
// so that it keeps serving communities without a provider.
func (s *Service) checkMethod(ctx context.Context, a account) error {
	if a.method == byProvider {
		return nil
	}
	p, err := s.provider(ctx)
	if err != nil {
		_, _, err = s.links(ctx, a)
	} else if p.Only {
		err = social.Errorf(social.Forbidden, "single sign-on is the only way to log in here; log in with %s in a browser", p.Name)
	}
	return err
}

// linkedTo returns the oldest account of an identity, or the zero account, and whether its link has outlasted the resets of its password.
func (s *Service) linkedTo(ctx context.Context, identity string) (none account, isEnabled bool, _ error) {
	if identity == "" {
		return none, false, nil
	}
	entries, err := s.rows.Scan(consistency.Everyone(ctx), schema.Of(schema.FamilyIdentified, identity, "", false, maxLinks))
	if err != nil {
		return none, false, fmt.Errorf("find the account of an identity: %w", err)
	}
	for _, user := range schema.Others(entries) {
		rows, err := consistency.GetConfirmed(ctx, s.rows, schema.User(user), schema.Credential(user), schema.Identity(user, identity))
		if err != nil {
			return none, false, fmt.Errorf("read account %s: %w", user, err)
		}
		if rows[0].Exists() && rows[2].Exists() {
			a, err := accountOf(user, rows)
			return a, schema.IsAuthorized(rows[2], rows[1]), err
		}
	}
	return none, false, nil
}

// ProviderTicket returns a ticket for the account of a person, or the zero Ticket if none is linked. It succeeds once for each flow.
func (s *Service) ProviderTicket(ctx context.Context, person social.ExternalIdentity, flow string) (none social.Ticket, _ error) {
	a, isEnabled, err := s.linkedTo(ctx, person.ID)
	if err == nil && a.user.ID == "" {
		// The claim of the former server may be one that people can change, so it counts only until the subject is known.
		if a, isEnabled, err = s.linkedTo(ctx, person.FormerID); err == nil && isEnabled {
			err = s.link(ctx, a, person, schema.Identity(a.user.ID, person.FormerID))
		}
	}
	if err == nil && isEnabled {
		err = s.spend(ctx, a, flow)
	}
	if err != nil || !isEnabled {
		return none, err
	}
	return s.newTicket(a, byProvider), nil
}

// identityRows returns the mutations for a link and for its reverse index row.
func identityRows(user string, person social.ExternalIdentity, fields ...store.FieldValue) (link, reverse store.Mutation) {
	source, index, _ := schema.Pair(schema.Identity(user, person.ID))
	return store.Mutation{Key: source, Op: store.Put, Value: []byte(person.Issuer), Fields: fields}, store.Mutation{Key: index, Op: store.Put}
}

// link links an account to a person, in place of other links.
func (s *Service) link(ctx context.Context, a account, person social.ExternalIdentity, replaced ...store.Key) error {
	link, reverse := identityRows(a.user.ID, person, a.authorized())
	ms := []store.Mutation{link}
	for _, k := range replaced {
		if k != link.Key {
			ms = append(ms, store.Mutation{Key: k, Op: store.Remove})
		}
	}
	if _, err := s.rows.Write(ctx, store.Write{Serial: true, Mutations: ms}); err != nil {
		return fmt.Errorf("link %s to single sign-on: %w", a.user.ID, err)
	}
	_, _ = s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{reverse}}) // otherwise fan-out writes it
	return nil
}

// links returns the keys of an account's links, and whether one of them logs in through the current provider. If there are any, that must be known.
func (s *Service) links(ctx context.Context, a account) (keys []store.Key, isLinked bool, _ error) {
	entries, err := txn.ScanSerial(ctx, s.rows, schema.Of(schema.FamilyIdentity, a.user.ID, "", false, maxLinks))
	if err != nil || len(entries) == 0 {
		return nil, false, err
	}
	p, err := s.provider(ctx)
	for _, e := range entries {
		last, _ := e.Row.Last()
		keys, isLinked = append(keys, e.Key), isLinked || string(last.Value) == p.Issuer && schema.IsAuthorized(e.Row, a.credential)
	}
	return keys, isLinked, err
}

// LinkAndLogIn is LogIn, and links the account to a person. It takes a password even if single sign-on is the only way, until the account has a link.
func (s *Service) LinkAndLogIn(ctx context.Context, person social.ExternalIdentity, c social.Credentials, device string) (none social.Session, _ error) {
	a, err := s.identify(ctx, c.Username, c.Password)
	if err == nil {
		err = s.standingError(ctx, a)
	}
	if err != nil {
		return none, err
	}
	holder, _, err := s.linkedTo(ctx, person.ID)
	if err != nil || holder.user.ID != "" && holder.user.ID != a.user.ID {
		return none, cmp.Or(err, error(errLinked))
	}
	replaced, isLinked, err := s.links(ctx, a)
	if err == nil && isLinked && holder.user.ID == "" {
		err = social.Errorf(social.Conflict, "the account is linked to another single sign-on; unlink that in its settings, or reset its password")
	}
	if err == nil {
		err = s.finishLogin(ctx, a, c.Password, c.Code)
	}
	if err == nil {
		err = s.alert(ctx, a, alertLinked, s.link(ctx, a, person, replaced...))
	}
	if err != nil {
		return none, err
	}
	return s.startSession(ctx, a, device), nil
}

// Unlink removes the links to single sign-on of the authenticated user, whom ref must name, unless that would lock the user out.
func (s *Service) Unlink(ctx context.Context, who social.Identity, ref, password string) error {
	a, err := s.reauthenticate(ctx, who, ref, "password", password)
	if err != nil {
		return err
	}
	switch p, err := s.provider(ctx); {
	case err != nil:
		return err
	case p.Only:
		return social.Errorf(social.Conflict, "single sign-on is the only way to log in here, so the link must stay")
	case a.PHC == "":
		return social.Errorf(social.Conflict, "the account has no password; set one first")
	}
	keys, _, err := s.links(ctx, a)
	ms := make([]store.Mutation, len(keys))
	for i, k := range keys {
		ms[i] = store.Mutation{Key: k, Op: store.Remove}
	}
	if err != nil {
		return err
	}
	return s.updateCredential(ctx, who.User, ms)
}

// writeAccount writes the rows of a new account. That of a person is in the slot of the identity, so one transaction can see that it is the only one.
func (s *Service) writeAccount(ctx context.Context, user string, person social.ExternalIdentity, ms []store.Mutation) error {
	if person.ID == "" {
		_, err := s.rows.Write(ctx, store.Write{Mutations: ms})
		return err
	}
	link, reverse := identityRows(user, person)
	return txn.RunSerial(ctx, user, func(tx context.Context) error {
		others, err := s.rows.Scan(tx, schema.Of(schema.FamilyIdentified, person.ID, "", false, 1))
		if err != nil || len(others) > 0 {
			return cmp.Or(err, error(errLinked))
		}
		if former, _, err := s.linkedTo(ctx, person.FormerID); err != nil || former.user.ID != "" {
			return cmp.Or(err, error(errLinked))
		}
		_, err = s.rows.Write(tx, store.Write{Mutations: append(slices.Clip(ms), link, reverse)})
		return err
	})
}
