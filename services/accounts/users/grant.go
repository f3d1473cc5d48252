package users

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// A grant is the access that an account gave to an OAuth app. Its token has scopes and does not
// expire. Revocations are dropped after a while, so the token is valid only while the grant's row
// exists.

// maxGrants is the maximum number of grants per account. A script that logs in on every run creates
// many.
const maxGrants = 500

// never is the expiry of a token that lasts until it is revoked.
var never = time.Date(9999, 12, 31, 0, 0, 0, 0, time.UTC)

// ErrGranted is returned by Grant for an id that was used before.
var ErrGranted = errors.New("users: a token with this id was issued before")

// CheckPassword is the first half of a login, for a front end that asks for the second factor in a
// separate step. It applies the rules of LogIn, and returns the account with the generation of its
// tokens. The caller must then call CheckCode.
func (s *Service) CheckPassword(ctx context.Context, name, password string) (social.Identity, error) {
	a, err := s.checkLogin(ctx, name, password)
	if err == nil {
		err = s.spendPassword(ctx, a, password)
	}
	if err != nil {
		return social.Identity{}, err
	}
	return social.Identity{User: a.user.ID, Generation: a.Generation}, nil
}

// CheckCode verifies and consumes a second-factor code, if the account that CheckPassword returned
// needs one. For a missing or wrong code the error is Unauthenticated, with the field code.
func (s *Service) CheckCode(ctx context.Context, who social.Identity, code string) error {
	a, err := s.unchanged(ctx, who)
	if err != nil {
		return err
	}
	return s.checkSecondFactor(ctx, a, code)
}

// CheckLogInToken is CheckPassword and CheckCode for a user who is logged in. The token must be that of
// a login: an app's token has fewer rights, and must not obtain more. Unlike Authenticate, it asks
// a majority of the owners, because a grant outlives the login.
func (s *Service) CheckLogInToken(ctx context.Context, token string) (social.Identity, error) {
	ended := social.Errorf(social.Unauthenticated, "you are no longer logged in; enter your password")
	t, err := s.decrypt(token)
	if err != nil || t.App != "" || !s.now().Before(t.Expires) {
		return social.Identity{}, ended
	}
	if t.Key != nil { // the grant would outlive the key
		return social.Identity{}, social.Errorf(social.Unauthenticated,
			"a login that an application has made cannot authorize apps; enter your password")
	}
	rows, err := consistency.GetConfirmed(ctx, s.rows, schema.User(t.User), schema.Credential(t.User), schema.Revoked(t.User, t.TokenID), t.recordKey())
	if err != nil {
		return social.Identity{}, fmt.Errorf("check token: %w", err)
	}
	a, err := accountOf(t.User, rows)
	switch {
	case social.KindOf(err) == social.NotFound, err == nil && (a.Generation != t.Generation || rows[2].Exists() || s.isRetired(t) && !t.isRecordedIn(rows[3])):
		err = ended
	case err == nil:
		err = s.standingError(ctx, a)
	}
	if err != nil {
		return social.Identity{}, err
	}
	return social.Identity{User: t.User, Generation: t.Generation, AuthorizedBy: t.TokenID}, nil
}

// unchanged returns the user's account, unless its tokens were revoked since the user logged in.
func (s *Service) unchanged(ctx context.Context, who social.Identity) (account, error) {
	a, err := s.latest(ctx, who.User)
	if social.KindOf(err) == social.NotFound || err == nil && (a.Generation != who.Generation || a.user.Standing == social.Suspended) {
		err = social.Errorf(social.Unauthenticated, "the account was logged out meanwhile; log in again").
			WithCode(social.CodeTokenInvalid)
	}
	return a, err
}

