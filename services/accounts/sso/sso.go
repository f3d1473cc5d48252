// Package sso implements single sign-on with OpenID Connect: the authorization code flow with PKCE.
//
// The browser keeps the encrypted state of its flow, so any node can finish it, and no other browser can. The result is
// a ticket of services/accounts/users. Sessions do not depend on the provider afterwards.
package sso

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"grapevine/services/accounts/users"
	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
)

// Config is what the service needs. All fields are required.
type Config struct {
	Users     *users.Service
	Secrets   *secrets.Keyring
	PublicURL string
	Now       func() time.Time
	// Load and Store keep the provider.
	Load  func(context.Context) (schema.Provider, error)
	Store func(context.Context, schema.Provider) error
	// Record adds a change of an account's link to the audit log.
	Record func(ctx context.Context, u social.User, what string) error
	// WithClient adds the HTTP client that reaches the provider, as oauth2.HTTPClient.
	WithClient func(context.Context) context.Context
	// GetJSON reads a resource of the provider with a bearer token.
	GetJSON func(ctx context.Context, url, token string, into any) error
	Log     *slog.Logger
}

// Service is safe for concurrent use.
type Service struct {
	cfg        Config
	secret     secrets.Cipher
	flows      secrets.Envelope[flow]
	identities secrets.Envelope[social.ExternalIdentity]
	attempts   *ratelimit.Limiter // each causes requests to the provider
	watch      *tasks.Watch
}

// New returns the service.
func New(cfg Config) *Service {
	s := &Service{
		cfg: cfg, secret: secrets.NewCipher(cfg.Secrets, "sso client secret"),
		flows: secrets.NewEnvelope[flow](cfg.Secrets, "sso flows"), identities: secrets.NewEnvelope[social.ExternalIdentity](cfg.Secrets, "sso identities"),
		attempts: ratelimit.New(300, time.Second, "too many logins from your address"),
	}
	s.watch = tasks.NewWatch(tasks.WatchConfig{Name: TaskName, Probe: s.probe, Settings: s.settings, Memory: time.Hour})
	return s
}

type flow struct {
	Issuer, State, Nonce, Verifier string

	Again bool // the provider was asked to authenticate
	Began time.Time
}

// timeout is how long one step may wait for the provider.
const timeout = 8 * time.Second

var errExpired = social.Errorf(social.Unauthenticated,
	"this login has expired, or began in another browser; start again").WithCode(social.CodeLoginExpired)

// Begin starts a login. With again, the provider is asked to authenticate even a person who is logged in there.
func (s *Service) Begin(ctx context.Context, again bool) (social.SignOn, error) {
	ctx, cancel := context.WithTimeout(s.cfg.WithClient(ctx), timeout)
	defer cancel()
	c, err := s.connect(ctx)
	if err != nil {
		return social.SignOn{}, err
	}
	f := flow{Issuer: c.Issuer, State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier()}
	f.Again, f.Began = again, s.cfg.Now()
	options := []oauth2.AuthCodeOption{oidc.Nonce(f.Nonce), oauth2.S256ChallengeOption(f.Verifier)}
	if again {
		options = append(options, oauth2.SetAuthURLParam("prompt", "login"), oauth2.SetAuthURLParam("max_age", "0"))
	}
	return social.SignOn{URL: c.oauth.AuthCodeURL(f.State, options...), Flow: s.flows.Seal(f, s.cfg.Now().Add(users.TicketLife))}, nil
}

// Finish ends a login with the provider's answer.
func (s *Service) Finish(ctx context.Context, in social.SignOnCallback) (none social.SignOnResult, _ error) {
	answer, _ := url.ParseQuery(strings.TrimPrefix(in.Query, "?"))
	f, ok := s.flows.Open(in.Flow, s.cfg.Now())
	p, err := s.cfg.Load(ctx)
	switch {
	case err != nil:
		return none, err
	case !ok || answer.Get("state") != f.State || f.Issuer != p.Issuer:
		return none, errExpired
	case answer.Has("error"):
		return none, social.Errorf(social.Forbidden,
			"%s has refused the login (%.200s); try again, or ask its admins",
			p.Name, cmp.Or(answer.Get("error_description"), answer.Get("error"))).WithCode(social.CodeSSORefused)
	}
	person, authenticated, err := s.redeem(ctx, f, answer.Get("code"))
	if err != nil {
		return none, err
	}
	ticket, err := s.cfg.Users.ProviderTicket(ctx, person, in.Flow, authenticated)
	if err != nil || ticket.Ticket != "" {
		confirms := s.cfg.Now().Sub(authenticated) < users.TicketLife
		return social.SignOnResult{Ticket: ticket.Ticket, Username: ticket.Username, Confirms: confirms}, err
	}
	return social.SignOnResult{
		Identity: s.identities.Seal(person, s.cfg.Now().Add(users.TicketLife)),
		Username: person.Username, DisplayName: person.Name, Email: person.Email,
	}, nil
}

