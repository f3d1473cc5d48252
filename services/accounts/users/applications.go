package users

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// This file lets an application's server act for its own users. Each is a person with a link, as in single sign-on.
// The link is written only with a new account, so an application reaches no account that it has not created.
// The caller has authenticated the key.

var (
	errKeyRevoked = social.Errorf(social.Unauthenticated,
		"the application key that made this login was revoked; log in again").WithCode(social.CodeTokenInvalid)
	errUnknownUser = &social.Error{
		Kind: social.NotFound, Code: social.CodeUserNotFound, Field: "external_id",
		Detail: "has no account of this application; check the ID, and the application's name in the key",
	}
)

// personOf returns the user of a key's application who has an ID there.
func personOf(key social.ApplicationKey, externalID string) (none social.ExternalIdentity, _ error) {
	if !key.Accounts {
		return none, social.Errorf(social.Forbidden,
			"the key only reads the change feed; create one with `grapevine applications create NAME --accounts`").
			WithCode(social.CodeKeyLacksAccounts)
	}
	if externalID == "" {
		return none, social.InvalidField("external_id", "is required; send your own ID for the user").
			WithCode(social.CodeRequired)
	}
	// Decoders put this character in place of any malformed text, which would give different users one account.
	if strings.ContainsRune(externalID, unicode.ReplacementChar) {
		return none, social.InvalidField("external_id", "must be valid UTF-8 without U+FFFD; send a binary ID in hex")
	}
	if err := validateText("external_id", externalID, social.MaxExternalID, unicode.IsControl); err != nil {
		return none, err
	}
	return social.ExternalIdentity{ID: schema.ApplicationIdentityID(key.Application, externalID), Key: &key}, nil
}

// LogInFor logs in a user of a key's application, and creates the account if there is none. The login ends when the
// key is revoked or expires. It fails with Forbidden if the key lacks Accounts or the account may not log in, and with
// Conflict if a new account's username is taken.
func (s *Service) LogInFor(
	ctx context.Context, key social.ApplicationKey, in social.ApplicationLogin,
) (none social.Session, _ error) {
	person, err := personOf(key, in.ExternalID)
	if err := cmp.Or(err, validateDevice(in.Device)); err != nil {
		return none, err
	}
	in.Device = cmp.Or(in.Device, key.Application)
	a, err := s.accountFor(ctx, person)
	if errors.Is(err, errUnknownUser) {
		session, refused := s.signUpFor(ctx, person, in)
		if refused == nil {
			return session, nil
		}
		a, err = s.madeMeanwhile(ctx, person, refused)
	}
	if err != nil {
		return none, err
	}
	if err := s.permit(ctx, a, attempt{intent: toLogIn, proof: proof{method: byApplication}}); err != nil {
		return none, err
	}
	if err := s.checkSecondFactor(ctx, a, in.Code); err != nil {
		return none, err
	}
	session, who := s.session(a.user, a.Generation, person.Key)
	return session, s.recordLogin(ctx, who, in.Device)
}

// accountFor returns the oldest account of an application's user that is not in except, or errUnknownUser.
func (s *Service) accountFor(ctx context.Context, person social.ExternalIdentity, except ...string) (account, error) {
	a, _, err := s.linkedTo(ctx, person.ID, except...)
	switch {
	case err != nil:
		return account{}, err
	case a.user.ID == "":
		return account{}, errUnknownUser
	case a.application != person.Key.Application: // an identity is only a short hash
		return account{}, &social.Error{
			Kind: social.Conflict, Code: social.CodeExternalIDTaken, Field: "external_id",
			Detail: "is in use; send another",
		}
	}
	return a, nil
}

