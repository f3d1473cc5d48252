package users

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"aidanwoods.dev/go-paseto"
	"github.com/maypok86/otter/v2"
	"github.com/maypok86/otter/v2/stats"

	"grapevine/crdt"
	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Tokens are PASETO v4.local: encrypted and authenticated under a key that every
// node derives from the cluster's secret.
const (
	tokenLife       = 30 * 24 * time.Hour
	maxToken        = 2048 // bytes; ours have about 250, and up to 1,500 with scopes
	maxCachedTokens = 16384
)

// Implicit assertions bind tokens to their use without being part of them. Tokens of apps have their
// own, so that they cannot pass for log-ins.
var (
	implicit    = []byte("grapevine session v1")
	implicitApp = []byte("grapevine app v1")
)

func tokenKey(secret [32]byte) (paseto.V4SymmetricKey, error) {
	derived, err := hkdf.Key(sha256.New, secret[:], nil, "grapevine session token key v1", 32)
	if err != nil {
		return paseto.V4SymmetricKey{}, fmt.Errorf("derive token key: %w", err)
	}
	return paseto.V4SymmetricKeyFromBytes(derived)
}

// The claims that PASETO does not define.
const (
	claimGeneration = "generation"
	claimScope      = "scope"
)

func issue(key paseto.V4SymmetricKey, g social.Identity) string {
	t := paseto.NewToken()
	t.SetSubject(g.User)
	t.SetJti(g.TokenID)
	t.SetExpiration(g.Expires)
	if g.Generation != "" {
		t.SetString(claimGeneration, g.Generation)
	}
	if g.App == "" {
		return t.V4Encrypt(key, implicit)
	}
	t.SetAudience(g.App)
	t.SetString(claimScope, string(g.Scopes))
	return t.V4Encrypt(key, implicitApp)
}

// open decrypts a token. It does not check the expiry.
func open(key paseto.V4SymmetricKey, token string) (g social.Identity, err error) {
	if len(token) > maxToken {
		return g, errors.New("token too long")
	}
	parser := paseto.NewParserWithoutExpiryCheck()
	t, err := parser.ParseV4Local(key, token, implicit)
	if err != nil {
		if t, err = parser.ParseV4Local(key, token, implicitApp); err != nil {
			return g, err
		}
		if g.App, err = t.GetAudience(); err != nil {
			return g, err
		}
		if err = t.Get(claimScope, &g.Scopes); err != nil {
			return g, err
		}
	}
	if g.User, err = t.GetSubject(); err != nil {
		return g, err
	}
	if g.TokenID, err = t.GetJti(); err != nil {
		return g, err
	}
	if _, later := t.Claims()[claimGeneration]; later {
		if g.Generation, err = t.GetString(claimGeneration); err != nil {
			return g, err
		}
	}
	g.Expires, err = t.GetExpiration()
	return g, err
}

// tokenCache holds decrypted tokens, by hash, and when the store last confirmed them.
// changes counts, per group of slots, the changes to accounts and revocations: a
// confirmation is valid while the count stays the same.
type tokenCache struct {
	opened  *otter.Cache[[sha256.Size]byte, *openedToken]
	changes [4096]atomic.Uint64
}

type openedToken struct {
	social.Identity
	slot store.Slot
	// validAt is one more than the change count at which the store confirmed the token, 0 for
	// never.
	validAt atomic.Uint64
}

func newTokenCache() (*tokenCache, error) {
	opened, err := otter.New(&otter.Options[[sha256.Size]byte, *openedToken]{
		MaximumSize:   maxCachedTokens,
		StatsRecorder: stats.NewCounter(),
		Executor:      func(fn func()) { fn() }, // start no background goroutines
	})
	if err != nil {
		return nil, fmt.Errorf("create token cache: %w", err)
	}
	return &tokenCache{opened: opened}, nil
}

func (c *tokenCache) count(s store.Slot) *atomic.Uint64 { return &c.changes[int(s)%len(c.changes)] }

// Invalidate implements store.Invalidator. It must be called for every change applied on
// this node.
func (s *Service) Invalidate(keys []store.Key) {
	for _, k := range keys {
		switch k.Family {
		case schema.FamilyUser, schema.FamilyCredential, schema.FamilyRevoked:
			s.tokens.count(k.Slot).Add(1)
		}
	}
}

var errBadToken = social.Errorf(social.Unauthenticated, "the token is not valid; log in again")

