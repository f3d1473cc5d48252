package policy

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Provider returns the community's provider of single sign-on, as far as this node knows.
func (s *Service) Provider(ctx context.Context) schema.Provider { return s.cached(ctx).provider }

// RequiresStaffTwoFactor returns the setting of that name, as far as this node knows.
func (s *Service) RequiresStaffTwoFactor(ctx context.Context) bool {
	return s.cached(ctx).RequireStaffTwoFactor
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