// signUpFor creates the account of an application's user. If another call for that user has claimed the name, it
// completes that call's sign-up, which may be under way or interrupted.
func (s *Service) signUpFor(
	ctx context.Context, person social.ExternalIdentity, in social.ApplicationLogin,
) (none social.Session, _ error) {
	n := social.NewUser{DisplayName: in.DisplayName, External: person}
	n.Username, _ = cutName(in.Username)
	if err := validateNew(n); err != nil {
		return none, err
	}
	var err error
	if n.Data, err = social.ParseData(in.Data); err != nil {
		return none, err
	}
	n.Device = in.Device
	n.Key = "\x00" + person.ID // no client can send this in a header
	session, refused := s.signUp(ctx, n)
	if e, ok := errors.AsType[*social.Error](refused); !ok || e.Kind != social.Conflict || e.Field != "username" {
		return session, refused
	}
	id, err := s.claimedFor(ctx, n)
	if err != nil || id == "" {
		return none, cmp.Or(err, refused)
	}
	return s.resume(ctx, n, id)
}

// claimedFor returns the id for which a sign-up's key has claimed its name, unless that account was deleted. It asks
// the coordinator, since the other owners may not have the claim yet.
func (s *Service) claimedFor(ctx context.Context, n social.NewUser) (string, error) {
	name := schema.Name(n.Username)
	only := store.Range{Slot: name.Slot, Family: name.Family, Prefix: name.Sort, Limit: 1}
	claims, err := txn.ScanSerial(ctx, s.rows, only)
	if err != nil || len(claims) == 0 || claims[0].Key != name {
		return "", err
	}
	id := claimantWith(claims[0].Row, n.Key)
	if isDeleted, err := s.IsDeleted(ctx, id); err != nil || isDeleted {
		return "", err
	}
	return id, nil
}

// madeMeanwhile returns the account that another call has created for a person, if that is why a sign-up was refused.
// Otherwise it returns the refusal.
func (s *Service) madeMeanwhile(ctx context.Context, person social.ExternalIdentity, refused error) (account, error) {
	if linked, ok := errors.AsType[linkedError](refused); ok {
		return s.latest(ctx, linked.user)
	}
	if social.KindOf(refused) == social.Conflict {
		if a, err := s.accountFor(ctx, person); err == nil {
			return a, nil
		}
	}
	return account{}, refused
}

// LogOutFor ends all logins of a user of a key's application. It fails with NotFound if the user has no account.
func (s *Service) LogOutFor(ctx context.Context, key social.ApplicationKey, externalID string) error {
	return s.eachAccountFor(ctx, key, externalID, func(user string) error {
		return s.logOutAll(ctx, social.Identity{User: user}, social.EventLogOutEverywhere, nil)
	})
}

// DeleteFor is Delete for a user of a key's application, in any standing. It fails like LogOutFor.
func (s *Service) DeleteFor(ctx context.Context, key social.ApplicationKey, externalID string) error {
	return s.eachAccountFor(ctx, key, externalID, func(user string) error {
		return s.Delete(WithOwner(ctx, user), social.Identity{User: user}, user)
	})
}

// eachAccountFor calls do for the account of an application's user, and for those that a split has added. The oldest
// comes last, so that after a failure the user does not log in to another.
func (s *Service) eachAccountFor(
	ctx context.Context, key social.ApplicationKey, externalID string, do func(user string) error,
) error {
	person, err := personOf(key, externalID)
	if err != nil {
		return err
	}
	var ids []string
	for range maxLinks {
		a, err := s.accountFor(ctx, person, ids...)
		if errors.Is(err, errUnknownUser) && len(ids) > 0 {
			break
		} else if err != nil {
			return err
		}
		ids = append(ids, a.user.ID)
	}
	for _, id := range slices.Backward(ids) {
		if err := do(id); err != nil {
			return err
		}
	}
	return nil
}

// isKeyRevoked reports whether the application key of a login was revoked, or has ended with the secret that signed it.
// Other logins have nil.
func (s *Service) isKeyRevoked(ctx context.Context, key *social.ApplicationKey) (bool, error) {
	if key == nil {
		return false, nil
	}
	ended, err := s.access.Issuers.KeyEnded(ctx, key)
	return ended != "", err
}

// endedWithKey is isKeyRevoked for the row of a login.
func (s *Service) endedWithKey(ctx context.Context, login crdt.Row) (bool, error) {
	key, err := schema.LogInKey(login)
	if err != nil {
		return false, fmt.Errorf("read the key of a login: %w", err)
	}
	return s.isKeyRevoked(ctx, key)
}
