package takeover

import (
	"context"
	"slices"

	"grapevine/services/moderation/policy"
	"grapevine/services/social"
)

// Restrictions are the settings that close something. The zero value has none.
type Restrictions struct {
	SignUp                social.SignUpMode
	MembersOnly           bool
	SignedFetches         bool
	Email, StaffTwoFactor bool // they are required
	Moderators            bool // see social.Settings.RestrictModerators
}

// Stricter returns the mode that lets fewer people sign up.
func Stricter(a, b social.SignUpMode) social.SignUpMode {
	order := []social.SignUpMode{social.SignUpApproval, social.SignUpInvite, social.SignUpClosed}
	if slices.Index(order, b) > slices.Index(order, a) {
		return b
	}
	return a
}

// Beyond returns those of r that close more than other does.
func (r Restrictions) Beyond(other Restrictions) Restrictions {
	if Stricter(other.SignUp, r.SignUp) == other.SignUp {
		r.SignUp = ""
	}
	r.MembersOnly = r.MembersOnly && !other.MembersOnly
	r.SignedFetches = r.SignedFetches && !other.SignedFetches
	r.Email, r.StaffTwoFactor = r.Email && !other.Email, r.StaffTwoFactor && !other.StaffTwoFactor
	r.Moderators = r.Moderators && !other.Moderators
	return r
}

// Patch returns the change that puts r in force.
func (r Restrictions) Patch() (p social.SettingsPatch) {
	if r.SignUp != "" {
		p.SignUp = &r.SignUp
	}
	if r.MembersOnly {
		p.MembersOnly, p.Federation = new(true), new(social.FederationOff)
	}
	if r.SignedFetches {
		p.SignedFetches = new(true)
	}
	if r.Email {
		p.RequireEmail = new(true)
	}
	if r.StaffTwoFactor {
		p.RequireStaffTwoFactor = new(true)
	}
	if r.Moderators {
		p.RestrictModerators = new(true)
	}
	return p
}

// restrict opens nothing, and returns once all nodes apply what it has closed.
func (s *Service) restrict(ctx context.Context, r Restrictions) error {
	now, err := s.Policy.Settings(ctx)
	r = r.Beyond(Restrictions{
		SignUp: now.SignUp, MembersOnly: now.MembersOnly, SignedFetches: now.SignedFetches, Moderators: now.RestrictModerators, Email: now.RequireEmail, StaffTwoFactor: now.RequireStaffTwoFactor,
	})
	if err != nil || r == (Restrictions{}) {
		return err
	}
	if err := s.configure(ctx, r.Patch()); err != nil {
		return err
	}
	return policy.AwaitNodes(ctx)
}