// redeem exchanges a code for a person, and the time of claims.authenticated.
func (s *Service) redeem(
	ctx context.Context, f flow, code string,
) (none social.ExternalIdentity, authenticated time.Time, _ error) {
	ctx, cancel := context.WithTimeout(s.cfg.WithClient(ctx), timeout)
	defer cancel()
	c, err := s.connect(ctx)
	if err != nil {
		return none, authenticated, err
	}
	token, err := c.oauth.Exchange(ctx, code, oauth2.VerifierOption(f.Verifier))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.ErrorCode == "invalid_grant" {
		return none, authenticated, errExpired
	} else if err != nil {
		if refusesClient(err) {
			s.watch.Broken(err)
		}
		return none, authenticated, s.failure(c.Name, err)
	}
	raw, _ := token.Extra("id_token").(string)
	var said claims
	id, err := c.provider.VerifierContext(ctx, &oidc.Config{ClientID: c.ClientID, SkipExpiryCheck: true}).Verify(ctx, raw)
	if err != nil {
		s.watch.Failed(f.State, err)
		return none, authenticated, s.failure(c.Name, err)
	}
	if err = id.Claims(&said); err == nil {
		err = said.check(c.ClientID, f, s.cfg.Now())
	}
	if authenticated = said.authenticated(c.Provider, f, s.cfg.Now()); err == nil {
		err = s.addUserInfo(ctx, c, token, said)
	}
	if err != nil {
		s.watch.Failed(id.Subject, err)
		return none, authenticated, s.failure(c.Name, err)
	}
	s.watch.Succeeded()
	return said.person(c.Provider), authenticated, nil
}

// addUserInfo adds the claims of the UserInfo endpoint. The ID token is enough without them, unless they decide whether
// the person has an account from a server that was taken over.
func (s *Service) addUserInfo(ctx context.Context, c connection, token *oauth2.Token, said claims) error {
	if c.provider.UserInfoEndpoint() == "" {
		return nil
	}
	patience, cancel := context.WithTimeout(ctx, timeout/2)
	defer cancel()
	more, err := s.userInfo(patience, c.provider, token)
	if err == nil {
		return said.complete(more)
	}
	if person := said.person(c.Provider); c.Imported.Claim != "" && person.FormerID == "" {
		if u, unread := s.cfg.Users.LinkedAccount(ctx, person.ID); u.ID == "" {
			return errors.Join(err, unread)
		}
	}
	s.cfg.Log.Warn("the provider's UserInfo endpoint has failed; using the ID token alone",
		"error", fmt.Sprintf("%.500s", err))
	return nil
}

func (s *Service) person(ctx context.Context, identity string) (social.ExternalIdentity, error) {
	person, ok := s.identities.Open(identity, s.cfg.Now())
	p, err := s.cfg.Load(ctx)
	if err == nil && (!ok || person.Issuer != p.LinkIssuer()) {
		err = errExpired
	}
	return person, err
}

// SignUp creates an account without a password for the identity that Finish has returned.
func (s *Service) SignUp(ctx context.Context, in social.ExternalSignUp, device string) (social.Session, error) {
	person, err := s.person(ctx, in.Identity)
	if err != nil {
		return social.Session{}, err
	}
	n := social.NewUser{
		Username: in.Username, Email: *cmp.Or(in.Email, &person.Email), Invite: in.Invite, Reason: in.Reason,
		Device: device, External: person,
	}
	if in.DisplayName != nil {
		n.DisplayName = *in.DisplayName
	} else if social.FoldName(in.Username) == person.Username { // whoever picks another may not want to be known
		n.DisplayName = person.Name
	}
	return s.cfg.Users.Create(ctx, n)
}

// Link links that identity to an account, and logs in.
func (s *Service) Link(ctx context.Context, in social.NewIdentityLink, device string) (social.Session, error) {
	person, err := s.person(ctx, in.Identity)
	if err != nil {
		return social.Session{}, err
	}
	return s.cfg.Users.LinkAndLogIn(ctx, person, in.Credentials, device)
}
