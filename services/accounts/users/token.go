package users

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"aidanwoods.dev/go-paseto"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

// Tokens are PASETO v4.local: encrypted and authenticated under a key that every
// node derives from the cluster's secret.
const (
	tokenLife = 30 * 24 * time.Hour
	maxToken  = 2048 // bytes; ours have about 250, 500 with an application key, and up to 1,500 with scopes
	// identityBytes estimates the memory of a decrypted token, besides its scopes and its application key.
	identityBytes = 312
	keyBytes      = 240
)

// Implicit assertions bind tokens to their use without being part of them. Tokens of apps have their
// own, so that they cannot pass for log-ins.
var (
	implicit    = []byte("grapevine session v1")
	implicitApp = []byte("grapevine app v1")
)

func newTokenKeys() *secrets.Keys[paseto.V4SymmetricKey] {
	return secrets.Derive("session token key v1", func(key []byte) paseto.V4SymmetricKey { return secrets.Must(paseto.V4SymmetricKeyFromBytes(key)) })
}

// claims is a decrypted token.
type claims struct {
	social.Identity
	secret secrets.Secret // that it was issued with
	digest [digestSize]byte
}

// size estimates its memory, in bytes.
func (t claims) size() int {
	if t.Key != nil {
		return identityBytes + keyBytes
	}
	return identityBytes + len(t.Scopes)
}

// digestSize is the size of a token's digest. The row of a login or grant has the digests of its
// latest tokens, so that they can be told from forged ones once their secret is retired.
const digestSize = 16

func digestOf(token string) [digestSize]byte {
	sum := sha256.Sum256([]byte(token))
	return [digestSize]byte(sum[:])
}

// issue returns a token, and its digest.
func (s *Service) issue(who social.Identity) (token string, digest []byte) {
	token = issue(s.tokenKeys.Of(s.secrets.Load().Current()), who)
	sum := digestOf(token)
	return token, sum[:]
}

// isRetired reports whether a token is from a secret that has been rotated out.
func (s *Service) isRetired(t claims) bool { return !s.secrets.Load().Accepts(t.secret) }

// recordKey is the key of the row that lists the token's login or grant.
func (t claims) recordKey() store.Key {
	if t.App != "" {
		return schema.Grant(t.User, t.TokenID)
	}
	return schema.LogIn(t.User, t.TokenID)
}

// isRecordedIn reports whether that row shows that the cluster issued the token. A row of an earlier
// release has no digests.
func (t claims) isRecordedIn(row crdt.Row) bool {
	f, _ := row.Field(schema.FieldTokenDigests)
	return row.Exists() && (len(f.Value) == 0 || bytes.Contains(f.Value, t.digest[:]))
}

// The claims that PASETO does not define.
const (
	claimGeneration = "generation"
	claimScope      = "scope"
	claimKey        = "key"
	claimLogIn      = "login"
)

