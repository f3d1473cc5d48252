package users

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// SetPassword replaces the password of who's account, which ref must name, and ends all
// its sessions. It fails with Forbidden, for the field current_password, if current is
// wrong.
func (s *Service) SetPassword(ctx context.Context, who social.Identity, ref, current, next string) error {
	if err := validatePassword("new_password", next); err != nil {
		return err
	}
	if _, err := s.proven(ctx, who, ref, "current_password", current); err != nil {
		return err
	}
	phc, err := s.passwords.hash(ctx, next)
	if err != nil {
		return err
	}
	return s.renew(ctx, who.User, store.FieldValue{ID: schema.FieldHash, Value: []byte(phc)})
}

// rehash replaces the hash with which an account was imported. Like Reset, it uses that hash up, so
// it cannot overwrite a password that was set meanwhile.
func (s *Service) rehash(ctx context.Context, a account, password string) error {
	ctx, cancel := context.WithTimeout(ctx, noteTime)
	defer cancel()
	phc, err := s.passwords.hash(ctx, password)
	if err != nil {
		return err
	}
	w, err := s.spending(ctx, a.user.ID, a.user.CreatedAt, a.PHC)
	if err != nil {
		return err
	}
	return s.secure(ctx, a.user.ID, w.Mutations, schema.Text(schema.FieldHash, phc))
}

// LogOutEverywhere ends all sessions of who.
func (s *Service) LogOutEverywhere(ctx context.Context, who social.Identity) error {
	if who.Anonymous() {
		return errNoSession
	}
	return s.renew(ctx, who.User)
}

// renew starts a new generation of tokens, and writes further fields of the credential
// with it.
func (s *Service) renew(ctx context.Context, user string, fields ...store.FieldValue) error {
	err := s.endTokens(ctx, user, store.Write{Mutations: []store.Mutation{schema.NextGeneration(user, s.now(), fields...)}})
	if err != nil {
		return fmt.Errorf("write credential of %s: %w", user, schema.Behind(err))
	}
	return nil
}

// latest asks a majority for an account, so that a password that was changed through another node a
// moment ago no longer works. If no majority can be reached, an ordinary read decides.
func (s *Service) latest(ctx context.Context, user string) (account, error) {
	rows, err := schema.Surely(ctx, s.rows, schema.User(user), schema.Credential(user))
	if err != nil {
		return account{}, fmt.Errorf("read account %s: %w", user, err)
	}
	return accountOf(user, rows)
}

// ownAccount returns the account of who, which ref must name.
func (s *Service) ownAccount(ctx context.Context, who social.Identity, ref string) (account, error) {
	if _, err := s.own(ctx, who, ref); err != nil {
		return account{}, err
	}
	return s.latest(ctx, who.User)
}

// proven is ownAccount for what a token alone may not do. It fails with Forbidden, for a field, if
// the password is wrong.
func (s *Service) proven(ctx context.Context, who social.Identity, ref, field, password string) (account, error) {
	a, err := s.ownAccount(ctx, who, ref)
	if err != nil {
		return a, err
	}
	ok, err := s.hasPassword(ctx, a, password)
	if err == nil && !ok {
		err = &social.Error{Kind: social.Forbidden, Field: field, Detail: "is not the account's password"}
	}
	return a, err
}

// hasPassword reports whether a password is that of an account.
func (s *Service) hasPassword(ctx context.Context, a account, password string) (bool, error) {
	return s.guess(ctx, a.user.ID, password, a.PHC)
}