// Grant returns a token with which an app acts for an account that has just logged in. The caller
// chooses who.TokenID, a new id. Of all calls with one id, on any nodes, one succeeds and the others
// return ErrGranted, even after the token was revoked.
func (s *Service) Grant(ctx context.Context, who social.Identity, app social.AuthorizedApp) (string, error) {
	who.Expires = never
	token, put := s.grant(who, app)
	err := txn.RunSerial(ctx, who.User, func(tx context.Context) error {
		if _, err := s.unchanged(tx, who); err != nil {
			return err
		}
		w, err := s.useOnce(ctx, who.User, social.TimeOf(who.TokenID), who.TokenID)
		if err != nil {
			return err
		}
		surplus, err := s.surplusGrants(tx, who, app.ID)
		if err != nil {
			return err
		}
		w.Mutations = append(append(w.Mutations, surplus...), put)
		_, err = s.rows.Write(tx, w)
		return err
	})
	switch {
	case errors.Is(err, store.ErrExists):
		return "", ErrGranted
	case err != nil:
		return "", err
	}
	return token, nil
}

// grant returns a token for an app, and the mutation that makes it valid.
func (s *Service) grant(who social.Identity, app social.AuthorizedApp) (string, store.Mutation) {
	who.App, who.Scopes = app.ID, social.Scopes(strings.Join(app.Scopes, " "))
	token, digest := s.issue(who)
	return token, store.Mutation{
		Key: schema.Grant(who.User, who.TokenID), Op: store.Put,
		Value:  schema.Document(schema.GrantRecord{App: app, Generation: who.Generation, AuthorizedBy: who.AuthorizedBy}),
		Fields: []store.FieldValue{{ID: schema.FieldTokenDigests, Value: digest}},
	}
}

// surplusGrants returns the removals of grants of earlier generations. If the account is at the
// limit, it also revokes the oldest grant, preferring one of the same app.
func (s *Service) surplusGrants(ctx context.Context, who social.Identity, app string) (ms []store.Mutation, _ error) {
	entries, err := s.rows.Scan(ctx, schema.Of(schema.FamilyGrant, who.User, "", false, maxGrants))
	if err != nil {
		return nil, fmt.Errorf("read grants: %w", err)
	}
	apps := make([]string, len(entries))
	for i, e := range entries {
		g, err := schema.DecodeDocument[schema.GrantRecord](e.Row)
		if apps[i] = g.App.ID; err == nil && g.Generation < who.Generation {
			ms = append(ms, store.Mutation{Key: e.Key, Op: store.Remove})
		}
	}
	if len(entries)-len(ms) < maxGrants {
		return ms, nil
	}
	oldest := entries[max(slices.Index(apps, app), 0)].Key
	return []store.Mutation{{Key: oldest, Op: store.Remove}, {Key: schema.Revoked(who.User, schema.Other(oldest)), Op: store.Put}}, nil
}

// Claims returns the identity in a token, without checking whether it is still valid. ok is false
// if the cluster did not issue it.
func (s *Service) Claims(token string) (who social.Identity, ok bool) {
	t, err := s.decrypt(token)
	if err != nil {
		return who, false
	}
	return t.Identity, true
}

// CreateForApp is like Create, but does not log in: the caller grants access to the returned
// identity, whose TokenID is the account's id, by which ResendConfirmation knows the token. The e-mail
// address may be empty.
func (s *Service) CreateForApp(ctx context.Context, n social.NewUser, address string) (social.Identity, error) {
	n.Email, n.Key = address, "" // a repeated sign-up would log in
	session, err := s.Create(ctx, n)
	if err != nil {
		return social.Identity{}, err
	}
	who, _ := s.Claims(session.Token)
	// The app may use its token on any node at once, so the account must reach all owners.
	w := store.Write{Mutations: []store.Mutation{{Key: schema.LogIn(who.User, who.TokenID), Op: store.Remove}}}
	if err := consistency.WriteEverywhere(ctx, s.rows, w); err != nil {
		return social.Identity{}, fmt.Errorf("remove the first login of %s: %w", who.User, err)
	}
	return social.Identity{User: who.User, TokenID: who.User}, nil
}
