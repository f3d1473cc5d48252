package users

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
)

// repeated logs in to the account that an earlier sign-up with the same key made, if any.
// The key is stored with the claim to the name, and removed with it. A sign-up that was
// interrupted between the claim and the account is completed.
func (s *Service) repeated(ctx context.Context, n social.NewUser) (social.Session, bool, error) {
	if n.Key == "" {
		return social.Session{}, false, nil
	}
	id, read, err := s.claimedWith(ctx, n)
	if err != nil || id == "" {
		return social.Session{}, false, err
	}
	keys := []store.Key{schema.User(id), schema.Credential(id), schema.Departed(id)}
	rows, err := s.rows.GetMany(read, keys)
	if err != nil {
		return social.Session{}, false, fmt.Errorf("read account %s: %w", id, err)
	}
	switch {
	case !rows[0].Exists() && rows[1].Exists(), rows[2].Exists():
		return social.Session{}, false, nil // it was deleted
	case !rows[0].Exists():
		session, err := s.resume(ctx, n, id)
		if !errors.Is(err, store.ErrExists) {
			return session, err == nil, err
		}
		// A concurrent request with the same key has just created it.
		if rows, err = txn.Get(ctx, s.rows, keys...); err != nil {
			return social.Session{}, false, fmt.Errorf("read account %s: %w", id, err)
		}
	}
	a, err := accountOf(id, rows)
	// A repeated sign-up must not bypass the checks of a login. If they apply, the name is reported
	// as taken.
	if err != nil || a.user.Name() != n.Username || s.permit(ctx, a, attempt{intent: toRepeatSignUp}) != nil {
		return social.Session{}, false, err
	}
	return s.replaySignUp(ctx, n, a)
}

// claimedWith returns the id of the account for which the key claimed the name, "" if there is
// none, and the context in which to read it. It uses a quorum if one is reachable, because clients
// mostly retry when a node has failed.
func (s *Service) claimedWith(ctx context.Context, n social.NewUser) (id string, read context.Context, err error) {
	read = consistency.Majority(ctx)
	row, err := s.rows.Get(read, schema.Name(n.Username))
	if errors.Is(err, store.ErrUnavailable) {
		read = ctx
		row, err = s.rows.Get(read, schema.Name(n.Username))
	}
	if errors.Is(err, store.ErrNotFound) || errors.Is(err, store.ErrUnavailable) {
		return "", read, nil
	}
	if err != nil {
		return "", read, fmt.Errorf("read name %s: %w", n.Username, err)
	}
	return claimantWith(row, n.Key), read, nil
}

// claimantWith returns the id in the row of a name if a key has made that claim, and otherwise "".
func claimantWith(name crdt.Row, key string) string {
	first, _ := name.First()
	noted, ok := name.Field(schema.FieldClaimKey)
	if id := string(first.Value); ok && bytes.Equal(noted.Value, schema.ClaimKey(id, key)) {
		return id
	}
	return ""
}

// replaySignUp logs in to an account that was already created with the key. It writes as the first
// request did, so it waits for as many copies as the client requests, and the client's session sees
// the account on any node.
func (s *Service) replaySignUp(ctx context.Context, n social.NewUser, a account) (social.Session, bool, error) {
	ok, err := s.hasPassword(ctx, a, n.Password)
	if err != nil {
		return social.Session{}, false, err
	}
	if !ok {
		return social.Session{}, false, &social.Error{
			Kind: social.Conflict, Code: social.CodeIdempotencyKeyReused, Field: "Idempotency-Key",
			Detail: "the key was used with a different password, or the password has changed since; log in, or use a new key",
		}
	}
	session, who := s.session(a.user, a.Generation, nil)
	_, err = s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{recorded(who, n.Device), {
		Key: schema.User(a.user.ID), Op: store.Update, If: store.IfExists,
		Fields: []store.FieldValue{{ID: schema.FieldSignedUp, Value: []byte{1}}},
	}}})
	if err != nil {
		return social.Session{}, false, fmt.Errorf("renew sign-up of %s: %w", a.user.ID, err)
	}
	return session, true, nil
}

// resume creates the account for the claim of an interrupted sign-up, or fails with store.ErrExists.
func (s *Service) resume(ctx context.Context, n social.NewUser, id string) (social.Session, error) {
	var phc string
	if n.External.ID == "" {
		var err error
		if phc, err = s.passwords.hash(ctx, n.Password); err != nil {
			return social.Session{}, err
		}
	}
	u := social.User{
		ID: id, Username: n.Username, DisplayName: n.DisplayName, Bio: n.Bio, Data: n.Data,
		CreatedAt: social.TimeOf(id).Truncate(time.Millisecond),
	}
	// The claim belongs to the earlier request: this one must not release it.
	return s.open(ctx, n, u, phc, causal.Dot{})
}
