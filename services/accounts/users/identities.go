package users

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// This file links accounts to the people whom services/accounts/sso or an application has authenticated.

// maxLinks limits the links that are read of an account or an identity. Normally there is one.
const maxLinks = 20

var errLinked = social.Errorf(social.Conflict, "your single sign-on already belongs to an account; log in to that one").
	WithCode(social.CodeSSOAlreadyLinked)

// linkedError refuses a new account because the person has one.
type linkedError struct {
	user  string
	cause error
}

func (e linkedError) Error() string { return e.cause.Error() }
func (e linkedError) Unwrap() error { return e.cause }

// link is a row that links an account to a person.
type link struct {
	key       store.Key
	issuer    string
	at        time.Time
	isEnabled bool // no reset of the password has disabled it
}

func (l link) identity() string             { return schema.Other(l.key) }
func (l link) isOf(p schema.Provider) bool  { return l.issuer == p.LinkIssuer() }
func (l link) works(p schema.Provider) bool { return l.isOf(p) && l.isEnabled }

func linkRows(user string) store.Range {
	return schema.Of(schema.FamilyIdentity, user, "", false, maxLinks)
}

// accountsOf returns the reverse index rows of an identity's accounts after one, oldest first.
func accountsOf(identity, after string) store.Range {
	return schema.Of(schema.FamilyIdentified, identity, after, false, maxLinks)
}

// linksIn returns the links to single sign-on. That to an application is never listed, replaced or removed with them.
func linksIn(entries []store.Entry, of account) (all []link) {
	for _, e := range entries {
		if schema.IsSet(e.Row, schema.FieldApplication) {
			continue
		}
		last, _ := e.Row.Last()
		all = append(all, link{e.Key, string(last.Value), last.Time.Time(), schema.IsAuthorized(e.Row, of.credential)})
	}
	return all
}

// linkedTo returns the oldest account of an identity, or the zero account, and whether its link has outlasted the resets of its password.
// It ignores the accounts in except.
func (s *Service) linkedTo(
	ctx context.Context, identity string, except ...string,
) (none account, isEnabled bool, _ error) {
	if identity == "" {
		return none, false, nil
	}
	entries, err := s.rows.Scan(consistency.Everyone(ctx), accountsOf(identity, ""))
	if err != nil {
		return none, false, fmt.Errorf("find the account of an identity: %w", err)
	}
	for _, user := range schema.Others(entries) {
		if slices.Contains(except, user) {
			continue
		}
		rows, err := consistency.GetConfirmed(ctx, s.rows, schema.User(user), schema.Credential(user), schema.Identity(user, identity))
		if err != nil {
			return none, false, fmt.Errorf("read account %s: %w", user, err)
		}
		if rows[0].Exists() && rows[2].Exists() {
			a, err := accountOf(user, rows)
			a.application = schema.TextOf(rows[2], schema.FieldApplication)
			return a, schema.IsAuthorized(rows[2], rows[1]), err
		}
	}
	return none, false, nil
}

// ProviderTicket returns a ticket for the account of a person, or the zero Ticket if none is linked. It succeeds once for each flow.
// authenticated is when the provider last checked the person's credentials, or zero if that is not known.
func (s *Service) ProviderTicket(
	ctx context.Context, person social.ExternalIdentity, flow string, authenticated time.Time,
) (none social.Ticket, _ error) {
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
	return s.newTicket(a, byProvider, authenticated), nil
}

// identityRows returns the mutations for a link and for its reverse index row.
func identityRows(user string, person social.ExternalIdentity, fields ...store.FieldValue) (link, reverse store.Mutation) {
	if person.Key != nil {
		fields = append(fields, schema.Text(schema.FieldApplication, person.Key.Application))
	}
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

func (s *Service) links(ctx context.Context, a account) ([]link, error) {
	entries, err := txn.ScanSerial(ctx, s.rows, linkRows(a.user.ID))
	return linksIn(entries, a), err
}

// isLinked reports whether the current provider logs in to an account.
func (s *Service) isLinked(ctx context.Context, a account) (bool, error) {
	all, err := s.links(ctx, a)
	if len(all) == 0 {
		return false, err
	}
	p, err := s.provider(ctx)
	return slices.ContainsFunc(all, func(l link) bool { return l.works(p) }), err
}

// replaceLinks makes a person's link the only one of an account. No account but from may have it too.
//
// Two accounts share no transaction. So it writes the link before it looks for another: of two requests at once, at
// least one sees the other, and takes its link back.
func (s *Service) replaceLinks(ctx context.Context, a account, person social.ExternalIdentity, from string) error {
	all, err := s.links(ctx, a)
	if err == nil {
		err = s.link(ctx, a, person)
	}
	if err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(all), func(l link) bool { return l.identity() == person.ID })
	if isNew := len(others) == len(all); isNew {
		if rival, _, err := s.linkedTo(ctx, person.ID, a.user.ID, from); err != nil || rival.user.ID != "" {
			conflict := social.Errorf(social.Conflict, "another request was linking the same person; try again")
			return cmp.Or(s.removeLinks(ctx, link{key: schema.Identity(a.user.ID, person.ID)}), err, error(conflict))
		}
	}
	return s.removeLinks(ctx, others...)
}

