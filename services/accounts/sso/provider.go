package sso

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"grapevine/services/platform/ratelimit"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

var errNoProvider = social.Errorf(social.NotFound, "this community has no single sign-on; the operator can set it up with `grapevine community sso set`")

// Provider returns the community's provider without its secret, or NotFound.
func (s *Service) Provider(ctx context.Context) (social.Provider, error) {
	p, err := s.configured(ctx)
	p.RedirectURI = s.redirectURI()
	return p.Provider, err
}

func (s *Service) configured(ctx context.Context) (schema.Provider, error) {
	p, err := s.cfg.Load(ctx)
	if err == nil && p.Issuer == "" {
		err = errNoProvider
	}
	return p, err
}

func (s *Service) redirectURI() string {
	return strings.TrimSuffix(s.cfg.PublicURL, "/") + social.ProviderCallback
}

// SetProvider is for the operator alone: nodes send requests to the provider wherever it is, and it can log in as any linked account.
// A new issuer must answer.
func (s *Service) SetProvider(ctx context.Context, wanted social.Provider) (none social.Provider, _ error) {
	if s.cfg.PublicURL == "" {
		return none, social.Errorf(social.Conflict, "the provider needs an address to send people back to; start the nodes with --public-url")
	}
	if u, err := url.Parse(wanted.Issuer); err != nil || u.Host == "" || u.Scheme != "https" && (u.Scheme != "http" || !slices.Contains([]string{"localhost", "127.0.0.1", "::1"}, u.Hostname())) {
		return none, social.InvalidField("issuer", "must be an https URL, such as https://id.example.org")
	}
	old, err := s.cfg.Load(ctx)
	if err != nil {
		return none, err
	}
	p := schema.Provider{Provider: wanted}
	if p.ClientSecret == "" && old.ClientID == p.ClientID && old.SealedSecret != nil {
		secret, err := s.secret.Open(old.SealedSecret, old.Issuer)
		if err != nil {
			return none, social.InvalidField("client_secret", "is required, because the stored one cannot be decrypted")
		}
		p.ClientSecret = string(secret)
	}
	if old.Issuer == p.Issuer {
		p.Imported = old.Imported
	} else if err := s.check(ctx, p); err != nil {
		return none, social.InvalidField("issuer", "does not answer as an OpenID provider (%.300s); copy it exactly from the provider's configuration", err)
	}
	if err := s.settleLinks(ctx, old, &p); err != nil {
		return none, err
	}
	if err := s.Save(ctx, p); err != nil {
		return none, err
	}
	return s.Provider(ctx)
}

// Save stores a provider without checking it.
func (s *Service) Save(ctx context.Context, p schema.Provider) error {
	if p.ClientSecret != "" {
		p.SealedSecret = s.secret.Seal([]byte(p.ClientSecret), p.Issuer)
	}
	if u, err := url.Parse(p.Issuer); err == nil {
		p.Name = cmp.Or(strings.TrimSpace(p.Name), u.Hostname())
	}
	p.ClientSecret, p.RedirectURI, p.Links = "", "", ""
	return s.cfg.Store(ctx, p)
}

// RemoveProvider turns single sign-on off. The links of accounts stay, and work again with the same issuer.
func (s *Service) RemoveProvider(ctx context.Context) error {
	old, err := s.cfg.Load(ctx)
	if err != nil {
		return err
	}
	return s.cfg.Store(ctx, schema.Provider{Moves: old.Moves, MovedAt: old.MovedAt})
}

// check fails unless a provider answers this node.
func (s *Service) check(ctx context.Context, p schema.Provider) error {
	ctx, cancel := context.WithTimeout(s.cfg.WithClient(ctx), timeout)
	defer cancel()
	_, err := discover(ctx, p)
	return err
}

// discover is not cached, so that nobody is sent to a provider that is down.
func discover(ctx context.Context, p schema.Provider) (*oidc.Provider, error) {
	found, err := oidc.NewProvider(ctx, p.Issuer)
	if at := p.Imported; err != nil && at.KeysURL != "" && !errors.As(err, new(*url.Error)) {
		found, err = (&oidc.ProviderConfig{IssuerURL: p.Issuer, AuthURL: at.AuthURL, TokenURL: at.TokenURL, UserInfoURL: at.UserInfoURL, JWKSURL: at.KeysURL}).NewProvider(ctx), nil
	}
	if err == nil && !strings.HasPrefix(found.Endpoint().AuthURL, "http") {
		err = errors.New("its authorization endpoint is not a web address")
	}
	return found, err
}

// connection is a provider that has just answered.
type connection struct {
	schema.Provider
	provider *oidc.Provider
	oauth    oauth2.Config
}

func (s *Service) connect(ctx context.Context) (c connection, err error) {
	if c.Provider, err = s.configured(ctx); err != nil {
		return c, err
	}
	if err := s.attempts.Take(time.Now(), ratelimit.Client(ctx)); err != nil {
		return c, err
	}
	if err := s.reach(ctx, &c); err != nil {
		return c, s.failure(c.Name, err)
	}
	return c, nil
}

// reach completes a connection that has only its Provider.
func (s *Service) reach(ctx context.Context, c *connection) (err error) {
	var secret []byte
	if c.provider, err = discover(ctx, c.Provider); err == nil && c.SealedSecret != nil {
		secret, err = s.secret.Open(c.SealedSecret, c.Issuer)
	}
	if err != nil {
		return err
	}
	scopes := slices.DeleteFunc(strings.Fields(cmp.Or(c.Scope, "profile email")), func(scope string) bool { return scope == oidc.ScopeOpenID })
	c.oauth = oauth2.Config{
		ClientID: c.ClientID, ClientSecret: string(secret), Endpoint: c.provider.Endpoint(), RedirectURL: s.redirectURI(), Scopes: slices.Insert(scopes, 0, oidc.ScopeOpenID),
	}
	return nil
}

// failure tells the operator why a login has failed, and returns what the visitor may know.
func (s *Service) failure(name string, err error) error {
	s.watch.Suspect()
	s.cfg.Log.Warn("single sign-on has failed; check the provider, and `grapevine community sso`", "error", fmt.Sprintf("%.500s", err))
	return social.Errorf(social.Unavailable,
		"single sign-on with %s is not working right now; try again later. Devices that are logged in stay logged in", name).
		WithCode(social.CodeSSOUnavailable)
}
