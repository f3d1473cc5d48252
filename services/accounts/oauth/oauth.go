// Package oauth is the OAuth 2 authorization server: it registers apps, and issues and revokes
// their tokens. It is independent of HTTP. Passwords and account tokens belong to services/accounts/users.
// DESIGN.md explains how every step works on any node.
package oauth

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/secrets"
	"grapevine/services/social"
	"grapevine/store"
)

// Users is what the service needs of services/accounts/users.
type Users interface {
	CheckPassword(ctx context.Context, name, password string) (social.Identity, error)
	CheckCode(ctx context.Context, who social.Identity, code string) error
	SecondFactorChallenge(ctx context.Context, who social.Identity) (social.WebAuthnOptions, error)
	CheckLogInToken(ctx context.Context, token string) (social.Identity, error)
	CreateForApp(ctx context.Context, n social.NewUser, address string) (social.Identity, error)
	Grant(ctx context.Context, who social.Identity, app social.AuthorizedApp) (token string, err error)
	Claims(token string) (who social.Identity, ok bool)
	LogOut(ctx context.Context, who social.Identity) error
}

// Config is what the service needs.
type Config struct {
	Rows  store.Rows
	Users Users
	// Secrets signs codes, tickets and client tokens.
	Secrets *secrets.Keyring
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service is the authorization server. It is safe for concurrent use.
type Service struct {
	cfg Config
	// writes limits, by client address, the rows that can be added without an account.
	writes *ratelimit.Limiter
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg: cfg, writes: ratelimit.New(100, 6*time.Second, "too many apps were registered or revoked from your address")}
}

// The error codes of RFC 6749.
const (
	InvalidRequest          = "invalid_request"
	InvalidClient           = "invalid_client"
	InvalidGrant            = "invalid_grant"
	InvalidScope            = "invalid_scope"
	UnauthorizedClient      = "unauthorized_client"
	UnsupportedGrantType    = "unsupported_grant_type"
	UnsupportedResponseType = "unsupported_response_type"
	AccessDenied            = "access_denied"
)

// Error is an error with an OAuth error code.
type Error struct {
	Code        string
	Description string
}

func (e *Error) Error() string { return e.Code + ": " + e.Description }

func errorf(code, format string, args ...any) error {
	return &Error{Code: code, Description: fmt.Sprintf(format, args...)}
}

var encoding = base64.RawURLEncoding.Strict()

// sign returns fields, which must not contain line breaks, with a signature. The signature also
// covers the bound values, which are not in the result, so the verifier must know them.
func (s *Service) sign(fields []string, bound ...string) string {
	payload := encoding.EncodeToString([]byte(strings.Join(fields, "\n")))
	return payload + "." + signatureOf(s.cfg.Secrets.Load().Current(), payload, bound)
}

// verify returns the fields of a result of sign, or nil.
func (s *Service) verify(signed string, bound ...string) []string {
	payload, signature, _ := strings.Cut(signed, ".")
	fields, err := encoding.DecodeString(payload)
	if err != nil || !slices.ContainsFunc(s.cfg.Secrets.Load().Accepted(), func(secret secrets.Secret) bool {
		return hmac.Equal([]byte(signature), []byte(signatureOf(secret, payload, bound)))
	}) {
		return nil
	}
	return strings.Split(string(fields), "\n")
}

func signatureOf(secret secrets.Secret, payload string, bound []string) string {
	mac := hmac.New(sha256.New, secret.Key("oauth"))
	mac.Write(fmt.Appendf(nil, "%q %q", payload, bound))
	return encoding.EncodeToString(mac.Sum(nil)[:20])
}

// hash is the S256 method of PKCE. It also protects stored client secrets, which are random.
func hash(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return encoding.EncodeToString(sum[:])
}

// newID returns an id in the slot of another.
func (s *Service) newID(relatedID string) string {
	slot, _ := social.SlotOf(relatedID)
	return social.NewID(slot, s.cfg.Now())
}

// age returns how long ago an id was created.
func (s *Service) age(id string) time.Duration { return s.cfg.Now().Sub(social.TimeOf(id)) }