func (s *Service) removeLinks(ctx context.Context, all ...link) error {
	if len(all) == 0 {
		return nil
	}
	w := store.Write{Serial: true}
	for _, l := range all {
		w.Mutations = append(w.Mutations, store.Mutation{Key: l.key, Op: store.Remove})
	}
	if _, err := s.rows.Write(ctx, w); err != nil {
		return fmt.Errorf("remove links to single sign-on: %w", err)
	}
	return nil
}

// unlink removes an account's links, and tells its owner.
func (s *Service) unlink(ctx context.Context, a account) error {
	all, err := s.links(ctx, a)
	if len(all) == 0 {
		return err
	}
	return s.alert(ctx, a, alertUnlinked, s.removeLinks(ctx, all...))
}

// unlinkNewer removes an identity's links to the accounts that are newer than one, which have never worked beside it.
func (s *Service) unlinkNewer(ctx context.Context, identity, user string) error {
	entries, err := s.rows.Scan(consistency.Everyone(ctx), accountsOf(identity, user))
	for _, other := range schema.Others(entries) {
		err = cmp.Or(err, s.removeLinks(ctx, link{key: schema.Identity(other, identity)}))
	}
	return err
}

// LinkAndLogIn is LogIn, and links the account to a person. It takes a password even if single sign-on is the only
// way, until the account has a link.
func (s *Service) LinkAndLogIn(ctx context.Context, person social.ExternalIdentity, c social.Credentials,
	device string) (none social.Session, _ error) {
	a, err := s.enter(ctx, c.Username, c.Password, attempt{intent: toLink, person: person})
	if err == nil {
		err = s.finishLogin(ctx, a, c.Password, c.Code)
	}
	if err == nil {
		err = s.alert(ctx, a, alertLinked, s.replaceLinks(ctx, a, person, ""))
	}
	if err != nil {
		return none, err
	}
	return s.startSession(ctx, a, device)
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
	return s.unlink(ctx, a)
}

// writeAccount writes the rows of a new account. That of a person is in the slot of the identity, so one transaction can see that it is the only one.
func (s *Service) writeAccount(ctx context.Context, user string, person social.ExternalIdentity, ms []store.Mutation) error {
	if person.ID == "" {
		_, err := s.rows.Write(ctx, store.Write{Mutations: ms})
		return err
	}
	link, reverse := identityRows(user, person)
	return txn.RunSerial(ctx, user, func(tx context.Context) error {
		if err := s.checkUnlinked(tx, person.ID, user); err != nil {
			return err
		}
		if former, _, err := s.linkedTo(ctx, person.FormerID); err != nil || former.user.ID != "" {
			return cmp.Or(err, error(errLinked))
		}
		_, err := s.rows.Write(tx, store.Write{Mutations: append(slices.Clip(ms), link, reverse)})
		return err
	})
}

// checkUnlinked fails with a linkedError if an identity has an account. If that is user, another request has completed
// the same sign-up. The cause is then store.ErrExists, so that the name stays claimed.
func (s *Service) checkUnlinked(tx context.Context, identity, user string) error {
	entries, err := s.rows.Scan(tx, accountsOf(identity, ""))
	if err != nil {
		return err
	}
	for _, other := range schema.Others(entries) {
		if other == user {
			return linkedError{other, store.ErrExists}
		}
		if schema.User(other).Slot != schema.User(user).Slot { // the transaction cannot read it
			return linkedError{other, errLinked}
		}
		rows, err := s.rows.GetMany(tx, []store.Key{schema.User(other)})
		if err != nil {
			return err
		}
		if rows[0].Exists() { // the index lags behind a deletion
			return linkedError{other, errLinked}
		}
	}
	return nil
}
