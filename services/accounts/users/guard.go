package users

import (
	"cmp"
	"context"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// This file has the one decision on who may do what. Every way into an account proves who is asking, and then calls
// permit. services/accounts/guards_test.go has the table of ways against guards.

// intent is what somebody wants to do with an account.
type intent uint8

const (
	toLogIn          intent = iota
	toRepeatSignUp          // a login that an applicant may make too
	toLink                  // a login that also links the account to single sign-on
	toListKeys              // learn which passkeys are the second factor
	toActLockedOut          // appeal, export or delete while suspended or disabled
	toCorrectAddress        // replace the address whose confirmation the first login awaits
	toConfirm               // confirm a sensitive change in a session
	toReset                 // set a password with a code
	toModerate              // use a role, or be shown or sent what is for staff
)

// proof is how somebody has shown to own an account.
type proof struct {
	method method
	// isRecent is false for single sign-on unless the provider has authenticated the person within TicketLife.
	isRecent bool
}

// attempt is a request for a decision.
type attempt struct {
	intent intent
	proof  proof
	person social.ExternalIdentity // for toLink
	role   social.Role             // the least, for toModerate
}

// permit decides an attempt from its proof, the account's state and the community's settings. If the intent takes
// credentials, checkSecondFactor must follow.
func (s *Service) permit(ctx context.Context, a account, try attempt) error {
	if try.intent == toModerate { // sessions go on under any rule for logging in
		return s.checkRole(ctx, a, try.role)
	}
	if err := s.checkMethod(ctx, a, try); err != nil {
		return err
	}
	switch isLockedOut := a.suspension != ""; try.intent {
	case toLogIn:
		return s.standingError(ctx, a)
	case toLink:
		if err := s.standingError(ctx, a); err != nil {
			return err
		}
		return s.checkLink(ctx, a, try.person)
	case toRepeatSignUp:
		if isLockedOut || a.Factor+a.LastPasskey != "" {
			return social.Errorf(social.Forbidden, "the account has changed since the sign-up; log in")
		}
	case toActLockedOut:
		if !isLockedOut {
			return social.Errorf(social.Conflict, "the account is not suspended; log in and use its token")
		}
	case toCorrectAddress:
		if isLockedOut {
			return s.suspensionError(ctx, a)
		} else if !a.user.Unconfirmed {
			return social.Errorf(social.Conflict, "the account awaits no confirmation; log in, and change the address there")
		}
	case toConfirm:
		if !try.proof.isRecent {
			return errNotRecent
		}
	}
	return nil
}

var errNotRecent = &social.Error{
	Kind: social.Forbidden, Code: social.CodeFreshLoginRequired, Field: "password",
	Detail: "is a ticket for which the provider has not just authenticated you; sign on again, with ?again=true",
}

// checkMethod refuses other methods while single sign-on is the only way. An account that the provider cannot log in
// to keeps them for all but logging in, since its owner needs them to get a link, or to appeal.
//
// A node that cannot read the settings refuses only accounts with a link, so that it keeps serving communities without
// a provider.
func (s *Service) checkMethod(ctx context.Context, a account, try attempt) error {
	switch m := try.proof.method; {
	case m == byProvider:
		return s.checkStillLinked(ctx, a)
	case m == byStaffCode: // which is how a lost second factor is removed
		return nil
	case m == byApplication: // the operator has made its key for that, and its accounts have no other way
		return nil
	case m == byPasskey && try.intent == toConfirm:
		return nil
	case try.intent == toLink: // see checkLink
		return nil
	}
	p, unknown := s.provider(ctx)
	if unknown == nil && !p.Only {
		return nil
	}
	all, err := s.links(ctx, a)
	if err != nil || unknown != nil && len(all) == 0 {
		return err
	} else if unknown != nil {
		return unknown
	}
	isRefused := slices.ContainsFunc(all, func(l link) bool { return l.works(p) })
	switch try.intent {
	case toLogIn, toRepeatSignUp:
		isRefused = true
	case toReset: // the address may be one that the provider has since taken from the person
		isRefused = slices.ContainsFunc(all, func(l link) bool { return l.isOf(p) })
	}
	if !isRefused {
		return nil
	}
	return social.Errorf(social.Forbidden,
		"single sign-on is the only way to log in here; log in with %s in a browser", p.Name).WithCode(social.CodeSSORequired)
}

// checkStillLinked refuses a ticket of single sign-on that has outlived its link.
func (s *Service) checkStillLinked(ctx context.Context, a account) error {
	if isLinked, err := s.isLinked(ctx, a); isLinked || err != nil {
		return err
	}
	return &social.Error{
		Kind: social.Forbidden, Field: "password",
		Detail: "is a ticket of a single sign-on that is no longer linked to the account; log in another way",
	}
}

// checkLink refuses to link a person who has another account or is blocked, or to replace another person's link. One
// that a reset has disabled may be an intruder's. So whoever can log in may replace it, but only where a password logs
// in.
func (s *Service) checkLink(ctx context.Context, a account, person social.ExternalIdentity) error {
	holder, _, err := s.linkedTo(ctx, person.ID)
	if err != nil || holder.user.ID != "" && holder.user.ID != a.user.ID {
		return cmp.Or(err, error(errLinked))
	}
	if holder.user.ID == "" && s.policy != nil {
		if err := s.policy.CheckIdentity(ctx, person); err != nil {
			return err
		}
	}
	p, unknown := s.provider(ctx)
	all, err := s.links(ctx, a)
	for _, l := range all {
		isOwn := l.identity() == person.ID || l.identity() == person.FormerID
		if !isOwn && l.isOf(p) && (l.isEnabled || p.Only) && holder.user.ID == "" {
			return social.Errorf(social.Conflict,
				"the account is linked to another single sign-on; unlink that in its settings, or ask the operator").
				WithCode(social.CodeSSOAlreadyLinked)
		}
	}
	return cmp.Or(unknown, err)
}

func (s *Service) checkRole(ctx context.Context, a account, least social.Role) error {
	switch {
	case a.user.Role.Rank() < least.Rank():
		return social.Errorf(social.Forbidden,
			"this requires the %s role; an admin or the operator can grant it with `grapevine user role`", least).
			WithCode(social.CodeRoleRequired)
	case a.suspension != "" || a.user.Standing.Hidden():
		return social.Errorf(social.Forbidden, "the account cannot log in, and so cannot use its role")
	case s.policy == nil:
		return nil
	}
	isRequired, unknown := s.policy.RequiresStaffTwoFactor(ctx)
	if !isRequired && unknown == nil {
		return nil
	}
	if err := s.checkHasFactor(ctx, a); err != nil {
		return cmp.Or(unknown, err)
	}
	return nil
}

func (s *Service) checkHasFactor(ctx context.Context, a account) error {
	if a.Factor != "" {
		return nil
	}
	keys, err := s.passkeys(ctx, a)
	if err == nil && len(keys) == 0 {
		err = social.Errorf(social.Forbidden,
			"staff need a second factor here; add an authenticator app or a passkey under Settings > Account and security").
			WithCode(social.CodeStaffSecondFactorMissing)
	}
	return err
}

// CheckRole returns an account that may now use at least a role. It fails with Forbidden for any other.
func (s *Service) CheckRole(ctx context.Context, user string, least social.Role) (social.User, error) {
	a, err := s.latest(ctx, user)
	if err == nil {
		err = s.permit(ctx, a, attempt{intent: toModerate, role: least})
	}
	return a.user, err
}

// CheckHasFactor fails with Forbidden unless an account has an authenticator app or a passkey, as staff may need.
func (s *Service) CheckHasFactor(ctx context.Context, user string) error {
	a, err := s.latest(ctx, user)
	if err != nil {
		return err
	}
	return s.checkHasFactor(ctx, a)
}

// enter returns the account that a name and a password or ticket belong to, if they are enough for an attempt.
func (s *Service) enter(ctx context.Context, name, password string, try attempt) (account, error) {
	a, err := s.identify(ctx, name, password)
	if try.proof = a.proof; err == nil {
		err = s.permit(ctx, a, try)
	}
	return a, err
}

func (s *Service) provider(ctx context.Context) (schema.Provider, error) {
	if s.policy == nil {
		return schema.Provider{}, nil
	}
	return s.policy.Provider(ctx)
}
