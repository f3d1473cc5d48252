package oauth

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"time"

	"grapevine/services/accounts/users"
	"grapevine/services/social"
)

// codeLife is the lifetime of a code (RFC 6749, 4.1.2) and of a ticket.
const codeLife = 10 * time.Minute

// AuthorizationRequest holds the parameters with which an app sends a user to the consent page.
type AuthorizationRequest struct {
	ResponseType, ClientID, RedirectURI, Scope string
	CodeChallenge, CodeChallengeMethod         string
}

// Authorization is a valid request, which waits for the consent of an account.
type Authorization struct {
	App         App
	RedirectURI string
	Scopes      social.Scopes
	challenge   string
}

// Authorize validates a request for a code. An invalid request results in an Error.
func (s *Service) Authorize(ctx context.Context, r AuthorizationRequest) (Authorization, error) {
	app, err := s.App(ctx, r.ClientID)
	digest, malformed := encoding.DecodeString(r.CodeChallenge)
	pkce := r.CodeChallenge != "" || r.CodeChallengeMethod != ""
	switch {
	case social.KindOf(err) == social.NotFound:
		err = errorf(InvalidClient, "%v", err)
	case err != nil:
	case !app.redirectsTo(r.RedirectURI):
		err = errorf(InvalidRequest, "redirect_uri must be one of those that the app registered; only the port of http://127.0.0.1 or http://[::1] may differ")
	case r.ResponseType != "code":
		err = errorf(UnsupportedResponseType, "response_type must be code")
	case pkce && r.CodeChallengeMethod != "S256":
		err = errorf(InvalidRequest, "code_challenge_method must be S256")
	case pkce && (malformed != nil || len(digest) != sha256.Size):
		err = errorf(InvalidRequest, "code_challenge must be the SHA-256 of the verifier, in base64url without padding")
	}
	if err != nil {
		return Authorization{}, err
	}
	scopes, err := app.allowed(r.Scope)
	return Authorization{App: app, RedirectURI: r.RedirectURI, Scopes: scopes, challenge: r.CodeChallenge}, err
}

// Credentials holds what a user enters to log in.
type Credentials struct {
	Name, Password string // the name is a username or an e-mail address
	Code           string // of the second factor
	Ticket         string // of an earlier Consent, in place of Name and Password
}

// Consent is the outcome of a login on the consent page.
type Consent struct {
	User string
	Code string // for the app
	// Ticket is set, along with an error, if the password was right but the second factor was not.
	Ticket string
	// Passkeys comes with Ticket if the account has any.
	Passkeys social.WebAuthnOptions
}

// Consent logs in and records the account's consent to an authorization. It returns the same errors
// as a login.
func (s *Service) Consent(ctx context.Context, a Authorization, c Credentials) (Consent, error) {
	who, err := s.firstFactor(ctx, a, c)
	if err != nil {
		return Consent{}, err
	}
	if err := s.cfg.Users.CheckCode(ctx, who, c.Code); err != nil {
		if e, ok := errors.AsType[*social.Error](err); ok && e.Kind == social.Unauthenticated && e.Field == "" {
			return Consent{}, err // the password is no longer valid
		}
		options, _ := s.cfg.Users.SecondFactorChallenge(ctx, who) // codes work without it
		return Consent{Ticket: s.seal("ticket", who, a), Passkeys: options}, err
	}
	return s.consent(who, a), nil
}

// ConsentLoggedIn is Consent for a user who has the token of a login. It fails with Unauthenticated for
// any other token, so an app can neither authorize another app nor widen its own scopes.
func (s *Service) ConsentLoggedIn(ctx context.Context, a Authorization, token string) (Consent, error) {
	who, err := s.cfg.Users.CheckLogInToken(ctx, token)
	if err != nil {
		return Consent{}, err
	}
	return s.consent(who, a), nil
}

func (s *Service) consent(who social.Identity, a Authorization) Consent {
	who.TokenID = s.newID(who.User)
	return Consent{User: who.User, Code: s.seal("code", who, a)}
}

func (s *Service) firstFactor(ctx context.Context, a Authorization, c Credentials) (social.Identity, error) {
	if c.Ticket == "" {
		who, err := s.cfg.Users.CheckPassword(ctx, c.Name, c.Password)
		who.TokenID = s.newID(who.User)
		return who, err
	}
	who, ok := s.unseal("ticket", c.Ticket, a)
	if !ok {
		return who, social.Errorf(social.Unauthenticated, "the login took too long; enter your password again").
			WithCode(social.CodeLoginExpired)
	}
	return who, nil
}

// seal returns a code or a ticket. It is valid for one app, redirect URI and PKCE challenge, until
// codeLife after the time in who.TokenID.
func (s *Service) seal(kind string, who social.Identity, a Authorization) string {
	fields := []string{who.User, who.TokenID, who.Generation, string(a.Scopes)}
	if who.AuthorizedBy != "" {
		fields = append(fields, who.AuthorizedBy)
	}
	return s.sign(fields, kind, a.App.ID, a.RedirectURI, a.challenge)
}

func (s *Service) unseal(kind, sealed string, a Authorization) (who social.Identity, ok bool) {
	f := s.verify(sealed, kind, a.App.ID, a.RedirectURI, a.challenge)
	if len(f) < 4 || s.age(f[1]) > codeLife {
		return who, false
	}
	who = social.Identity{User: f[0], TokenID: f[1], Generation: f[2], Scopes: social.Scopes(f[3])}
	if len(f) > 4 {
		who.AuthorizedBy = f[4]
	}
	return who, true
}

// validVerifier matches a PKCE verifier (RFC 7636, 4.1). A shorter one could be guessed from its
// challenge.
var validVerifier = regexp.MustCompile(`^[A-Za-z0-9._~-]{43,128}$`)

// Exchange exchanges a code for a token, once. A second use revokes that token, since either use
// may come from an attacker (RFC 6749, 4.1.2). The verifier is empty unless the app sent a PKCE
// challenge.
func (s *Service) Exchange(ctx context.Context, app App, code, redirectURI, verifier string) (Token, error) {
	if code == "" || redirectURI == "" {
		return Token{}, errorf(InvalidRequest, "send code, and the redirect_uri for which it was issued")
	}
	a := Authorization{App: app, RedirectURI: redirectURI}
	if verifier != "" {
		if !validVerifier.MatchString(verifier) {
			return Token{}, errorf(InvalidGrant, "code_verifier must have 43 to 128 letters, digits or characters of -._~")
		}
		a.challenge = hash(verifier)
	}
	who, ok := s.unseal("code", code, a)
	if !ok {
		return Token{}, errorf(InvalidGrant, "the code is wrong or has expired, or was issued for another app, redirect_uri or code_verifier")
	}
	token, err := s.grant(ctx, app, who, who.Scopes)
	if !errors.Is(err, users.ErrGranted) {
		return token, asGrantError(err)
	}
	who.App = app.ID
	if err := s.cfg.Users.LogOut(ctx, who); err != nil {
		return Token{}, fmt.Errorf("revoke the token of a reused code: %w", err)
	}
	return Token{}, errorf(InvalidGrant, "the code was used before, so its token has been revoked; authorize the app again")
}
