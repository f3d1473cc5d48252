package policy

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Provider returns the community's provider of single sign-on. It fails only on a node that has never read the rules.
func (s *Service) Provider(ctx context.Context) (schema.Provider, error) {
	r, err := s.known(ctx)
	return r.provider, err
}

// RequiresStaffTwoFactor returns the setting of that name. It fails like Provider.
func (s *Service) RequiresStaffTwoFactor(ctx context.Context) (bool, error) {
	r, err := s.known(ctx)
	return r.RequireStaffTwoFactor, err
}

// known is cached for the rules whose defaults would open something.
func (s *Service) known(ctx context.Context) (*rules, error) {
	if s.last.Load() != nil {
		return s.cached(ctx), nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxAge)
	defer cancel()
	r, err := s.read(ctx)
	if err != nil {
		return new(rules), social.Errorf(social.Unavailable, "this node cannot reach the community's settings yet; try again in a moment")
	}
	return r, nil
}

// forMethod returns the settings as they apply to a sign-up with a password, or to one by single sign-on.
func forMethod(settings social.Settings, n social.NewUser) (social.Settings, error) {
	sso := settings.SingleSignOn
	switch {
	case n.External.ID != "":
		if settings.ProofOfWork = false; sso.AdmitsAll {
			settings.SignUp = social.SignUpOpen
		}
	case sso.Only:
		return settings, social.Errorf(social.Forbidden, "single sign-on is the only way to sign up here; log in with %s in a browser", sso.Name)
	}
	return settings, nil
}
