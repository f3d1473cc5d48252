package oauth

import (
	"context"
	"fmt"
	"strings"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Token is the reply to a grant (RFC 6749, 5.1). It is valid until it is revoked.
type Token struct {
	AccessToken string        `json:"access_token"`
	TokenType   string        `json:"token_type"`
	Scope       social.Scopes `json:"scope"`
	CreatedAt   int64         `json:"created_at"` // Unix seconds
	User        string        `json:"-"`          // empty for a client token
}

func (s *Service) token(text, user string, scopes social.Scopes) Token {
	return Token{AccessToken: text, TokenType: "Bearer", Scope: scopes, CreatedAt: s.cfg.Now().Unix(), User: user}
}

// grant returns a token for an account that has logged in.
func (s *Service) grant(ctx context.Context, app App, who social.Identity, scopes social.Scopes) (Token, error) {
	if err := s.keep(ctx, app); err != nil {
		return Token{}, err
	}
	text, err := s.cfg.Users.Grant(ctx, who, social.AuthorizedApp{ID: app.ID, Name: app.Name, Website: app.Website, Scopes: scopes.List()})
	if err != nil {
		return Token{}, err
	}
	return s.token(text, who.User, scopes), nil
}

// asGrantError converts a rejected login to InvalidGrant.
func asGrantError(err error) error {
	if kind := social.KindOf(err); kind == social.Unauthenticated || kind == social.Forbidden {
		return errorf(InvalidGrant, "%v", err)
	}
	return err
}

// PasswordGrant logs in, with the same rules and limits as any other login, and returns a token for
// an app.
func (s *Service) PasswordGrant(ctx context.Context, app App, scope string, c Credentials) (Token, error) {
	if c.Name == "" || c.Password == "" {
		return Token{}, errorf(InvalidRequest, "send username and password")
	}
	scopes, err := app.allowed(scope)
	if err != nil {
		return Token{}, err
	}
	who, err := s.cfg.Users.CheckPassword(ctx, c.Name, c.Password)
	if err == nil {
		err = s.cfg.Users.CheckCode(ctx, who, c.Code)
	}
	if err != nil {
		return Token{}, asGrantError(err)
	}
	who.TokenID = s.newID(who.User)
	token, err := s.grant(ctx, app, who, scopes)
	return token, asGrantError(err)
}

// SignUp creates an account for the app that a token was issued to, and returns a token with the same
// scopes. The e-mail address may be empty. If the account needs approval, the token works only
// after that.
func (s *Service) SignUp(ctx context.Context, client social.Identity, n social.NewUser, address string) (Token, error) {
	if client.App == "" {
		return Token{}, social.Errorf(social.Forbidden, "signing up needs the token of an app; get one with the grant client_credentials")
	}
	if err := client.Need("write:accounts"); err != nil {
		return Token{}, err
	}
	app, err := s.App(ctx, client.App)
	if err != nil {
		return Token{}, err
	}
	who, err := s.cfg.Users.CreateForApp(ctx, n, address)
	if err != nil {
		return Token{}, err
	}
	return s.grant(ctx, app, who, client.Scopes)
}

// ClientGrant returns a client token, which identifies an app without an account. Nothing is
// stored.
func (s *Service) ClientGrant(app App, scope string) (Token, error) {
	scopes, err := app.allowed(scope)
	if err != nil {
		return Token{}, err
	}
	return s.token(s.ClientToken(social.Identity{App: app.ID, TokenID: s.newID(app.ID), Scopes: scopes}), "", scopes), nil
}

// ClientToken returns the client token for an identity, without any check.
func (s *Service) ClientToken(who social.Identity) string {
	return social.ClientTokenPrefix + s.sign([]string{who.App, who.TokenID, string(who.Scopes)}, "client")
}

// claims returns the identity in a token of any kind, and false if the cluster did not issue it.
func (s *Service) claims(token string) (who social.Identity, ok bool) {
	signed, isClient := strings.CutPrefix(token, social.ClientTokenPrefix)
	if !isClient {
		return s.cfg.Users.Claims(token)
	}
	f := s.verify(signed, "client")
	if len(f) != 3 {
		return who, false
	}
	return social.Identity{App: f[0], TokenID: f[1], Scopes: social.Scopes(f[2])}, true
}

var errBadToken = social.Errorf(social.Unauthenticated, "the access token is not valid; get a new one").
	WithCode(social.CodeTokenInvalid)

// AuthenticateClient returns the identity of a client token, which is anonymous. It fails with
// Unauthenticated if the token is invalid.
func (s *Service) AuthenticateClient(ctx context.Context, token string) (social.Identity, error) {
	who, ok := s.claims(token)
	if !ok || !who.Anonymous() {
		return social.Identity{}, errBadToken
	}
	revoked, err := s.cfg.Rows.GetMany(ctx, []store.Key{schema.AppRevoked(who.App, who.TokenID)})
	if err != nil {
		return social.Identity{}, fmt.Errorf("check token: %w", err)
	}
	app, err := s.App(ctx, who.App)
	if revoked[0].Exists() || social.KindOf(err) == social.NotFound {
		err = errBadToken
	}
	if err != nil {
		return social.Identity{}, err
	}
	s.noteUse(ctx, app)
	return who, nil
}

// Revoke revokes an app's token on all nodes. An invalid token is not an error (RFC 7009).
func (s *Service) Revoke(ctx context.Context, app App, token string) error {
	who, ok := s.claims(token)
	switch {
	case token == "":
		return errorf(InvalidRequest, "send the token to revoke")
	case !ok:
		return nil
	case who.App != app.ID:
		return errorf(UnauthorizedClient, "the token was not issued to this app")
	case !who.Anonymous():
		return s.cfg.Users.LogOut(ctx, who)
	}
	if err := s.writes.Take(s.cfg.Now(), ratelimit.Client(ctx)); err != nil {
		return err
	}
	w := store.Write{Mutations: []store.Mutation{{Key: schema.AppRevoked(app.ID, who.TokenID), Op: store.Put}}}
	if _, err := s.cfg.Rows.Write(ctx, w); err != nil {
		return fmt.Errorf("revoke token: %w", err)
	}
	return nil
}
