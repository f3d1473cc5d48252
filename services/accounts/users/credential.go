package users

import (
	"context"
	"fmt"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// SetPassword replaces the password of the authenticated user, whom ref must name, and then acts
// like LogOutEverywhere. It fails with Forbidden, for the field current_password, if current is wrong.
func (s *Service) SetPassword(
	ctx context.Context, who social.Identity, ref, current, next string, keep ...string,
) error {
	if err := validatePassword("new_password", next); err != nil {
		return err
	}
	var before account
	err := txn.Run(ctx, who.User, func(tx context.Context) (err error) {
		if before, err = s.reauthenticate(tx, who, ref, "current_password", current); err != nil {
			return err
		}
		phc, err := s.passwords.hash(ctx, next)
		if err != nil {
			return err
		}
		return s.logOutAll(tx, who, social.EventPasswordChange, keep, schema.Text(schema.FieldHash, phc))
	})
	return s.alert(ctx, before, alertPassword, err)
}

// rehash replaces the hash with which an account was imported. Like Reset, it marks that hash as
// used, so it cannot overwrite a password that was set in the meantime.
func (s *Service) rehash(ctx context.Context, a account, password string) error {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	phc, err := s.passwords.hash(ctx, password)
	if err != nil {
		return err
	}
	w, err := s.useOnce(ctx, a.user.ID, a.user.CreatedAt, a.PHC)
	if err != nil {
		return err
	}
	return s.updateCredential(ctx, a.user.ID, w.Mutations, schema.Text(schema.FieldHash, phc))
}

// LogOutEverywhere ends all of the user's sessions, and what they have created. keep has the IDs of the entries of
// access.Service.List that go on.
func (s *Service) LogOutEverywhere(ctx context.Context, who social.Identity, keep ...string) error {
	if who.Anonymous() {
		return errNoSession
	}
	return txn.Run(ctx, who.User, func(tx context.Context) error {
		return s.logOutAll(tx, who, social.EventLogOutEverywhere, keep)
	})
}

// logOutAll starts a new generation of tokens for an event, and writes further credential fields with it.
func (s *Service) logOutAll(
	ctx context.Context, who social.Identity, e social.AccessEvent, keep []string, fields ...store.FieldValue,
) error {
	mark := schema.Mark(schema.FieldLoggedOut, e, s.now())
	if len(keep) > 0 {
		mark.ID = schema.FieldKeptAccess
	}
	ms, err := s.access.Keep(ctx, who, keep, string(mark.Value))
	if err != nil {
		return err
	}
	ms = append(ms, schema.NextGeneration(who.User, s.now(), append(fields, mark)...))
	if err := s.revokeTokens(ctx, who.User, store.Write{Mutations: ms}); err != nil {
		return fmt.Errorf("write credential of %s: %w", who.User, err)
	}
	return nil
}

// latest reads an account from its coordinator, so that a password that was just changed through another
// node no longer works.
func (s *Service) latest(ctx context.Context, user string) (account, error) {
	return consistency.Confirm(ctx, func(ctx context.Context) (account, error) {
		rows, err := txn.Get(ctx, s.rows, schema.User(user), schema.Credential(user))
		if err != nil {
			return account{}, fmt.Errorf("read account %s: %w", user, err)
		}
		return accountOf(user, rows)
	})
}

// ownAccount returns the account of the authenticated user, whom ref must name.
func (s *Service) ownAccount(ctx context.Context, who social.Identity, ref string) (account, error) {
	if _, err := s.Own(ctx, who, ref); err != nil {
		return account{}, err
	}
	return s.latest(ctx, who.User)
}

// reauthenticate is like ownAccount, for operations that also require the password. It fails with
// Forbidden, for the given field, if the password is wrong. It needs a majority of the owners, since the
// other side of a split may have replaced the password.
func (s *Service) reauthenticate(ctx context.Context, who social.Identity, ref, field, password string) (account, error) {
	a, err := s.ownAccount(consistency.Confirming(ctx), who, ref)
	if err != nil {
		return a, err
	}
	p := s.proofOf(a, password)
	if err := s.permit(ctx, a, attempt{intent: toConfirm, proof: p}); err != nil || p.method.replacesPassword() {
		return a, err
	}
	ok, err := s.hasPassword(ctx, a, password)
	if err == nil && !ok {
		err = &social.Error{
			Kind: social.Forbidden, Code: social.CodeWrongPassword, Field: field,
			Detail: "is not the account's password",
		}
	}
	return a, err
}

// hasPassword reports whether password is the account's password.
func (s *Service) hasPassword(ctx context.Context, a account, password string) (bool, error) {
	return s.guess(ctx, a.user.ID, password, a.PHC)
}

// Reauthenticate fails unless ref names the authenticated user, and the password is that account's.
func (s *Service) Reauthenticate(ctx context.Context, who social.Identity, ref, password string) error {
	_, err := s.reauthenticate(ctx, who, ref, "password", password)
	return err
}
