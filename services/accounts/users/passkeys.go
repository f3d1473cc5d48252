package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"unicode"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// passkey is a stored passkey or security key. An account that has one needs a second factor with its password.
type passkey struct {
	schema.PasskeyRecord
	store.Entry
}

func (k passkey) shown(of account) social.Passkey {
	return social.Passkey{
		ID: schema.Other(k.Key), Name: k.Name, CreatedAt: k.CreatedAt, UsedAt: schema.TimeOf(k.Row, schema.FieldPasskeyUsed),
		Passwordless: k.VerifiesUser && schema.IsAuthorized(k.Row, of.credential),
	}
}

// authorized returns the field with which a row replaces the account's password until the next reset.
func (a account) authorized() store.FieldValue {
	return schema.Text(schema.FieldAuthorized, schema.TextOf(a.credential, schema.FieldReset))
}

func (s *Service) passkeys(ctx context.Context, a account) ([]passkey, error) {
	if a.LastPasskey == "" {
		return nil, nil
	}
	entries, err := txn.ScanSerial(ctx, s.rows, schema.Of(schema.FamilyPasskey, a.user.ID, "", false, 10*social.MaxPasskeys)) // splits and takeovers can exceed the limit
	if err != nil {
		return nil, fmt.Errorf("read passkeys: %w", err)
	}
	keys := make([]passkey, len(entries))
	for i, e := range entries {
		keys[i].Entry = e
		if err := schema.DecodeDocumentInto(e.Row, &keys[i].PasskeyRecord); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// Passkeys lists those of the authenticated user, whom ref must name, oldest first.
func (s *Service) Passkeys(ctx context.Context, who social.Identity, ref string) ([]social.Passkey, error) {
	a, err := s.ownAccount(ctx, who, ref)
	if err != nil {
		return nil, err
	}
	keys, err := s.passkeys(ctx, a)
	all := make([]social.Passkey, len(keys))
	for i, k := range keys {
		all[i] = k.shown(a)
	}
	slices.SortStableFunc(all, func(x, y social.Passkey) int { return x.CreatedAt.Compare(y.CreatedAt) })
	return all, err
}

var errTooManyPasskeys = social.Errorf(social.Conflict,
	"an account can have %d passkeys; remove one first", social.MaxPasskeys).WithCode(social.CodeLimitReached)

// AddPasskey adds the passkey that answers PasskeyOptions. An account's first second factor comes with recovery codes.
func (s *Service) AddPasskey(ctx context.Context, who social.Identity, ref string, n social.NewPasskey) (added social.Passkey, _ error) {
	if err := validateText("name", n.Name, social.MaxDevice, unicode.IsControl); err != nil {
		return added, err
	}
	var a account
	err := txn.RunSerial(ctx, who.User, func(tx context.Context) (err error) {
		if a, err = s.ownAccount(tx, who, ref); err != nil {
			return err
		}
		put, challenge, err := s.register(a, n)
		if err != nil {
			return err
		}
		keys, err := s.passkeys(tx, a)
		if err != nil || len(keys) >= social.MaxPasskeys {
			return cmp.Or(err, error(errTooManyPasskeys))
		}
		record, _ := schema.DecodeDocumentValue[schema.PasskeyRecord](put.Value)
		added = social.Passkey{ID: schema.Other(put.Key), Name: record.Name, CreatedAt: record.CreatedAt, Passwordless: record.VerifiesUser}
		var ms []store.Mutation
		if len(keys) == 0 && a.Factor == "" {
			if added.RecoveryCodes, ms, err = s.newRecoveryCodes(tx, who.User); err != nil {
				return err
			}
		}
		return s.spend(tx, a, challenge, append(ms, put, schema.Set(schema.Credential(who.User), schema.Text(schema.FieldLastPasskey, added.ID)))...)
	})
	if errors.Is(err, errReplayed) {
		err = errStaleOptions
	}
	return added, s.alert(ctx, a, alertPasskey, err)
}

// RemovePasskey removes a passkey of the authenticated user, whom ref must name.
func (s *Service) RemovePasskey(ctx context.Context, who social.Identity, ref, id, password string) error {
	before, err := s.reauthenticate(ctx, who, ref, "password", password)
	if err != nil {
		return err
	}
	return s.alert(ctx, before, alertPasskeyRemoved, txn.RunSerial(ctx, who.User, func(tx context.Context) error {
		a, err := s.latest(tx, who.User)
		if err != nil {
			return err
		}
		keys, err := s.passkeys(tx, a)
		if err != nil || !slices.ContainsFunc(keys, func(k passkey) bool { return schema.Other(k.Key) == id }) {
			return cmp.Or(err, error(social.Errorf(social.NotFound, "you have no passkey %.40q", id)))
		}
		var ms []store.Mutation
		if len(keys) == 1 && a.Factor == "" {
			if ms, err = s.recoveryRemovals(tx, who.User); err != nil {
				return err
			}
		}
		_, err = s.rows.Write(tx, store.Write{Mutations: append(ms, store.Mutation{Key: schema.Passkey(who.User, id), Op: store.Remove})})
		return err
	}))
}