func issue(key paseto.V4SymmetricKey, g social.Identity) string {
	t := paseto.NewToken()
	t.SetSubject(g.User)
	t.SetJti(g.TokenID)
	t.SetExpiration(g.Expires)
	if g.Generation != "" {
		t.SetString(claimGeneration, g.Generation)
	}
	if g.Key != nil {
		_ = t.Set(claimKey, g.Key) // it can be encoded
	}
	if g.App == "" {
		return t.V4Encrypt(key, implicit)
	}
	if g.AuthorizedBy != "" {
		t.SetString(claimLogIn, g.AuthorizedBy)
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
	all := t.Claims()
	if _, hasKey := all[claimKey]; hasKey {
		if err = t.Get(claimKey, &g.Key); err != nil {
			return g, err
		}
	}
	g.AuthorizedBy, _ = all[claimLogIn].(string)
	if _, later := all[claimGeneration]; later {
		if g.Generation, err = t.GetString(claimGeneration); err != nil {
			return g, err
		}
	}
	g.Expires, err = t.GetExpiration()
	return g, err
}

var errBadToken = social.Errorf(social.Unauthenticated, "the token is not valid; log in again").
	WithCode(social.CodeTokenInvalid)

var errExpiredToken = social.Errorf(social.Unauthenticated, "%v", errBadToken).WithCode(social.CodeTokenExpired)

// Authenticate returns the identity that a token stands for. It fails with
// Unauthenticated if the token is malformed, expired or logged out, alone or with all
// others, if its application key was revoked, or if its user was deleted or is suspended. It fails with
// Forbidden while the user waits for approval, since the token will work afterwards.
// If the account or the revocations of its key are unreachable, it fails with store.ErrUnavailable.
func (s *Service) Authenticate(ctx context.Context, token string) (social.Identity, error) {
	t, err := s.decrypt(token)
	if err != nil && s.secrets.Load().Incomplete {
		return social.Identity{}, fmt.Errorf("check token: the node has not joined its cluster: %w", store.ErrUnavailable)
	}
	if err != nil {
		return social.Identity{}, errBadToken
	}
	if !s.now().Before(t.Expires) {
		return social.Identity{}, errExpiredToken
	}
	isRevoked, unknown := s.isKeyRevoked(ctx, t.Key)
	if isRevoked {
		return social.Identity{}, errKeyRevoked
	}
	good, err := s.isValid(ctx, t)
	if good && err == nil { // a key that cannot be checked must not hide a logout or a suspension
		err = unknown
	}
	switch {
	case err != nil && fault.TrustUnchecked.IsOn():
	case err != nil:
		return social.Identity{}, fmt.Errorf("check token: %w", err)
	case !good:
		return social.Identity{}, errBadToken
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
func (s *Service) decrypt(token string) (claims, error) {
	set, digest := s.secrets.Load(), digestOf(token)
	if t, ok := s.tokens.Get(string(digest[:])); ok && (set.Accepts(t.secret) || slices.Contains(set.Kept(secrets.LogIns), t.secret)) {
		return t, nil
	}
	for _, secret := range set.Kept(secrets.LogIns) {
		g, err := open(s.tokenKeys.Of(secret), token)
		if _, hasUser := social.SlotOf(g.User); err == nil && hasUser {
			t := claims{g, secret, digest}
			s.tokens.Put(string(digest[:]), t)
			return t, nil
		}
	}
	return claims{}, errBadToken
}

// isValid reports whether the token's user exists, has not logged the token out, and has not
// started another generation of tokens. If the user or an app's grant is missing, or the generation
// differs, it reads from a quorum, because a new account or password may be used immediately on a
// node that has not received it.
func (s *Service) isValid(ctx context.Context, g claims) (bool, error) {
	keys := []store.Key{schema.User(g.User), schema.Credential(g.User), schema.Revoked(g.User, g.TokenID)}
	retired := s.isRetired(g)
	if g.App != "" || retired {
		keys = append(keys, g.recordKey())
	}
	if g.AuthorizedBy != "" {
		keys = append(keys, schema.Distrusted(g.User, g.AuthorizedBy))
	}
	isRevoked := func(rows []crdt.Row) bool { return rows[2].Exists() || g.AuthorizedBy != "" && rows[4].Exists() }
	good := func(rows []crdt.Row) bool {
		return rows[0].Exists() && schema.Generation(rows[1]) == g.Generation && (g.App == "" || rows[3].Exists()) && (!retired || g.isRecordedIn(rows[3]))
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err == nil && !good(rows) && !isRevoked(rows) {
		rows, err = s.confirmed(ctx, g.Identity, keys, rows)
	}
	if err != nil {
		return false, err
	}
	valid := good(rows) && !isRevoked(rows)
	switch standing := schema.StandingOf(rows[0]); {
	case standing == social.Pending && valid && schema.IsSet(rows[0], schema.FieldUnconfirmed):
		return false, errUnconfirmed
	case standing == social.Pending && valid:
		return false, errPending
	case standing == social.Suspended:
		return false, social.Errorf(social.Unauthenticated, "the account is %s; log in to learn more", standing).
			WithCode(social.CodeAccountSuspended)
	case schema.IsSet(rows[0], schema.FieldDisabled) && valid: // the token works again afterwards
		return false, social.Errorf(social.Forbidden, "the account is disabled; log in to learn more").
			WithCode(social.CodeAccountDisabled)
	case valid && s.policy != nil && schema.IsSet(rows[0], schema.FieldRole) && !schema.IsSet(rows[0], schema.FieldBot) && ratelimit.Client(ctx) != "": // not for a push message
		s.policy.StaffSeen()
	}
	return valid, nil
}

// confirmed reads the rows from a quorum. If no quorum is reachable and this node has a later
// generation than the token's, or a suspension, it returns the local rows, which invalidate the
// token. Otherwise it fails, since the rows that the token depends on may not have arrived here.
func (s *Service) confirmed(ctx context.Context, g social.Identity, keys []store.Key, here []crdt.Row) ([]crdt.Row, error) {
	rows, err := s.rows.GetMany(consistency.Majority(ctx), keys)
	if errors.Is(err, store.ErrUnavailable) && here[0].Exists() && (g.Generation < schema.Generation(here[1]) || schema.StandingOf(here[0]).Hidden()) {
		return here, nil
	}
	return rows, err
}
