package oldids

import (
	"context"
	"crypto/cipher"
	"crypto/sha256"
	"fmt"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// A token of the other server stands for one of ours, which is checked and revoked like any other. That is
// encrypted with the old one, so disks and backups reveal neither.

func cipherOf(token string) cipher.AEAD {
	key := sha256.Sum256([]byte("foreign token\x00" + token))
	return secrets.GCM(key[:])
}

// PutToken returns the mutation that makes a token of the other server stand for one of ours.
func PutToken(theirs, ours string) store.Mutation {
	return schema.PutForeign(schema.ForeignToken, theirs, schema.ForeignEntry{Sealed: cipherOf(theirs).Seal(nil, nil, []byte(ours), nil)})
}

// isTheirs reports whether a token or a client_id may be Mastodon's. Our tokens have a dot, and our ids are shorter.
func isTheirs(token string) bool {
	return len(token) > idLength && !strings.Contains(token, ".")
}

func open(token string, e schema.ForeignEntry) string {
	if ours, err := cipherOf(token).Open(nil, nil, e.Sealed, nil); err == nil {
		return string(ours)
	}
	return token
}

// Token returns our token for one of the other server. It returns anything else unchanged. One that may not have
// been copied yet, or cannot be looked up, is not called invalid, since an app would then log out.
func (m *Map) Token(ctx context.Context, token string) (string, error) {
	if m == nil || !isTheirs(token) {
		return token, nil
	}
	e, err := m.Lookup(ctx, schema.ForeignToken, token)
	switch {
	case err != nil || e.Sealed != nil:
	case m.Known().Copying:
		err = social.ErrCopying
	case !m.rules.IsLoaded():
		err = fmt.Errorf("read the settings: %w", store.ErrUnavailable)
	}
	return open(token, e), err
}

// KnownToken is Token without reading.
func (m *Map) KnownToken(token string) string {
	if !isTheirs(token) || !m.Known().Exists() {
		return token
	}
	e, _ := m.found.Get(cacheKey(m.Known(), schema.Foreign(schema.ForeignToken, token)))
	return open(token, e)
}

// Client returns the id of the app with a client_id of the other server. It returns anything else unchanged.
func (m *Map) Client(ctx context.Context, id string) (string, error) {
	if !isTheirs(id) {
		return id, nil
	}
	e, err := m.Lookup(ctx, schema.ForeignClient, id)
	if e.ID == "" {
		return id, err
	}
	return e.ID, nil
}

// Authenticator finds the account of a token.
type Authenticator interface {
	Authenticate(ctx context.Context, token string) (social.Identity, error)
}

// Accepting returns an Authenticator that also accepts the tokens of the other server.
func (m *Map) Accepting(ours Authenticator) Authenticator { return accepting{m, ours} }

type accepting struct {
	names *Map
	ours  Authenticator
}

func (a accepting) Authenticate(ctx context.Context, token string) (social.Identity, error) {
	token, err := a.names.Token(ctx, token)
	if err != nil {
		return social.Identity{}, err
	}
	return a.ours.Authenticate(ctx, token)
}