// Authenticate returns the identity that a token stands for. It fails with
// Unauthenticated if the token is malformed, expired or logged out, alone or with all
// others, or if its user was deleted or is suspended. It fails with Forbidden while the user waits
// for approval, since the token will work afterwards.
func (s *Service) Authenticate(ctx context.Context, token string) (social.Identity, error) {
	t, err := s.decrypt(token)
	if err != nil || !s.now().Before(t.Expires) {
		return social.Identity{}, errBadToken
	}
	changes, current := cache.Track(ctx, s.current, s.subscriptions, t.slot, schema.FamilyUser, schema.FamilyCredential, schema.FamilyRevoked)
	changes += s.tokens.count(t.slot).Load() // after Track, which may wait for changes to arrive
	if current && t.validAt.Load() == changes+1 {
		return t.Identity, nil
	}
	good, err := s.isValid(ctx, t.Identity)
	switch {
	case errors.Is(err, store.ErrUnavailable) && (t.App == "" || s.now().Sub(social.TimeOf(t.TokenID)) < tokenLife):
		return t.Identity, nil // only recent app tokens: an older one may have been revoked long ago
	case err != nil:
		return social.Identity{}, fmt.Errorf("check token: %w", err)
	case !good:
		return social.Identity{}, errBadToken
	}
	if current {
		t.validAt.Store(changes + 1)
	}
	return t.Identity, nil
}

// AccountOf returns the id of the account that a token was issued to, or "". It reads no rows,
// so the token may no longer be valid.
func (s *Service) AccountOf(token string) string {
	t, err := s.decrypt(token)
	if err != nil {
		return ""
	}
	return t.User
}

// decrypt returns a decrypted token, from the cache if possible.
func (s *Service) decrypt(token string) (*openedToken, error) {
	hash := sha256.Sum256([]byte(token))
	if t, ok := s.tokens.opened.GetIfPresent(hash); ok {
		return t, nil
	}
	g, err := open(s.key, token)
	if err != nil {
		return nil, err
	}
	slot, ok := social.SlotOf(g.User)
	if !ok {
		return nil, errors.New("token has no user")
	}
	t := &openedToken{Identity: g, slot: store.Slot(slot)}
	s.tokens.opened.Set(hash, t)
	return t, nil
}

// isValid reports whether the token's user exists, has not logged the token out, and has not
// started another generation of tokens. If the user or an app's grant is missing, or the generation
// differs, it reads from a quorum, because a new account or password may be used immediately on a
// node that has not received it.
func (s *Service) isValid(ctx context.Context, g social.Identity) (bool, error) {
	keys := []store.Key{schema.User(g.User), schema.Credential(g.User), schema.Revoked(g.User, g.TokenID)}
	if g.App != "" {
		keys = append(keys, schema.Grant(g.User, g.TokenID))
	}
	good := func(rows []crdt.Row) bool {
		return rows[0].Exists() && schema.Generation(rows[1]) == g.Generation && (g.App == "" || rows[3].Exists())
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err == nil && !good(rows) && !rows[2].Exists() {
		rows, err = s.confirmed(ctx, g, keys, rows)
	}
	if err != nil {
		return false, err
	}
	valid := good(rows) && !rows[2].Exists()
	switch standing := schema.StandingOf(rows[0]); {
	case standing == social.Pending && valid:
		return false, errPending
	case standing == social.Suspended:
		return false, social.Errorf(social.Unauthenticated, "the account is %s; log in to learn more", standing)
	}
	return valid, nil
}

// confirmed reads the rows from a quorum. If no quorum is reachable and this node has a later
// generation than the token's, or a suspension, it returns the local rows, which invalidate the
// token. Otherwise it fails, since the rows that the token depends on may not have arrived here.
func (s *Service) confirmed(ctx context.Context, g social.Identity, keys []store.Key, here []crdt.Row) ([]crdt.Row, error) {
	rows, err := s.rows.GetMany(schema.Majority(ctx), keys)
	if errors.Is(err, store.ErrUnavailable) && here[0].Exists() && (g.Generation < schema.Generation(here[1]) || schema.StandingOf(here[0]).Hidden()) {
		return here, nil
	}
	return rows, err
}

// openedBytes estimates the memory of a decrypted token: its hash, ids and names, and the
// cache's overhead.
const openedBytes = 512

// Caches returns the service's caches by their names in the metrics.
func (s *Service) Caches() map[string]cache.Measured {
	return map[string]cache.Measured{"tokens": s.tokens}
}

// Stats implements cache.Measured.
func (c *tokenCache) Stats() cache.Stats {
	s, entries := c.opened.Stats(), c.opened.EstimatedSize()
	return cache.Stats{
		Hits: s.Hits, Misses: s.Misses, Evictions: s.Evictions,
		Entries: entries, Bytes: uint64(entries) * openedBytes,
	}
}
